package chaos

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/locktest"
)

var lockRoundsFlag = flag.Int("lock-rounds", 0, "how often TestLockSafety injects each fault; 0 skips the test")

// lockRun is an ensemble with contenders. Contender i uses only the member with the index i, and the last contender uses all members.
type lockRun struct {
	*ensemble
	run        *locktest.Run
	rng        *rand.Rand
	contenders []*contender
}

// TestLockSafety checks the Go client's locks, queue, discovery and watched values while contenders and servers are paused and cut off,
// servers are killed, and an operator deletes nodes and changes ACLs.
func TestLockSafety(t *testing.T) {
	if *lockRoundsFlag == 0 {
		t.Skip("runs only with -lock-rounds; server/tests/locktest has a version without processes")
	}
	seed := startSeed(t)
	count := *serversFlag + 1
	e := newEnsemble(t, servertest.Options{
		Voters: *serversFlag, Spares: count, Faults: true, // the spares are the contenders' hosts
		Keys: servertest.Keys("readonlymode.enabled=true"),
		// ZooKeeper reads this setting only as a property. The other options leave more CPU time for the short sessions.
		Program: target(t, "-Dreadonlymode.enabled=true", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
	})
	e.drawFollowerCommit(seed)
	e.StartAll()
	timeout := 3 * *tickFlag // sessions expire two ticks before an isolated member stops answering pings
	run, err := locktest.NewRun(t.Context(), locktest.Config{
		Seed: seed, Contenders: count, Now: machineClock, Logf: t.Logf,
		Options: client.Options{Servers: e.Addresses(), Timeout: timeout, Dial: e.Dial},
	})
	e.must(err)
	defer run.Close()
	r := &lockRun{ensemble: e, run: run, rng: rand.New(rand.NewPCG(seed, 0))}
	ctx, abort := context.WithCancelCause(t.Context())
	defer abort(nil)
	for i := range count {
		config := contenderConfig{ID: i, Seed: seed, Servers: r.Addresses(), Timeout: timeout}
		if i < *serversFlag {
			config.Servers = config.Servers[i : i+1]
		}
		c, err := startContender(r.Members[*serversFlag+i], config, run, abort)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.stop() })
		r.contenders = append(r.contenders, c)
	}

	for round := 1; round <= *lockRoundsFlag && err == nil; round++ {
		start := time.Now()
		err = run.Inject(ctx, r.faults(ctx), r.outage())
		say("lock safety: round %d of %d took %v", round, *lockRoundsFlag, time.Since(start).Round(time.Second))
	}
	for _, c := range r.contenders {
		err = errors.Join(err, c.stop())
	}
	history, readErr := run.History(t.Context())
	t.Log(history.Summary())
	if err := errors.Join(err, readErr, history.Check(), history.CheckCoverage()); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
}

// outage kills all members. It restarts a majority one by one and keeps them paused, so that the election follows quickly on the end of
// the outage, however long a server takes to start.
func (r *lockRun) outage() locktest.Outage {
	return locktest.Outage{
		Start: func() {
			for _, m := range r.Running() {
				m.Kill()
			}
		},
		Prepare: func() {
			for _, m := range r.Members[:*serversFlag/2+1] {
				m.Start()
				servertest.Await(r.t, m.String()+" responds", func() error {
					_, err := m.TryWord(testContext(r.t, time.Second), "ruok")
					return err
				})
				m.Pause()
			}
		},
		End: r.mend,
	}
}

func (r *lockRun) faults(ctx context.Context) []locktest.Fault {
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
	// Ensemble.Isolate would also cut the member off from the hosts of the contenders.
	isolateMember := infallible(func(victim int) { r.cutOff(r.Members[victim], true, true, false) })
	return append(faults,
		locktest.Fault{Name: "isolate a follower", Victim: onFollower, Start: isolateMember, End: mend},
		locktest.Fault{Name: "isolate the leader", Victim: onLeader, Start: isolateMember, End: mend},
		locktest.Fault{
			Name: "cut a follower off with its clients", Victim: onFollower, Start: infallible(r.cutOffWithClients), Survivable: true,
			End: func(victim int) error { return r.leaveReadOnly(ctx, victim) },
		},
		locktest.Fault{Name: "partition a contender", Victim: anyContender, Start: r.partition(true, true), End: mend},
		locktest.Fault{Name: "drop packets to a contender", Victim: anyContender, Start: r.partition(true, false), End: mend},
		locktest.Fault{Name: "drop packets from a contender", Victim: anyContender, Start: r.partition(false, true), End: mend},
	)
}

// cutOffWithClients separates a member, its contender and the last contender from the other members.
func (r *lockRun) cutOffWithClients(victim int) {
	for _, other := range r.Running(r.Members[victim]) {
		r.Partition(other, r.Members[victim])
		r.Partition(other, r.contenders[*serversFlag].host)
	}
}

// leaveReadOnly ends cutOffWithClients after the member has become read-only. The last contender must return to the majority first.
func (r *lockRun) leaveReadOnly(ctx context.Context, victim int) error {
	defer r.mend()
	member := r.Members[victim]
	if !strict() { // a read-only ZooKeeper opens only local sessions, which the rest of the run must not use
		member.Kill()
		member.Set("localSessionsEnabled=true")
		member.Start()
		defer member.Set("localSessionsEnabled=")
		defer member.Kill()
	}
	for _, contender := range []int{victim, *serversFlag} {
		if err := r.run.AwaitReadOnly(ctx, contender); err != nil {
			return err
		}
	}
	member.Pause() // keeps it from rejoining while the network is healed
	r.Heal()
	r.cutOff(member, true, true, false)
	member.Resume()
	return r.run.AwaitMajority(ctx, *serversFlag)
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
