//go:build unix

package compare

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/internal/workload"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Sample is one figure that one run gave.
type Sample struct {
	Measure string  `json:"measure"`
	Subject string  `json:"subject"`
	Round   int     `json:"round"`
	Value   float64 `json:"value"`
	// Values are those of which Value is the median, if there was more than one.
	Values []float64    `json:"values,omitempty"`
	Result *load.Result `json:"result,omitempty"`
	// Phases replaces Result for a workload, whose Value is the total time of these phases in seconds.
	Phases []*load.Result `json:"phases,omitempty"`
	// WarmupSeconds holds the times of a workload's unmeasured runs, which show whether the server had reached a steady speed.
	WarmupSeconds []float64 `json:"warmup_seconds,omitempty"`
	// ForeignCores is a lower bound of the CPU usage of other programs, for a measurement without a Result or Phases. Zero means unknown.
	ForeignCores float64 `json:"foreign_cores,omitempty"`
	// GeneratorLimited reports that the load generator limited the measurement. A saved file may lack it.
	GeneratorLimited bool `json:"generator_limited,omitempty"`
}

// Comparison is everything a comparison measured.
type Comparison struct {
	load.Outcome
	// Commits holds the commit of each Troupe subject, or "unknown". A saved file may lack Commits and Warmup.
	Commits map[string]string `json:"commits,omitempty"`
	Warmup  *Warmup           `json:"warmup,omitempty"`

	Began    string              `json:"began"`
	Machine  machine.MachineInfo `json:"machine"`
	Versions map[string]string   `json:"versions"`
	Subjects []string            `json:"subjects"`
	Ensemble int                 `json:"ensemble,omitempty"` // servers of each subject; 0: one alone
	Rounds   int                 `json:"rounds"`
	Notes    []string            `json:"notes,omitempty"` // what went otherwise than planned
	Samples  []Sample            `json:"samples"`
	// Counts holds the failure counts of the neighbor rows. Unlike Samples, they can be zero, and tables show their totals.
	Counts []Sample `json:"counts,omitempty"`
	// Workloads lists the names of the workloads, which are also the measures of their samples.
	Workloads []string `json:"workloads,omitempty"`
	// Unanswered lists the measurements that received no answer within the measured time. They have no sample.
	Unanswered []Attempt `json:"unanswered,omitempty"`
	// Kills lists the leader kills of all subjects. A saved file may lack them.
	Kills []Kill `json:"kills,omitempty"`
	// Freezes lists the leader freezes of all subjects, and FreezeTiming describes the settings that determine their pauses. A saved
	// file may lack both.
	Freezes      []Kill `json:"freezes,omitempty"`
	FreezeTiming string `json:"freeze_timing,omitempty"`
	// TLS is true if all servers used TLS on all ports.
	TLS bool `json:"tls,omitempty"`
	// RoundTripMS is the time that was added to the round trip between members. Zero means that the links were not delayed.
	RoundTripMS float64 `json:"round_trip_ms,omitempty"`
	// HideGoals omits the project's goals, and the verdict of a run that has passed, from the text and from the HTML report.
	HideGoals bool `json:"-"`
}

// comparer carries out a comparison.
type comparer struct {
	cfg       Config
	out       *Comparison
	workloads []*workload.Workload
	selected  selection
	cpus      int     // available to this process
	failures  []error // of single rows; the comparison continues after them
}

// several says that each subject is an ensemble.
func (c *comparer) several() bool { return c.cfg.Ensemble > 1 }

// Run runs the standard set of measures on each subject in turn, A B A B, one
// server or ensemble at a time. When ctx is cancelled, or a subject fails, it
// returns what it has so far with the error.
func Run(ctx context.Context, cfg Config) (*Comparison, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	workloads, err := loadWorkloads(cfg.Workloads)
	if err != nil {
		return nil, err
	}
	selected, err := selectRows(cfg.Rows, workloads, cfg.RoundTrip != 0)
	if err != nil {
		return nil, err
	}
	workloads = slices.DeleteFunc(workloads, func(w *workload.Workload) bool { return !selected[w.Name] })
	if len(workloads) == 0 {
		cfg.Workloads = nil
	}
	if cfg.WorkloadsOnly || cfg.KillsOnly || !selected.needsFill(cfg.Ensemble > 1) {
		cfg.FillKeys = 0
	}
	c := &comparer{cfg: cfg, workloads: workloads, selected: selected, cpus: runtime.GOMAXPROCS(0), out: &Comparison{
		Began:   time.Now().UTC().Format(time.RFC3339),
		Machine: machine.ThisMachine(), Versions: make(map[string]string), Rounds: cfg.Rounds,
		Commits: make(map[string]string), Warmup: cfg.warmup(), TLS: cfg.TLS != nil,
	}}
	if c.several() {
		c.out.Ensemble = cfg.Ensemble
		c.out.RoundTripMS = float64(cfg.RoundTrip) / float64(time.Millisecond)
	}
	if cfg.Rows != "" { // the omitted rows would also have warmed up the servers
		c.out.Notes = append(c.out.Notes, "only the rows that match "+cfg.Rows+" were measured")
	}
	for _, s := range cfg.Subjects {
		c.out.Subjects = append(c.out.Subjects, s.Name)
		c.out.Versions[s.Name] = s.Version
		if s.Commit != "" {
			c.out.Commits[s.Name] = s.Commit
		}
	}
	if cfg.KillsOnly {
		workloads = nil
	}
	for _, w := range workloads {
		c.out.Workloads = append(c.out.Workloads, w.Name)
	}
	err = c.all(ctx)
	if err == nil && len(c.failures) == 0 && len(c.out.Tables()[0].Rows) == 0 {
		err = fmt.Errorf("nothing was measured: the other settings exclude all rows that match %q", cfg.Rows)
	}
	interrupted := err != nil && ctx.Err() != nil
	c.out.Outcome = load.NewOutcome(errors.Join(c.failures...), interrupted)
	if !interrupted || errors.Is(err, wire.ErrWrongAnswer) {
		c.out.Conclude(err, interrupted)
	}
	return c.out, errors.Join(append(c.failures, err)...)
}

