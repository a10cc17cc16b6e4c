//go:build unix

package grow

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Growth is everything that was measured, in the order in which it was.
type Growth struct {
	load.Outcome
	// Commits holds the commit of each Troupe subject, or "unknown".
	Commits map[string]string `json:"commits,omitempty"`
	// FirstWarmupSeconds is how long each load ran before its first measurement on a server, and WarmupSeconds before later ones.
	FirstWarmupSeconds float64 `json:"first_warmup_seconds,omitempty"`
	WarmupSeconds      float64 `json:"warmup_seconds,omitempty"`

	Began    string              `json:"began"`
	Machine  machine.MachineInfo `json:"machine"`
	Subjects []string            `json:"subjects"`
	Versions map[string]string   `json:"versions"`
	Notes    []string            `json:"notes,omitempty"` // what could not be measured
	// NotQuiet counts the figures that were taken while other programs ran.
	NotQuiet int     `json:"not_quiet,omitempty"`
	Points   []Point `json:"points"`
}

// Point is one figure.
type Point struct {
	Curve   string  `json:"curve"`
	Subject string  `json:"subject"`
	Size    int     `json:"size"`
	Metric  string  `json:"metric"`
	Unit    string  `json:"unit"`
	Value   float64 `json:"value"`
	// Result is the run that it was taken from, if there was one.
	Result *load.Result `json:"result,omitempty"`
}

// grower carries out a growth.
type grower struct {
	cfg  Config
	out  *Growth
	warm map[string]bool // the scenarios that the current servers have run
}

// curveRun is one curve of one subject.
type curveRun struct {
	curve   Curve
	subject subject.Subject
	points  []int
}

// Run measures each curve with each subject, on fresh servers. A subject that
// cannot follow ends its curve with a note and a failed verdict, but without an error. When ctx is cancelled it returns
// what it has so far with the error.
func Run(ctx context.Context, cfg Config) (*Growth, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	g := &grower{cfg: cfg, out: &Growth{
		Began: time.Now().UTC().Format(time.RFC3339), Machine: machine.ThisMachine(), Versions: make(map[string]string),
		Outcome: load.NewOutcome(nil, false), Commits: make(map[string]string),
		FirstWarmupSeconds: cfg.firstWarmup().Seconds(), WarmupSeconds: cfg.Warmup.Seconds(),
	}}
	for _, s := range cfg.Subjects {
		g.out.Subjects = append(g.out.Subjects, s.Name)
		g.out.Versions[s.Name] = s.Version
		if s.Commit != "" {
			g.out.Commits[s.Name] = s.Commit
		}
	}
	for _, curve := range Curves() {
		largest := cfg.Largest[curve.Name]
		if largest == 0 {
			continue
		}
		for _, s := range cfg.Subjects {
			run := &curveRun{curve: curve, subject: s, points: curve.points(largest)}
			cfg.Say(fmt.Sprintf("%s, %s: %v", curve.Name, s.Name, run.points))
			err := curve.measure(g, ctx, run)
			switch {
			case errors.Is(err, wire.ErrWrongAnswer):
				return g.out, g.fail(fmt.Errorf("%s, %s: %w", curve.Name, s.Name, err))
			case ctx.Err() != nil:
				g.out.Conclude(nil, true)
				return g.out, fmt.Errorf("%s, %s: %w", curve.Name, s.Name, ctx.Err())
			case err != nil:
				g.note(g.fail(fmt.Errorf("%s: the curve for %s ended early: %w", curve.Name, s.Name, err)).Error())
			}
		}
	}
	if len(g.out.Points) == 0 {
		return g.out, g.fail(errors.New("nothing was measured"))
	}
	return g.out, nil
}

// fail adds err to the outcome and returns it.
func (g *grower) fail(err error) error {
	g.out.Conclude(err, false)
	return err
}

// warmUp repeats a fixed amount of work for the time of a first warm-up.
func (g *grower) warmUp(work func() error) error {
	for began := time.Now(); time.Since(began) < g.cfg.firstWarmup(); {
		if err := work(); err != nil {
			return fmt.Errorf("warm up: %w", err)
		}
	}
	return nil
}

// each measures the points of a curve one after the other. What fails with an
// ensemble is tried once more, as in a comparison, and noted.
func (g *grower) each(ctx context.Context, run *curveRun, use func(context.Context, int) error) error {
	for _, n := range run.points {
		had := len(g.out.Points)
		late, err := g.point(ctx, n, use)
		if err != nil && run.curve.ensemble && !late && ctx.Err() == nil && !errors.Is(err, wire.ErrWrongAnswer) {
			g.note(fmt.Sprintf("%s %d, %s was retried after an error: %v", run.curve.Name, n, run.subject.Name, err))
			g.out.Points = g.out.Points[:had]
			_, err = g.point(ctx, n, use)
		}
		if err != nil {
			return fmt.Errorf("%s %d: %w", run.curve.Name, n, err)
		}
	}
	return nil
}

