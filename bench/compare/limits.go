//go:build unix

package compare

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/baseline"
	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// What the machine allows, measured in the same run with the same loads: the
// column "limit".

// Names under which the limits appear among the samples: what an echo server
// reached, and a server that does the least that answers demand.
const (
	EchoSubject = "echo"
	BareSubject = "bare"
)

// echoMeasures are the shapes of load in which answers depend on requests only,
// by window and sessions.
func echoMeasures() []loadMeasure {
	return []loadMeasure{
		{name: "echo w32 c8", scenario: scenario.Echo(), window: 32, sessions: 8, value: rate},
		{name: "echo w1 c64", scenario: scenario.Echo(), window: 1, sessions: 64, value: rate},
		{name: "echo w1 c1, median", scenario: scenario.Echo(), window: 1, sessions: 1, value: median},
	}
}

// echoCeilings measures the echo server, which does not support TLS.
func (c *comparer) echoCeilings(ctx context.Context, round int) error {
	if c.cfg.TLS != nil {
		return nil
	}
	echo, err := baseline.StartEcho()
	if err != nil {
		return err
	}
	defer echo.Stop()
	cfg := c.config([]string{echo.Address()}, nil)
	cfg.ServerInside = true
	return c.limitsOf(ctx, cfg, EchoSubject, round, echoMeasures())
}

// ceilings measures the limits that are known before the subjects.
func (c *comparer) ceilings(ctx context.Context, round int) error {
	err := c.withBare(c.cfg.Keys, func(cfg load.Config) error {
		if err := c.limitsOf(ctx, cfg, BareSubject, round, standaloneMeasures(c.cfg.Watchers)); err != nil {
			return err
		}
		err := socket.EnoughFiles(2 * c.cfg.IdleSessions) // This process holds both ends of each connection.
		if err == nil {
			err = c.idleCPU(ctx, cfg, BareSubject, round)
		}
		return c.optionalLimit(ctx, measureIdleCPU, err)
	})
	if err != nil || c.several() {
		return err
	}
	return c.withBare(largeKeys(), func(cfg load.Config) error { return c.limitsOf(ctx, cfg, BareSubject, round, largeMeasures()) })
}

// workloadCeilings measures each workload on a bare server, after at most one unmeasured run.
func (c *comparer) workloadCeilings(ctx context.Context, round int) error {
	unsupported := []string{"add-watch", "expire"}
	for _, w := range c.workloads {
		err := c.withBare(keyspace.Keyspace{Root: c.cfg.Keys.Root}, func(cfg load.Config) error {
			if i := slices.IndexFunc(unsupported, w.Uses); i >= 0 {
				return fmt.Errorf("the operation %s is not supported", unsupported[i])
			}
			s, err := c.measureWorkload(ctx, cfg, w, min(1, c.cfg.WorkloadWarmups))
			if err == nil {
				s.Subject, s.Round = BareSubject, round
				c.addSample(s)
			}
			return err
		})
		if err := c.optionalLimit(ctx, w.Name, err); err != nil {
			return err
		}
	}
	return nil
}

// optionalLimit turns an error of the bare server, which may be nil, into a note. It returns an error only if ctx has ended.
func (c *comparer) optionalLimit(ctx context.Context, measure string, err error) error {
	if err != nil && ctx.Err() == nil {
		text := fmt.Sprintf("%s has no limit from the bare server: %s", measure, strings.ReplaceAll(err.Error(), "\n", "; "))
		if !slices.Contains(c.out.Notes, text) {
			c.note(text)
		}
	}
	return ctx.Err()
}

// halfCeiling measures the limit of the row at half load, once its rate is known.
func (c *comparer) halfCeiling(ctx context.Context, round int) error {
	return c.withBare(c.cfg.Keys, func(cfg load.Config) error {
		return c.limitsOf(ctx, cfg, BareSubject, round, []loadMeasure{halfMeasure(c.peak(round))})
	})
}

// fillCeilings measures the limits of creating many keys and of setting them afterwards.
func (c *comparer) fillCeilings(ctx context.Context, round int) error {
	if c.cfg.FillKeys == 0 {
		return nil
	}
	return c.withFilledBare(ctx, func(cfg load.Config, created *load.Result) error {
		if c.add(measureFill, BareSubject, round, created.PerSecond, created); c.several() {
			return nil
		}
		return c.limitsOf(ctx, cfg, BareSubject, round, []loadMeasure{filledSetsMeasure()})
	})
}