// round measures each subject once, and the limits of the machine before and after them.
func (c *comparer) round(ctx context.Context, round int) error {
	type step = func(context.Context, int) error
	steps := []step{c.echoCeilings, c.ceilings, c.disk, c.fillCeilings, c.workloadCeilings, c.turns, c.halfCeiling}
	switch {
	case c.cfg.WorkloadsOnly:
		steps = []step{c.workloadCeilings, c.turns}
	case c.cfg.KillsOnly:
		steps = []step{c.turns}
	}
	for _, step := range steps {
		if err := step(ctx, round); err != nil {
			return err
		}
	}
	return nil
}

func (c *comparer) turns(ctx context.Context, round int) error {
	for _, s := range c.cfg.Subjects {
		c.cfg.Say(fmt.Sprintf("round %d of %d: %s", round, c.cfg.Rounds, s.Name))
		if err := c.turn(ctx, s, round); err != nil {
			return fmt.Errorf("round %d, %s: %w", round, s.Name, err)
		}
	}
	return nil
}

func (c *comparer) all(ctx context.Context) error {
	for round := 1; round <= c.cfg.Rounds; round++ {
		if err := c.round(ctx, round); err != nil {
			c.out.Notes = append(c.out.Notes, fmt.Sprintf("only %d of the %d rounds are complete", round-1, c.cfg.Rounds))
			return err
		}
	}
	if c.cfg.FillKeys == 0 || c.several() || (c.cfg.Rounds > 0 && !c.selected.any(restartMeasures...)) {
		return nil
	}
	if err := c.snapshotCeiling(ctx); err != nil {
		return err
	}
	for _, s := range c.cfg.Subjects {
		c.cfg.Say(fmt.Sprintf("fill with %d znodes and restart: %s", c.cfg.FillKeys, s.Name))
		if err := c.fillAndStart(ctx, s); err != nil {
			return fmt.Errorf("fill, %s: %w", s.Name, err)
		}
	}
	return nil
}

// turn measures one subject once.
func (c *comparer) turn(ctx context.Context, s subject.Subject, round int) error {
	who := fmt.Sprintf("round %d, %s", round, s.Name)
	return c.withServers(ctx, s, func(servers *subject.Servers, cfg load.Config) error {
		if err := c.again(ctx, who+", warm-up", func() error { return c.warmUp(ctx, cfg) }); err != nil {
			return err
		}
		if c.cfg.WorkloadsOnly {
			return c.runWorkloads(ctx, servers, round)
		}
		if c.cfg.KillsOnly {
			return c.outages(ctx, servers, round)
		}
		if c.several() {
			return c.ensembleTurn(ctx, servers, round)
		}
		for _, m := range standaloneMeasures(c.cfg.Watchers) {
			if err := c.measure(ctx, m, cfg, s.Name, round); err != nil {
				return err
			}
		}
		if err := c.measure(ctx, halfMeasure(c.peak(round)), cfg, s.Name, round); err != nil {
			return err
		}
		if err := c.idleCPU(ctx, cfg, s.Name, round); err != nil {
			return err
		}
		if err := c.large(ctx, cfg, s.Name, round); err != nil {
			return err
		}
		return c.commonRows(ctx, servers, round)
	})
}

// commonRows measures the rows that are the same for a standalone server and an ensemble.
func (c *comparer) commonRows(ctx context.Context, servers *subject.Servers, round int) error {
	for _, step := range []func(context.Context, *subject.Servers, int) error{c.runWorkloads, c.largeSets, c.neighbors, c.filledTree} {
		if err := step(ctx, servers, round); err != nil {
			return err
		}
	}
	return nil
}

// peak is what the first subject reached with the mix in a round.
func (c *comparer) peak(round int) float64 {
	return c.out.values(measureMix, c.cfg.Subjects[0].Name, sampleValue)[round]
}

