//go:build unix

package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
)

// The shape in which many keys are created.
const (
	fillSessions = 8
	fillWindow   = 64
)

// fill creates the keys, whose directories must exist. The first keys are the warm-up.
func (c *comparer) fill(ctx context.Context, cfg load.Config) (*load.Result, error) {
	cfg.Sessions, cfg.Window, cfg.Warmup, cfg.Duration, cfg.SkipPrepare = fillSessions, fillWindow, 0, 0, true
	first := cfg
	if first.Keys.Count = cfg.Keys.Count / (100 / fillWarmupPercent); first.Keys.Count > 0 {
		if err := c.quietRun(ctx, first, scenario.Fill()); err != nil {
			return nil, fmt.Errorf("warm up: %w", err)
		}
	}
	return c.run(ctx, cfg, scenario.FillFrom(uint32(first.Keys.Count)))
}

// filledKeys returns the keys that a round adds to those of its other loads.
func (c *comparer) filledKeys() keyspace.Keyspace {
	keys := c.cfg.Keys
	keys.Root, keys.Count = keys.Root+"/filled", c.cfg.FillKeys
	return keys
}

// filledSetsMeasure lasts longer than other loads, so that it includes its share of the snapshots of a large tree.
func filledSetsMeasure() loadMeasure {
	return loadMeasure{name: measureFilledSets, scenario: scenario.Write(), window: 32, sessions: 8, value: rate, stretch: 4}
}

// filledTree measures creates on warm servers, and on a standalone server also sets on the resulting tree.
func (c *comparer) filledTree(ctx context.Context, servers *subject.Servers, round int) error {
	if c.cfg.FillKeys == 0 {
		return nil
	}
	name, retry := servers.Subject.Name, false
	var created *load.Result
	var filled load.Config
	fill := func(cfg load.Config) (err error) {
		cfg.Keys = c.filledKeys()
		if err = scenario.MakeDirs(cfg); err == nil && retry {
			err = scenario.RemoveKeys(ctx, cfg)
		}
		if filled, retry = cfg, true; err == nil {
			created, err = c.fill(ctx, cfg)
		}
		return err
	}
	what := fmt.Sprintf("round %d, %s, %s", round, name, measureFill)
	if err := c.again(ctx, what, func() error { return c.underOneLeader(ctx, servers, measureFill, fill) }); err != nil {
		return err
	}
	c.add(measureFill, name, round, created.PerSecond, created)
	switch {
	case !c.several():
		return c.measure(ctx, filledSetsMeasure(), filled, name, round)
	case c.cfg.Kills > 0 || c.cfg.Freezes > 0: // The time of a failover depends on the size of the tree.
		return c.again(ctx, what, func() error { return scenario.RemoveKeys(ctx, filled) })
	}
	return nil
}

// fillAndStart fills a new server, measures its memory and its snapshots, stops it cleanly and times its starts.
func (c *comparer) fillAndStart(ctx context.Context, s subject.Subject) error {
	home, err := os.MkdirTemp(c.cfg.Dir, "fill-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(home)
	servers, err := subject.Start(ctx, s, c.layout(), home)
	if err != nil {
		return err
	}
	cfg := c.config(servers.Addresses(), servers.PIDs())
	cfg.Keys.Count = c.cfg.FillKeys
	var r *load.Result
	if err = scenario.MakeDirs(cfg); err == nil {
		r, err = c.fill(ctx, cfg)
	}
	if err == nil {
		if c.cfg.Rounds == 0 {
			c.add(measureFill, s.Name, 1, r.PerSecond, r)
		}
		if r.Server != nil {
			c.add(measureFillMemory, s.Name, 1, float64(r.Server.RSSAfter)/float64(c.cfg.FillKeys), nil)
		}
		err = c.underSnapshots(ctx, servers, cfg)
	}
	if err := errors.Join(err, servers.Stop()); err != nil {
		return err
	}
	return c.timeStarts(ctx, servers, cfg)
}

// timeStarts times the start of a stopped server. It then kills the server while it writes a snapshot, and times another start.
func (c *comparer) timeStarts(ctx context.Context, servers *subject.Servers, cfg load.Config) error {
	const startLimit = 5 * time.Minute
	name, lastKey := servers.Subject.Name, uint32(c.cfg.FillKeys-1)
	p, took, err := servers.TimeStart(ctx, cfg, lastKey, startLimit)
	if err != nil {
		return err
	}
	c.add(measureStart, name, 1, took.Seconds(), nil)
	if used, err := machine.Read(p.PID()); err == nil { // otherwise the system has no /proc
		c.add(measureStartMemory, name, 1, float64(used.RSSBytes)/float64(c.cfg.FillKeys), nil)
	}
	if c.cfg.FillKeys < snapshotKeys {
		return p.Stop()
	}
	cfg.ServerPIDs = []int{p.PID()}
	if err := c.provokeSnapshot(ctx, servers.Home, cfg); err != nil {
		return errors.Join(err, p.Stop())
	}
	if err := p.Kill(); err != nil {
		return err
	}
	<-p.Exited()
	if !unfinishedSnapshot(snapshotFiles(servers.Home)) {
		c.note(fmt.Sprintf("%s was not writing a snapshot when it was killed, so the %s could not be measured", name, measureLongStart))
		return nil
	}
	if p, took, err = servers.TimeStart(ctx, cfg, lastKey, startLimit); err != nil {
		return err
	}
	c.add(measureLongStart, name, 1, took.Seconds(), nil)
	return p.Stop()
}