// point measures one point. If that takes too long it is interrupted, as Ctrl-C
// would.
func (g *grower) point(ctx context.Context, n int, use func(context.Context, int) error) (late bool, err error) {
	if g.cfg.Patience == 0 {
		return false, use(ctx, n)
	}
	limited, cancel := context.WithTimeout(ctx, g.cfg.Patience)
	defer cancel()
	err = use(limited, n)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return true, fmt.Errorf("timed out after %v: %w", g.cfg.Patience, err)
	}
	return false, err
}

// note keeps what went otherwise than planned, and says it.
func (g *grower) note(text string) {
	g.out.Notes = append(g.out.Notes, text)
	g.cfg.Say("  " + text)
}

// quietSeconds is the minimum length of a run whose disturbance can be detected.
const quietSeconds = 0.5

// quiet says that no other program is known to have disturbed a run.
func quiet(r *load.Result) bool {
	return r == nil || r.Seconds < quietSeconds || r.ForeignCores <= machine.MaxCores
}

// with runs a function with fresh servers of the run's subject.
func (g *grower) with(ctx context.Context, run *curveRun, voters int, use func(load.Config) error) error {
	return g.withObservers(ctx, run, voters, 0, use)
}

// withObservers does so with an ensemble that has observers besides.
func (g *grower) withObservers(ctx context.Context, run *curveRun, voters, observers int, use func(load.Config) error) error {
	l := subject.Layout{Servers: voters, Observers: observers, Dir: g.cfg.Dir, LogDir: g.cfg.LogDir}
	return subject.With(ctx, run.subject, l, func(servers *subject.Servers) error {
		g.warm = make(map[string]bool)
		cfg := load.DefaultConfig()
		cfg.Servers, cfg.ServerPIDs = servers.Addresses(), servers.PIDs()
		cfg.Warmup, cfg.Duration, cfg.Progress = g.cfg.Warmup, g.cfg.Measure, g.cfg.Progress
		return use(cfg)
	})
}

// run runs a scenario and accepts only a complete one without errors.
func (g *grower) run(ctx context.Context, cfg load.Config, scenario load.Scenario) (*load.Result, error) {
	cfg.SkipPrepare, cfg.Progress = true, g.cfg.Progress
	return load.RunClean(ctx, cfg, scenario)
}

// measure runs a scenario for cfg.Duration. The first run of a scenario on a server has a longer warm-up.
func (g *grower) measure(ctx context.Context, cfg load.Config, scenario load.Scenario) (*load.Result, error) {
	if !g.warm[scenario.Name] {
		g.warm[scenario.Name], cfg.Warmup = true, g.cfg.firstWarmup()
	}
	return g.run(ctx, cfg, scenario)
}

// add keeps a figure and says it.
func (g *grower) add(run *curveRun, size int, metric, unit string, value float64, r *load.Result) {
	g.out.Points = append(g.out.Points, Point{
		Curve: run.curve.Name, Subject: run.subject.Name, Size: size, Metric: metric, Unit: unit, Value: value, Result: r,
	})
	line := fmt.Sprintf("  %-9s %9s %-12s %-28s %s %s", run.subject.Name, figure.Count(float64(size)), run.curve.Name, metric,
		figure.Value(value), unit)
	if !quiet(r) {
		g.out.NotQuiet++
		line += fmt.Sprintf(" (may be distorted: other processes used %.1f CPU cores)", r.ForeignCores)
	}
	g.cfg.Say(line)
}

// rates measures gets and sets with a shape of load.
func (g *grower) rates(ctx context.Context, run *curveRun, cfg load.Config, size int) error {
	for _, load := range []struct {
		metric   string
		scenario load.Scenario
	}{{"get", scenario.Read()}, {"set", scenario.Write()}} {
		r, err := g.measure(ctx, cfg, load.scenario)
		if err != nil {
			return err
		}
		g.add(run, size, load.metric, "ops/s", r.PerSecond, r)
	}
	return nil
}

// memory is the servers' resident memory in bytes; unknown where there is no
// /proc.
func memory(cfg load.Config) (bytes float64, ok bool) {
	s := machine.Take(cfg.ServerPIDs)
	return float64(s.Server.RSSBytes), s.ServerErr == nil && s.Server.RSSBytes > 0
}
