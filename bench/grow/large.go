//go:build unix

package grow

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/server/tool/freeport"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// largeTree measures the phases in the life of a large tree, at one size.
type largeTree struct {
	g             *grower
	run           *curveRun
	batches       int
	first, second largeServer
}

// large takes a tree of each size through all phases, on fresh servers.
func (g *grower) large(ctx context.Context, run *curveRun) error {
	if run.subject.Name != "Troupe" {
		return errors.New("only Troupe can be measured, because the phases are read from its data directory")
	}
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		home, err := os.MkdirTemp(g.cfg.Dir, "run-*")
		if err != nil {
			return err
		}
		defer os.RemoveAll(home)
		if home, err = filepath.Abs(home); err != nil {
			return err
		}
		ports, release, err := freeport.Reserve(6)
		if err != nil {
			return err
		}
		defer release()
		t := &largeTree{g: g, run: run, batches: n / batchNodes}
		for i, s := range []*largeServer{&t.first, &t.second} {
			id := strconv.Itoa(i + 1)
			s.Member = subject.Member{ID: i + 1, ClientPort: ports[3*i], QuorumPort: ports[3*i+1], ElectionPort: ports[3*i+2]}
			s.home, s.log = filepath.Join(home, id), filepath.Join(g.cfg.LogDir, "large-"+id+".log")
			defer s.kill()
		}
		for _, phase := range []func(context.Context) error{t.fill, t.snapshot, t.restart, t.sync} {
			if err := phase(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

func (t *largeTree) nodes() int { return t.batches * batchNodes }

func (t *largeTree) addTime(metric string, d time.Duration) {
	t.g.add(t.run, t.nodes(), metric, "s per million", d.Seconds()*1e6/float64(t.nodes()), nil)
}

// addPhase records the duration of a phase, the CPU time of the server since it was started, and its resident memory.
func (t *largeTree) addPhase(phase string, began time.Time, s *largeServer) {
	t.addTime(phase, time.Since(began))
	if used, err := machine.Read(s.process.PID()); err == nil { // otherwise the system has no /proc
		t.addTime(phase+", CPU", used.CPU)
		t.g.add(t.run, t.nodes(), phase+", memory", "B per znode", float64(used.RSSBytes)/float64(t.nodes()), nil)
	}
}

func (t *largeTree) fill(ctx context.Context) error {
	s := &t.first
	if err := s.start(t.run.subject, s.Member); err != nil {
		return err
	}
	if err := s.awaitTree(ctx, 0); err != nil {
		return err
	}
	if err := createSkeleton(s.address()); err != nil {
		return err
	}
	const sayEvery = 10 * time.Second
	progress := screen.ProgressFor(sayWriter(t.g.cfg.Say), sayEvery)
	began := time.Now()
	var done atomic.Int64
	var ended atomic.Bool
	filled := make(chan error, 1)
	go func() {
		filled <- sendMultis(ctx, s.address(), t.batches, &done, appendCreates)
		ended.Store(true)
	}()
	err := s.await(ctx, func() bool {
		progress.Show("  filling: %d of %d znodes", done.Load()*batchNodes, t.nodes())
		return ended.Load()
	})
	if err = errors.Join(err, <-filled, ctx.Err()); err != nil {
		return fmt.Errorf("fill: %w", err)
	}
	t.addPhase("fill", began, s)
	return nil
}

// snapshot sets values at full speed and times the next snapshot. It kills the server just before the following snapshot is complete,
// which is when the log to replay is longest.
func (t *largeTree) snapshot(ctx context.Context) error {
	s := &t.first
	writing, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		stop(sendMultis(writing, s.address(), math.MaxInt, new(atomic.Int64), func(b []byte, _ int) []byte { return appendSets(b, t.batches) }))
	}()
	defer func() { <-ended }()
	defer s.kill() // also ends the writes
	var file snapshotFile
	until := func(reached func(snapshotFile) bool) error {
		return s.await(writing, func() bool {
			file = s.newestSnapshot()
			return file.name != "" && reached(file)
		})
	}
	if err := until(func(snapshotFile) bool { return true }); err != nil {
		return fmt.Errorf("find the snapshots: %w", err)
	}
	before := file.name
	if err := until(func(f snapshotFile) bool { return f.name > before }); err != nil {
		return fmt.Errorf("wait for a snapshot: %w", err)
	}
	began, timed := time.Now(), file.name
	if err := until(func(f snapshotFile) bool { return f.complete || f.name > timed }); err != nil {
		return fmt.Errorf("wait for the end of a snapshot: %w", err)
	}
	t.addTime("snapshot", time.Since(began))
	size := file.fullBytes
	t.g.add(t.run, t.nodes(), "snapshot, file", "B per znode", float64(size)/float64(t.nodes()), nil)
	if err := until(func(f snapshotFile) bool { return f.name > timed && f.bytes >= size-size/20 }); err != nil {
		return fmt.Errorf("wait for the second snapshot: %w", err)
	}
	return nil
}

// restart times the start after the kill, and another one after an orderly stop.
func (t *largeTree) restart(ctx context.Context) error {
	s := &t.first
	for _, phase := range []string{"start after kill", "start after stop"} {
		began := time.Now()
		if err := s.start(t.run.subject, s.Member); err != nil {
			return err
		}
		if err := s.awaitTree(ctx, t.batches); err != nil {
			return fmt.Errorf("%s: %w", phase, err)
		}
		t.addPhase(phase, began, s)
		if err := s.stop(); err != nil {
			return err
		}
	}
	return nil
}

// sync makes the server a member of an ensemble of two, and times the other member from the election until it serves the tree. The
// ensemble has no quorum until then, so the phase also shows whether a long synchronization outlasts initLimit.
func (t *largeTree) sync(ctx context.Context) error {
	if limit := t.g.cfg.LargestSync; limit > 0 && t.nodes() > limit {
		return nil
	}
	for _, s := range []*largeServer{&t.first, &t.second} {
		if err := s.start(t.run.subject, t.first.Member, t.second.Member); err != nil {
			return err
		}
	}
	if err := t.first.await(ctx, t.second.hasLeader); err != nil {
		return fmt.Errorf("wait for the election: %w", err)
	}
	began := time.Now()
	if err := t.second.awaitTree(ctx, t.batches); err != nil {
		return fmt.Errorf("first sync: %w", err)
	}
	t.addPhase("first sync", began, &t.second)
	return nil
}

// sayWriter passes each written line to a function.
type sayWriter func(string)

func (say sayWriter) Write(line []byte) (int, error) {
	say(strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}