// warmUp prepares the keys and loads the servers for a while.
func (c *comparer) warmUp(ctx context.Context, cfg load.Config) error {
	if err := scenario.Prepare(ctx, cfg); err != nil {
		return err
	}
	if c.cfg.Warmup == 0 {
		return nil
	}
	cfg.Warmup, cfg.Duration, cfg.Window, cfg.Sessions = 0, c.cfg.Warmup, 32, 8
	if err := c.quietRun(ctx, cfg, mixed); err != nil {
		return fmt.Errorf("warm up: %w", err)
	}
	return nil
}

// loadWarmup returns how long a load runs on the servers of cfg before it is measured.
func (c *comparer) loadWarmup(cfg load.Config) time.Duration {
	if cfg.ServerInside {
		return min(c.cfg.MeasureWarmup, limitWarmup)
	}
	return c.cfg.MeasureWarmup
}

// measure runs one measure under load and keeps its figures.
func (c *comparer) measure(ctx context.Context, m loadMeasure, cfg load.Config, subject string, round int) error {
	if !c.selected[m.name] {
		return nil
	}
	r, err := c.tryMeasure(ctx, m, cfg)
	if err == nil {
		c.keep(m, subject, round, r)
	}
	return err
}

// maxRuns limits how often tryMeasure runs a scenario.
const maxRuns = 6

// tryMeasure runs one measure under load. A run that a pause of the server outlasts measures nothing, so it is repeated with twice the
// duration.
func (c *comparer) tryMeasure(ctx context.Context, m loadMeasure, cfg load.Config) (*load.Result, error) {
	if m.name == measureHalf && m.rate == 0 {
		return &load.Result{}, nil // The mixed load received no answer, so there is no rate to halve.
	}
	cfg.Sessions, cfg.Window, cfg.Rate = m.sessions, m.window, m.rate
	cfg.Warmup, cfg.Duration, cfg.SkipPrepare = c.loadWarmup(cfg), c.cfg.Measure, true
	if m.stretch > 0 && !cfg.ServerInside {
		cfg.Duration *= time.Duration(m.stretch)
	}
	for runs := 1; ; runs++ {
		r, err := c.run(ctx, cfg, m.scenario)
		if err != nil || m.value(r) > 0 || runs == maxRuns {
			return r, err
		}
		cfg.Duration *= 2
	}
}

// quietRun runs something whose figures nobody wants.
func (c *comparer) quietRun(ctx context.Context, cfg load.Config, scenario load.Scenario) error {
	cfg.SkipPrepare = true
	_, err := c.run(ctx, cfg, scenario)
	return err
}

// run runs a scenario and accepts only a complete one without errors.
func (c *comparer) run(ctx context.Context, cfg load.Config, scenario load.Scenario) (*load.Result, error) {
	cfg.Progress = c.cfg.Progress
	cfg.Threads = min(max(c.cpus/2, 1), load.ThreadsMax) // An unpipelined request costs the generator about as much as the server.
	if scenario.Check != nil && scenario.Check(cfg) != nil {
		cfg.Threads = 1 // Sessions that wait for each other must share a thread.
	}
	return load.RunClean(ctx, cfg, scenario)
}

// layout says how many servers a subject has, and where.
func (c *comparer) layout() subject.Layout {
	return subject.Layout{
		Servers: max(1, c.cfg.Ensemble), Dir: c.cfg.Dir, LogDir: c.cfg.LogDir, TLS: c.cfg.TLS,
		RoundTrip: c.cfg.RoundTrip,
	}
}

// withServers runs a function with fresh servers on empty folders.
func (c *comparer) withServers(ctx context.Context, s subject.Subject, use func(*subject.Servers, load.Config) error) error {
	return subject.With(ctx, s, c.layout(), func(servers *subject.Servers) error {
		return use(servers, c.config(servers.Addresses(), servers.PIDs()))
	})
}

// config is what all runs against some servers have in common.
func (c *comparer) config(addresses []string, pids []int) load.Config {
	cfg := load.DefaultConfig()
	cfg.Servers, cfg.Keys, cfg.ServerPIDs, cfg.Access = addresses, c.cfg.Keys, pids, c.cfg.TLS.Access()
	return cfg
}

// add records the result of a measurement.
func (c *comparer) add(measure, subject string, round int, value float64, r *load.Result) {
	c.addSample(Sample{Measure: measure, Subject: subject, Round: round, Value: value, Result: r})
}

// addSample records a sample, or that its measurement received no answer, and reports it as a status line.
func (c *comparer) addSample(s Sample) {
	s.GeneratorLimited = s.generatorLimited()
	text := noAnswer
	if s.answered() {
		c.out.Samples, text = append(c.out.Samples, s), figure.Value(s.Value)
	} else {
		c.out.Unanswered = append(c.out.Unanswered, s.attempt())
		if slices.Contains(c.out.Subjects, s.Subject) {
			c.failures = append(c.failures, fmt.Errorf("round %d, %s, %s: %s", s.Round, s.Subject, s.Measure, noAnswer))
		}
	}
	c.cfg.Say(fmt.Sprintf("  %-9s %-32s %s", s.Subject, s.Measure, text))
}
