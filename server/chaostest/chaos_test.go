package chaostest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// worker is one client of a run, with a goroutine of its own.
type worker interface {
	run(ctx context.Context) // until ctx ends
	leave()                  // without closing the session
}

// chaos is a run of faults under load.
type chaos struct {
	*ensemble
	rng      *rand.Rand
	shelf    shelf
	roll     roll
	builders []*builder
	workers  []worker
	faults   []string // what was done so far
	phases   []string // when what was over
	kinds    map[string]int
}

// TestChaos lets many clients work while members are killed, stopped, paused, wiped and cut off from each other, and
// compares what the clients were told with each other and with what is there at the end.
func TestChaos(t *testing.T) { runChaos(t, *serversFlag, *observersFlag) }

// TestStandaloneChaos runs the clients of TestChaos against a standalone server that is killed, stopped and paused.
func TestStandaloneChaos(t *testing.T) { runChaos(t, 1, 0) }

func runChaos(t *testing.T, voters, observers int) {
	o := servertest.Options{Voters: voters, Observers: observers, Faults: true, Profile: profileFlag}
	runWithFaults(t, o, func(c *chaos) func(context.Context) {
		kinds := c.ensemble.kinds(*onlyFlag)
		return func(ctx context.Context) { c.storm(ctx, kinds) }
	})
}

// runWithFaults runs the clients and checks their results. It calls prepare before the members start, and the function that prepare
// returns to inject the faults.
func runWithFaults(t *testing.T, o servertest.Options, prepare func(*chaos) func(context.Context)) {
	t.Parallel()
	seed := startSeed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	snapshots := [...]string{"300", "2000", "100000"}[rng.IntN(3)] // few: a member that comes back gets a snapshot
	o.Keys = servertest.Keys("snapCount=" + snapshots)
	e := newEnsemble(t, o)
	e.record = newRecord()
	c := &chaos{ensemble: e, rng: rng, kinds: map[string]int{}}
	inject := prepare(c)
	ctx := testContext(t, faultDuration()+10*servertest.Timeout)
	e.StartAll()
	c.furnish(ctx)
	defer func() { // the violations may explain why the run has ended early
		counts, unchecked := c.record.checkHistory()
		c.over("guarantees")
		t.Log(counts)
		t.Log(c.summary())
		t.Log(strings.Join(c.phases, ", "))
		if err := errors.Join(unchecked, c.record.verdict()); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("seed %d, snapCount %s, faults:\n%s", seed, snapshots, strings.Join(c.faults, "\n"))
		}
	}()
	c.play(ctx, inject)
	e.must(c.judge(ctx))
}

// play injects faults while the clients work, and returns when the clients have stopped.
func (c *chaos) play(ctx context.Context, inject func(context.Context)) {
	working, stop := context.WithCancel(ctx)
	var busy sync.WaitGroup
	for _, w := range c.workers {
		busy.Go(func() { w.run(working) })
	}
	defer func() {
		stop()
		busy.Wait()
		c.over("load")
		for _, w := range c.workers {
			w.leave()
		}
	}()
	c.must(c.record.awaitCoverage(ctx))
	c.over("warm-up")
	inject(ctx)
	c.over("faults")
	settle(ctx)
}

// furnish creates the directories and the clients.
func (c *chaos) furnish(ctx context.Context) {
	for i := range 4 {
		c.workers = append(c.workers, newScribe(i, c.rng, c.ensemble, c.record, &c.shelf))
	}
	for i := range 3 {
		b := newBuilder(i, c.rng, c.ensemble, c.record)
		c.builders = append(c.builders, b)
		c.workers = append(c.workers, b, newDrawer(i, c.rng, c.ensemble, c.record, &c.roll), newGuest(i, c.rng, c.ensemble, c.record))
	}
	for i := range 2 {
		c.workers = append(c.workers, newReconnector(i, c.rng, c.ensemble, c.record), newWatcher(i, c.rng, c.ensemble, c.record),
			newLister(i, c.rng, c.ensemble, c.record))
	}
	folders := []string{registerFolder, builderFolder, numberFolder, guestFolder, watchedDir, reconnectDir}
	for _, b := range c.builders {
		folders = append(folders, b.folder)
	}
	c.must(c.create(ctx, "", folders...))
}

// storm makes one fault after the other until the time is over or a promise is broken. It leaves all members serving.
func (c *chaos) storm(ctx context.Context, kinds []injury) {
	until := time.Now().Add(faultDuration())
	said := time.Now()
	for time.Now().Before(until) && !c.record.broken() {
		f, in := draw(c.rng, kinds)
		pause(ctx, f.before)
		leader := c.settledLeader()
		at := c.record.now()
		c.kinds[f.kind]++
		c.faults = append(c.faults, fmt.Sprintf("  %9.4f %v leads; %v", at.Seconds(), leader, f))
		in.do(c.ensemble, &f, leader)
		pause(ctx, f.hold)
		held := c.record.now()
		c.mend()
		c.faults[len(c.faults)-1] += fmt.Sprintf("; mended at %.4f, whole at %.4f", held.Seconds(), c.record.now().Seconds())
		if time.Since(said) > 30*time.Second {
			said = time.Now()
			say("chaos, %v: %s", c.record.now().Round(time.Second), c.summary())
		}
	}
}

// judge compares everything when all members serve and no client writes any more. Violations go into the record.
func (c *chaos) judge(ctx context.Context) error {
	inspector := newUser("inspector", c.rng, c.ensemble, c.record)
	if err := inspector.attach(ctx); err != nil {
		return err
	}
	defer inspector.leave()
	err := servertest.Poll(ctx, "the ephemerals of all sessions are gone", func() error {
		names, _, err := inspector.conn.Children(ctx, guestFolder)
		if err == nil && len(names) > 0 {
			err = fmt.Errorf("still there: %v", names)
		}
		return err
	})
	if err != nil {
		return err
	}
	c.over("last sessions")
	v, err := c.agree(ctx)
	if err != nil {
		return err
	}
	c.over("comparison of members")
	for _, b := range c.builders {
		b.audit(v)
	}
	c.roll.audit(c.record, v)
	for _, r := range append(c.shelf.open, c.shelf.closed...) {
		servertest.Await(c.t, r.path+" is read at the end", func() error {
			if r.final = inspector.do(ctx, step{op: messages.OpGetData, path: r.path}); r.final.outcome == unknown {
				return errors.New(r.final.String())
			}
			return nil
		})
		if r.final.outcome != done {
			return fmt.Errorf("read at the end: %v", r.final)
		}
	}
	judged, undecided := c.shelf.judge(c.record, strict())
	c.t.Logf("%d registers in order, %d undecided; %d nodes are the same on %d servers at %v",
		judged, undecided, len(v.nodes), len(c.Running()), v.zxid)
	c.over("judgement")
	return nil
}

// over notes the end of a part of the run.
func (c *chaos) over(phase string) {
	c.phases = append(c.phases, fmt.Sprintf("%s until %.1f s", phase, c.record.now().Seconds()))
}

// summary is one line about all that was done.
func (c *chaos) summary() string {
	c.record.mu.Lock()
	defer c.record.mu.Unlock()
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(c.kinds)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", kind, c.kinds[kind]))
	}
	n := c.record.counts
	return fmt.Sprintf("%d answers, %d refusals, %d requests without an answer, %d numbers, %d moves; %d faults: %s",
		n[done], n[refused], n[unknown], len(c.roll.tickets), c.record.moves, len(c.faults), strings.Join(kinds, ", "))
}