// snapshotCeiling measures the limits of the rows of fillAndStart.
func (c *comparer) snapshotCeiling(ctx context.Context) error {
	return c.withFilledBare(ctx, func(cfg load.Config, created *load.Result) error {
		if c.cfg.Rounds == 0 {
			c.add(measureFill, BareSubject, 1, created.PerSecond, created)
		}
		if c.cfg.FillKeys < snapshotKeys {
			return nil
		}
		return c.limitsOf(ctx, cfg, BareSubject, 1, []loadMeasure{snapshotMeasure()})
	})
}

func (c *comparer) withFilledBare(ctx context.Context, use func(cfg load.Config, created *load.Result) error) error {
	return c.withBare(c.filledKeys(), func(cfg load.Config) error {
		created, err := c.fill(ctx, cfg)
		if err != nil {
			return err
		}
		return use(cfg, created)
	})
}

// withBare runs a function with a bare server, whose file is where the subjects
// have their data.
func (c *comparer) withBare(keys keyspace.Keyspace, use func(load.Config) error) error {
	var secure *tls.Config
	if c.cfg.TLS != nil {
		secure = c.cfg.TLS.Config
	}
	b, err := baseline.StartBare(c.cfg.Dir, keys, secure)
	if err != nil {
		return err
	}
	cfg := c.config([]string{b.Address}, nil)
	cfg.Keys, cfg.ServerInside = keys, true
	return errors.Join(use(cfg), b.Stop())
}

func (c *comparer) limitsOf(ctx context.Context, cfg load.Config, subject string, round int, measures []loadMeasure) error {
	for _, m := range measures {
		if err := c.measure(ctx, m, cfg, subject, round); err != nil {
			return fmt.Errorf("limit of %s, %s server: %w", m.name, subject, err)
		}
	}
	return nil
}

// limits are the better figures of the echo server and the bare one. Neither is
// the limit itself: each only shows that the machine can do that much. A lone
// set's echo takes a sync of the disk longer; what else that costs, it can't tell.
func (c *Comparison) limits(row reportRow, view reportTable) map[int]float64 {
	lower := row.lower || view.unit != ""
	limits := c.values(row.echo, EchoSubject, view.of)
	if strings.HasPrefix(row.measure, "set ") {
		syncs := c.values(measureSync, DiskSubject, view.of)
		for round := range limits {
			if sync, ok := syncs[round]; ok && view.unit == "" {
				limits[round] += sync
			} else {
				delete(limits, round)
			}
		}
	}
	for round, bare := range c.values(cmp.Or(row.bare, row.measure), BareSubject, view.of) {
		if echo, ok := limits[round]; !ok || lower == (bare < echo) {
			limits[round] = bare
		}
	}
	if row.unit == unitSyncs {
		return ratios(c.values(measureSync, DiskSubject, view.of), limits, false)
	}
	return limits
}

// limitNotes returns lines that name the rows that cannot have a limit, and those in which a subject is better than the limit.
func (c *Comparison) limitNotes() (lines []string) {
	impossible := []string{
		measureMemory, measureFillMemory, measureStartMemory, measureSnapshot, measureStart, measureLongStart,
		measureOutageAny, measureOutageAll, measureOutageLongest, measureFrozenAny, measureFrozenAll, measureFrozenLongest,
	}
	var missing bool
	var beaten []string
	for _, row := range c.table(reportTable{of: sampleValue}).Rows {
		missing = missing || slices.Contains(impossible, row.Measure)
		better := func(f figure.Figure) bool {
			return f.Rounds > 0 && f.Median != row.Limit.Median && row.Lower == (f.Median < row.Limit.Median)
		}
		if row.Limit.Rounds > 0 && slices.ContainsFunc(row.Subjects, better) {
			beaten = append(beaten, row.Measure)
		}
	}
	if missing {
		lines = append(lines, "no limit (-) for memory, restarts, the effect of snapshots and leader kills: the bare server has no process, "+
			"stored tree or leader of its own")
	}
	if len(beaten) > 0 {
		lines = append(lines, "the column limit is a baseline and not a bound; a server did better in: "+strings.Join(beaten, "; "))
	}
	return lines
}
