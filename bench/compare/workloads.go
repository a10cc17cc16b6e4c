//go:build unix

package compare

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/workload"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// loadWorkloads loads the named workloads and files. Each becomes a row, so the names must differ from each other and from the other rows.
func loadWorkloads(sources []string) ([]*workload.Workload, error) {
	var all []*workload.Workload
	rows := reportRows()
	for _, source := range sources {
		// A comparison reads its workloads more than once.
		if info, err := os.Stat(source); source == "-" || err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
			return nil, fmt.Errorf("invalid workload %s: a comparison cannot read it from a pipe; save it to a file", source)
		}
		w, err := workload.Load(source)
		if err == nil {
			err = w.Strict().Validate()
		}
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(rows, func(row reportRow) bool { return row.measure == w.Name }) {
			return nil, fmt.Errorf("invalid workload %s: the comparison already has a row named %q; list it once or rename it", source, w.Name)
		}
		all, rows = append(all, w), append(rows, workloadRow(w.Name))
	}
	return all, nil
}

func workloadRow(name string) reportRow { return reportRow{measure: name, unit: "s", lower: true} }

// rows returns the standard rows, followed by those of the workloads and the neighbor loads.
func (c *Comparison) rows() []reportRow {
	rows := reportRows()
	for _, name := range c.Workloads {
		rows = append(rows, workloadRow(name))
	}
	return append(rows, neighborRows(Floods...)...)
}

// runWorkloads measures each workload once. A workload that fails without a wrong reply does not stop the comparison, whose
// other rows take many minutes to measure. Run returns its error at the end.
func (c *comparer) runWorkloads(ctx context.Context, servers *subject.Servers, round int) error {
	for _, w := range c.workloads {
		what := fmt.Sprintf("round %d, %s, %s", round, servers.Subject.Name, w.Name)
		err := c.again(ctx, what, func() error { return c.runWorkload(ctx, servers, w, round) })
		if err == nil {
			continue
		}
		if ctx.Err() != nil || errors.Is(err, wire.ErrWrongAnswer) {
			return err
		}
		err = fmt.Errorf("%s failed and has no result: %w", what, err)
		c.failures = append(c.failures, err)
		c.note(err.Error())
	}
	return nil
}

func (c *comparer) runWorkload(ctx context.Context, servers *subject.Servers, w *workload.Workload, round int) error {
	var s Sample
	err := c.underOneLeader(ctx, servers, w.Name, func(cfg load.Config) (err error) {
		s, err = c.measureWorkload(ctx, cfg, w, c.cfg.WorkloadWarmups)
		return err
	})
	if err == nil {
		s.Subject, s.Round = servers.Subject.Name, round
		c.addSample(s)
	}
	return err
}

// measureWorkload repeats a workload until the servers are warm, and returns the next run as a sample without subject and round.
func (c *comparer) measureWorkload(ctx context.Context, cfg load.Config, w *workload.Workload, warmups int) (Sample, error) {
	cfg.Progress = c.cfg.Progress
	s, began := Sample{Measure: w.Name}, time.Now()
	for {
		measured := warm(len(s.WarmupSeconds), warmups, time.Since(began))
		report, err := workload.Run(ctx, cfg, w.Strict())
		if err != nil {
			return s, err
		}
		if measured {
			s.Value, s.Phases = report.Elapsed.Seconds(), report.Results
			return s, nil
		}
		s.WarmupSeconds = append(s.WarmupSeconds, report.Elapsed.Seconds())
	}
}

// phasesCPU returns the CPU time, in seconds, that the servers used during the measured phases of a workload.
func phasesCPU(s Sample) (seconds float64, ok bool) {
	for _, r := range s.Phases {
		if r == nil || r.Server == nil {
			return 0, false
		}
		seconds += r.Server.Cores * r.Seconds
	}
	return seconds, seconds > 0
}

// phasesForeign returns the average number of cores that other programs used during the measured phases of a workload.
func phasesForeign(s Sample) (cores float64, ok bool) {
	var used, seconds float64
	for _, r := range s.Phases {
		if r != nil && r.ForeignCores >= 0 {
			used, seconds = used+r.ForeignCores*r.Seconds, seconds+r.Seconds
		}
	}
	if seconds <= 0 {
		return 0, false
	}
	return used / seconds, true
}

// standardWorkloads lists the workloads of a default comparison, with their goals on one server. The speedup is relative to the first
// subject, in plaintext. Where the bare server itself is not much faster than ZooKeeper, the goal is a share of its speed instead.
var standardWorkloads = []struct {
	name            string
	speedup, ofBare float64
}{
	{"registry-start", 0, 0.8}, {"registry-rollout", 1.5, 0}, {"reconnect", 2.5, 0}, {"large-state", 1.6, 0},
	{"multi", 0, 0.8}, {"wide-list", 5.3, 0}, {"sessions-end", 6.5, 0}, {"cache-load", 7.9, 0},
}

// StandardWorkloads returns the names of the bundled workloads that troupe bench compare runs by default, for [Config.Workloads].
func StandardWorkloads() []string {
	var names []string
	for _, w := range standardWorkloads {
		names = append(names, w.name)
	}
	return names
}

// workloadGoals returns a goal for each workload. Unless standardWorkloads has one, the goal is to be no slower than the first subject.
func (c *Comparison) workloadGoals() []Goal {
	var goals []Goal
	for _, name := range c.Workloads {
		other, bound := c.Subjects[0], 1.0
		if i := slices.Index(StandardWorkloads(), name); i >= 0 && c.Ensemble == 0 {
			if w := standardWorkloads[i]; w.ofBare > 0 && c.times(name, BareSubject, "", true).Figure.Rounds > 0 {
				other, bound = BareSubject, w.ofBare
			} else if w.speedup > 0 && !c.TLS {
				bound = w.speedup
			}
		}
		goals = append(goals, c.times(name, other, "speed, x ", true).atLeast(bound))
	}
	return goals
}
