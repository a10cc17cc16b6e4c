package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// clients are the kinds of clients in a run. Each function returns when its context ends, and leaves its session open.
var clients = []struct {
	name  string
	count int
	run   func(context.Context, actor)
}{
	{"loader", 6, runLoader}, {"guest", 3, runGuest}, {"reconnector", 2, runReconnector}, {"watcher", 2, runWatcher}, {"lister", 2, runLister},
}

// chaos is a run of faults under load.
type chaos struct {
	*ensemble
	rng    *rand.Rand
	faults []string // what was done so far
	phases []string // when each part of the run ended
	kinds  map[string]int
	// interrupted counts the bursts of reconnectors of which an unanswered write took effect.
	interrupted atomic.Int64
}

// TestChaos lets many clients work while members are killed, stopped, paused, wiped, partitioned and lose power. The model checks every
// reply.
func TestChaos(t *testing.T) {
	slowtest.Mark(t)
	runChaos(t, *serversFlag, *observersFlag)
}

// TestStandaloneChaos runs the clients of TestChaos against a standalone server that is killed, stopped and paused.
func TestStandaloneChaos(t *testing.T) {
	slowtest.Mark(t)
	runChaos(t, 1, 0)
}

func runChaos(t *testing.T, voters, observers int) {
	o := servertest.Options{Voters: voters, Observers: observers, Faults: true, PowerFailures: strict(), Profile: profileFlag}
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
	if !strict() {
		snapshots = "100000" // ZooKeeper 3.8 may fail to start from a snapshot that it wrote while ACLs changed
	}
	features := modeltest.Features{ZooKeeper: !strict(), Keeper: rng.IntN(2) == 0 && strict()}
	features.LocalSessions = rng.IntN(4) == 0 && strict() && o.Voters > 1 && !o.Panics // a bystander must keep its session
	o.Keys = features.Keys()
	o.Keys["snapCount"] = snapshots
	e := newEnsemble(t, o)
	e.drawFollowerCommit(seed)
	e.record(features)
	c := &chaos{ensemble: e, rng: rng, kinds: map[string]int{}}
	inject := prepare(c)
	ctx := testContext(t, faultDuration()+10*servertest.Timeout)
	e.StartAll()
	e.must(e.create(ctx, "", guestDir, watchedDir, counterNode))
	defer func() { // the violations may explain why the run has ended early
		report, logErr := e.checkHistory(testContext(t, servertest.Timeout))
		counts, err := judge(report)
		c.over("model")
		t.Logf("%s; %d interrupted bursts\n%s\n%s", counts, c.interrupted.Load(), c.summary(), strings.Join(c.phases, ", "))
		if err := errors.Join(logErr, err); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("seed %d, snapCount %s, %+v, faults:\n%s", seed, snapshots, features, strings.Join(c.faults, "\n"))
		}
	}()
	c.play(ctx, inject)
	c.inspect(ctx)
}

// play injects faults while the clients work, and returns when the clients have stopped.
func (c *chaos) play(ctx context.Context, inject func(context.Context)) {
	working, stop := context.WithCancel(ctx)
	var busy sync.WaitGroup
	for _, kind := range clients {
		for i := range kind.count {
			a := actor{name: fmt.Sprint(kind.name, i), rng: rand.New(rand.NewPCG(c.rng.Uint64(), 1)), c: c}
			busy.Go(func() { kind.run(working, a) })
		}
	}
	defer func() {
		stop()
		busy.Wait()
		c.over("load")
	}()
	c.must(c.awaitCoverage(ctx))
	c.over("warm-up")
	inject(ctx)
	c.over("faults")
	settle(ctx)
}

// storm makes one fault after the other until the time is over or a promise is broken. It leaves all members serving.
func (c *chaos) storm(ctx context.Context, kinds []injury) {
	until := time.Now().Add(faultDuration())
	said := time.Now()
	for time.Now().Before(until) && !c.t.Failed() {
		f, in := draw(c.rng, kinds)
		pause(ctx, f.before)
		leader := c.settledLeader()
		at := c.recorder.Now()
		c.kinds[f.kind]++
		c.faults = append(c.faults, fmt.Sprintf("  %9.4f %v leads; %v", at.Seconds(), leader, f))
		in.do(c.ensemble, &f, leader)
		pause(ctx, f.hold)
		held := c.recorder.Now()
		c.mend()
		c.faults[len(c.faults)-1] += fmt.Sprintf("; mended at %.4f, whole at %.4f", held.Seconds(), c.recorder.Now().Seconds())
		if time.Since(said) > 30*time.Second {
			said = time.Now()
			if err := c.commitLog(ctx); !errors.Is(err, errNoTransaction) {
				c.must(err)
			}
			say("chaos, %v: %s", c.recorder.Now().Round(time.Second), c.summary())
		}
	}
}

// inspect waits until the sessions of the guests have ended, and reads the whole tree through each member.
func (c *chaos) inspect(ctx context.Context) {
	conn, err := c.connect(ctx, client.Options{})
	c.must(err)
	defer conn.Abandon()
	c.must(servertest.Poll(ctx, "the ephemeral nodes of all guests are gone", func() error {
		names, _, err := conn.Children(ctx, guestDir)
		if err == nil && len(names) > 0 {
			err = fmt.Errorf("still there: %v", names)
		}
		return err
	}))
	c.over("last sessions")
	v, err := c.agree(ctx)
	c.must(err)
	c.t.Logf("%d nodes are the same on %d servers at %v", len(v.nodes), len(c.Running()), v.zxid)
	c.over("comparison of members")
}

// over notes the end of a part of the run.
func (c *chaos) over(phase string) {
	c.phases = append(c.phases, fmt.Sprintf("%s until %.1f s", phase, c.recorder.Now().Seconds()))
}

// summary is one line about all that was done.
func (c *chaos) summary() string {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(c.kinds)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", kind, c.kinds[kind]))
	}
	return fmt.Sprintf("%d answers, %d refusals; %d faults: %s",
		c.recorder.Answered.Load(), c.recorder.Rejected.Load(), len(c.faults), strings.Join(kinds, ", "))
}
