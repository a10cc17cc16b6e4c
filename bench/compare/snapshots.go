//go:build unix

package compare

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
)

// What a snapshot does to the writes that come meanwhile. Servers take one after
// so many transactions; from outside it shows as files that grow.

const (
	// snapshotRate is the number of sets per second.
	snapshotRate = 8000
	snapshotTime = 30 * time.Second
	// snapshotKeys is the smallest fill whose snapshot takes long enough to see.
	snapshotKeys = 100_000
	// snapshotPoll is how often the files are looked at.
	snapshotPoll = 20 * time.Millisecond
	// snapshotFile is what the names of the files begin with, also of those that
	// are not complete.
	snapshotFile = "snapshot."
)

func snapshotMeasure() loadMeasure {
	tail := func(r *load.Result) float64 { return r.Main().P999US }
	return loadMeasure{name: measureSnapshotTail, scenario: scenario.Write(), window: 32, sessions: 8, rate: snapshotRate, value: tail}
}

// underSnapshots writes to a full server for a while, long enough for a snapshot.
// It measures the slowest writes, and compares those that come while snapshots are
// written with the rest.
func (c *comparer) underSnapshots(ctx context.Context, servers *subject.Servers, cfg load.Config) error {
	if c.cfg.FillKeys < snapshotKeys {
		return nil
	}
	if err := c.provokeSnapshot(ctx, servers.Home, cfg); err != nil {
		return err
	}
	m := snapshotMeasure()
	cfg.Sessions, cfg.Window, cfg.Rate = m.sessions, m.window, m.rate
	cfg.Warmup, cfg.Duration, cfg.SkipPrepare = 0, snapshotTime, true
	stop := watchSnapshots(servers.Home)
	r, err := c.run(ctx, cfg, m.scenario)
	busy := stop()
	if err != nil {
		return err
	}
	if len(busy) > 0 {
		c.add(measureSnapshotTail, servers.Subject.Name, 1, m.value(r), r)
	}
	ratio, ok := snapshotEffect(r.MeasuredFrom(), r.Series, busy)
	if !ok {
		c.out.Notes = append(c.out.Notes,
			fmt.Sprintf("%s wrote snapshots either continuously or not at all during %v, so the effect of a snapshot could not be "+
				"measured", servers.Subject.Name, snapshotTime))
		return nil
	}
	c.add(measureSnapshot, servers.Subject.Name, 1, ratio, r)
	return nil
}

// provokeSnapshot warms the server up with pipelined sets, and continues until it is writing a snapshot. At snapshotRate, a server that
// scales its snapshot interval with the tree would write none.
func (c *comparer) provokeSnapshot(ctx context.Context, home string, cfg load.Config) error {
	const burst, maxBursts = 100 * time.Millisecond, 200
	m := snapshotMeasure()
	cfg.Sessions, cfg.Window, cfg.Warmup, cfg.Duration = m.sessions, m.window, 0, max(c.cfg.MeasureWarmup, burst)
	calm := false // A snapshot that is already in progress could end before the measurement starts.
	for range maxBursts {
		before := snapshotBytes(home)
		if err := c.quietRun(ctx, cfg, m.scenario); err != nil {
			return fmt.Errorf("warm up: %w", err)
		}
		grown := snapshotBytes(home) > before
		if calm && grown {
			break
		}
		calm, cfg.Duration = !grown, burst
	}
	return nil
}

// watchSnapshots looks at the snapshot files below a folder until it is stopped,
// which returns the times at which they had changed.
func watchSnapshots(home string) (stop func() []time.Time) {
	var busy []time.Time
	done := make(chan struct{})
	var wait sync.WaitGroup
	wait.Go(func() {
		ticker := time.NewTicker(snapshotPoll)
		defer ticker.Stop()
		last := snapshotBytes(home)
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			if now := snapshotBytes(home); now != last {
				last = now
				busy = append(busy, time.Now())
			}
		}
	})
	return func() []time.Time {
		close(done)
		wait.Wait()
		return busy
	}
}

// snapshotBytes sums the sizes of the snapshot files.
func snapshotBytes(home string) (total int64) {
	for _, f := range snapshotFiles(home) {
		total += f.Size()
	}
	return total
}

// unfinishedSnapshot reports whether the newest snapshot of a tree of constant size is incomplete, judging by the size of the others.
func unfinishedSnapshot(files []fs.FileInfo) bool {
	if len(files) == 0 {
		return false
	}
	newest := slices.MaxFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	return slices.ContainsFunc(files, func(f fs.FileInfo) bool { return newest.Size() < f.Size()*9/10 })
}

// snapshotFiles lists the snapshots below a directory. It may miss files that are created or deleted meanwhile.
func snapshotFiles(home string) (files []fs.FileInfo) {
	_ = filepath.WalkDir(home, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasPrefix(d.Name(), snapshotFile) {
			return nil //nolint:nilerr // a file that is gone has no size
		}
		if info, err := d.Info(); err == nil {
			files = append(files, info)
		}
		return nil
	})
	return files
}

// snapshotEffect divides the median 99th percentile of the intervals in which
// snapshots were written by that of the others.
func snapshotEffect(from time.Time, series []load.Interval, busy []time.Time) (ratio float64, ok bool) {
	var during, calm []float64
	for _, step := range series {
		if step.P99US == 0 {
			continue
		}
		end := from.Add(time.Duration(step.AtSeconds * float64(time.Second)))
		begin := end.Add(-time.Duration(step.Seconds * float64(time.Second)))
		if slices.ContainsFunc(busy, func(t time.Time) bool { return t.After(begin) && t.Before(end.Add(snapshotPoll)) }) {
			during = append(during, step.P99US)
		} else {
			calm = append(calm, step.P99US)
		}
	}
	if len(during) == 0 || len(calm) == 0 {
		return 0, false
	}
	return figure.Of(during).Median / figure.Of(calm).Median, true
}
