//go:build unix

package compare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/baseline"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// What is measured of an ensemble, beyond the loads that one server gets too.

// DiskSubject is the name under which the disk appears among the samples.
const DiskSubject = "disk"

// disk measures how long one sync takes, where the servers have their data.
func (c *comparer) disk(ctx context.Context, round int) error {
	for _, d := range []struct {
		measure, title string
		time           func(context.Context, string, time.Duration) (figure.Latency, error)
	}{
		{measureSync, "1 KiB into a preallocated file", baseline.TimeSync},
		{measureSyncGrowing, "1 KiB at the end of a file", baseline.TimeSyncGrowing},
	} {
		l, err := d.time(ctx, c.cfg.Dir, c.cfg.Measure)
		if err != nil {
			return err
		}
		c.add(d.measure, DiskSubject, round, l.P50US, &load.Result{
			Scenario: "fdatasync", Title: d.title, Latency: []figure.Latency{l}, ForeignCores: -1,
		})
	}
	return nil
}

// ensembleTurn measures an ensemble that is warm. The outages come last, as
// they leave it with servers that are not.
func (c *comparer) ensembleTurn(ctx context.Context, servers *subject.Servers, round int) error {
	for _, m := range append(ensembleMeasures(c.cfg.Watchers), halfMeasure(0)) {
		if !c.selected[m.name] {
			continue
		}
		if m.name == measureHalf {
			m = halfMeasure(c.peak(round)) // which is known by now
		}
		what := fmt.Sprintf("round %d, %s, %s", round, servers.Subject.Name, m.name)
		if err := c.again(ctx, what, func() error { return c.measureEnsemble(ctx, servers, m, round) }); err != nil {
			return err
		}
	}
	if err := c.distance(ctx, servers, round); err != nil {
		return err
	}
	if used := machine.Take(servers.PIDs()); used.ServerErr == nil && c.selected[measureMemory] { // unknown but on Linux
		c.add(measureMemory, servers.Subject.Name, round, float64(used.Server.RSSBytes)/(1<<20), nil)
	}
	idle := func() error {
		return c.idleCPU(ctx, c.config(servers.Addresses(), servers.PIDs()), servers.Subject.Name, round)
	}
	if err := c.again(ctx, fmt.Sprintf("round %d, %s, %s", round, servers.Subject.Name, measureIdleCPU), idle); err != nil {
		return err
	}
	if err := c.commonRows(ctx, servers, round); err != nil {
		return err
	}
	return c.outages(ctx, servers, round)
}

// again tries once more what failed with an ensemble, and notes it: one may lose
// its leader or a request, which a long comparison must survive. Wrong answers
// are not forgiven, and nothing is with a server that is alone.
func (c *comparer) again(ctx context.Context, what string, try func() error) error {
	err := try()
	if err == nil || !c.several() || ctx.Err() != nil || errors.Is(err, wire.ErrWrongAnswer) {
		return err
	}
	c.note(fmt.Sprintf("%s was retried after an error: %v", what, err))
	return try()
}

// note adds a note to the report and passes it on as a status line.
func (c *comparer) note(text string) {
	c.out.Notes = append(c.out.Notes, text)
	c.cfg.Say("  " + text)
}

// measureEnsemble runs one measure against an ensemble and records its result.
func (c *comparer) measureEnsemble(ctx context.Context, servers *subject.Servers, m loadMeasure, round int) error {
	var r *load.Result
	err := c.underOneLeader(ctx, servers, m.name, func(cfg load.Config) (err error) {
		if m.leader {
			cfg.Servers = cfg.Servers[len(cfg.Servers)-1:]
		}
		r, err = c.tryMeasure(ctx, m, cfg)
		return err
	})
	if err == nil {
		c.keep(m, servers.Subject.Name, round, r)
	}
	return err
}

// underOneLeader runs a measurement. For an ensemble, it first waits for a leader, and it fails if the leader changes.
func (c *comparer) underOneLeader(ctx context.Context, servers *subject.Servers, name string, measure func(load.Config) error) error {
	if !c.several() {
		return measure(c.config(servers.Addresses(), servers.PIDs()))
	}
	leader, err := servers.Await(ctx)
	if err != nil {
		return err
	}
	if err := measure(c.config(servers.Addresses(), servers.PIDs())); err != nil {
		return err
	}
	if after, err := servers.Leader(); err != nil || after != leader {
		return errors.Join(fmt.Errorf("%s: the leader changed", name), err)
	}
	return nil
}

// keep adds the figures of a measure under load, and those that follow from it.
func (c *comparer) keep(m loadMeasure, subject string, round int, r *load.Result) {
	c.add(m.name, subject, round, m.value(r), r)
	if m.inSyncs == "" {
		return
	}
	for _, s := range c.out.Samples {
		if s.Measure == measureSync && s.Round == round && s.Value > 0 {
			c.add(m.inSyncs, subject, round, m.value(r)/s.Value, nil)
		}
	}
}
