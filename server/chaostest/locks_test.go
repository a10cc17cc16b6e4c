package chaostest

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/internal/locktest"
	"github.com/troupekeeper/troupe/server/servertest"
)

var lockRoundsFlag = flag.Int("lock-rounds", 0, "how often TestLockSafety injects each fault; 0 skips the test")

// lockRun is an ensemble with contenders. Contender i uses only the member with the index i, and the last contender uses all members.
type lockRun struct {
	*ensemble
	rng        *rand.Rand
	contenders []*contender
}

// TestLockSafety checks mutual exclusion and fencing of the Go client's recipes while contenders and servers are paused and cut off, and
// leaders are killed.
func TestLockSafety(t *testing.T) {
	if *lockRoundsFlag == 0 {
		t.Skip("runs only with -lock-rounds; server/internal/locktest has a shorter version without processes")
	}
	seed := startSeed(t)
	count := *serversFlag + 1
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, Spares: count, Faults: true}) // the spares are the contenders' hosts
	r := &lockRun{ensemble: e, rng: rand.New(rand.NewPCG(seed, 0))}
	r.StartAll()
	recorder, err := locktest.NewRecorder(t.Context(), r.session())
	if err != nil {
		t.Fatal(err)
	}
	ctx, abort := context.WithCancelCause(t.Context())
	defer abort(nil)
	for i := range count {
		// Sessions expire two ticks before an isolated member stops answering pings.
		config := contenderConfig{ID: i, Seed: seed, Servers: r.ConnectString(), Timeout: 3 * *tickFlag}
		if i < *serversFlag {
			config.Servers = r.Members[i].Address()
		}
		c, err := startContender(r.Members[*serversFlag+i], config, recorder, abort)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.stop() })
		r.contenders = append(r.contenders, c)
	}

	for round := 1; round <= *lockRoundsFlag && err == nil; round++ {
		start := time.Now()
		err = recorder.Inject(ctx, r.rng, count, r.faults())
		say("lock safety: round %d of %d took %v", round, *lockRoundsFlag, time.Since(start).Round(time.Second))
	}
	for _, c := range r.contenders {
		err = errors.Join(err, c.stop())
	}
	history, readErr := recorder.History(servertest.Context(t), r.session())
	t.Log(history.Summary())
	if err := errors.Join(err, readErr, history.Check(), history.CheckCoverage()); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
}

func (r *lockRun) session() *client.Client {
	r.t.Helper()
	session, err := r.connect(servertest.Context(r.t), client.Options{Timeout: servertest.Timeout})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(session.Abandon)
	return session
}

func (r *lockRun) faults() []locktest.Fault {
	anyContender := func() (int, error) { return r.rng.IntN(len(r.contenders)), nil }
	onLeader := func() (int, error) { return r.settledLeader().ID - 1, nil }
	onFollower := func() (int, error) {
		leader, err := onLeader()
		return (leader + 1 + r.rng.IntN(*serversFlag-1)) % *serversFlag, err
	}
	signal := func(s syscall.Signal) func(int) error {
		return func(victim int) error { return r.contenders[victim].cmd.Process.Signal(s) }
	}
	pauseMember := infallible(func(victim int) { r.Members[victim].Pause() })
	killLeader := infallible(func(int) { r.settledLeader().Kill() })
	mend := infallible(func(int) { r.mend() })
	faults := []locktest.Fault{
		{Name: "pause a contender", Victim: anyContender, Start: signal(syscall.SIGSTOP), End: signal(syscall.SIGCONT)},
		{Name: "pause a follower", Victim: onFollower, Start: pauseMember, End: mend},
		{Name: "pause the leader", Victim: onLeader, Start: pauseMember, End: mend},
		{Name: "kill the leader", Victim: anyContender, Start: killLeader, End: mend, Survivable: true},
	}
	if r.SeparateHosts() != nil {
		return faults
	}
	isolateMember := infallible(func(victim int) { r.Isolate(r.Members[victim]) })
	return append(faults,
		locktest.Fault{Name: "isolate a follower", Victim: onFollower, Start: isolateMember, End: mend},
		locktest.Fault{Name: "isolate the leader", Victim: onLeader, Start: isolateMember, End: mend},
		locktest.Fault{Name: "partition a contender", Victim: anyContender, Start: r.partition(true, true), End: mend},
		locktest.Fault{Name: "drop packets to a contender", Victim: anyContender, Start: r.partition(true, false), End: mend},
		locktest.Fault{Name: "drop packets from a contender", Victim: anyContender, Start: r.partition(false, true), End: mend},
	)
}

// partition returns a function that drops the packets between a contender and all members, in the given directions.
func (r *lockRun) partition(inbound, outbound bool) func(victim int) error {
	return infallible(func(victim int) { r.cutOff(r.contenders[victim].host, inbound, outbound, false) })
}

// infallible adapts a function that fails the test itself to locktest.Fault.
func infallible(f func(victim int)) func(int) error {
	return func(victim int) error {
		f(victim)
		return nil
	}
}
