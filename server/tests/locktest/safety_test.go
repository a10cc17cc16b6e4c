package locktest_test

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/tests/locktest"
)

var (
	seedFlag   = flag.Uint64("seed", 1, "the seed that selects the order of the faults, their victims and the locks")
	roundsFlag = flag.Int("rounds", 1, "how often each fault is injected")
)

const (
	members    = 3
	contenders = members + 1 // contender i uses only member i, and the last one uses all members
	// sessionTimeout is shorter than the two seconds for which an isolated member continues to answer pings.
	sessionTimeout = 800 * time.Millisecond
)

func TestRecipesAreSafeUnderFaults(t *testing.T) {
	t.Parallel()
	ensemble := clienttest.Start(t, members)
	ensemble.Leader() // skips the test on external servers
	start := time.Now()
	now := func() time.Duration { return time.Since(start) + 1 }
	run, err := locktest.NewRun(t.Context(), locktest.Config{
		Seed: *seedFlag, Contenders: contenders, Now: now, Logf: t.Logf,
		Options: client.Options{Servers: ensemble.Servers(), Timeout: sessionTimeout},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer run.Close()

	ctx, stop := context.WithCancelCause(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop(nil)
	clients := make([]*clienttest.Client, contenders)
	for i := range clients {
		options := client.Options{Timeout: sessionTimeout}
		if i < members {
			options.Servers = ensemble.Servers()[i : i+1]
		}
		clients[i] = ensemble.Dial(t, options)
		contender := locktest.Contender{ID: i, Seed: *seedFlag, Options: clients[i].Options(), Now: now, Report: run.Report}
		running.Go(func() { stop(locktest.Contend(ctx, contender)) })
	}

	rng := rand.New(rand.NewPCG(*seedFlag, 0))
	for round := 0; round < max(*roundsFlag, 1) && err == nil; round++ {
		err = run.Inject(ctx, faults(ensemble, clients, rng))
	}
	stop(nil)
	running.Wait()

	history, readErr := run.History(t.Context())
	t.Logf("seed %d: %s", *seedFlag, history.Summary())
	if err := errors.Join(err, readErr, history.Check(), history.CheckCoverage()); err != nil {
		t.Fatal(err)
	}
}

func faults(ensemble *clienttest.Ensemble, clients []*clienttest.Client, rng *rand.Rand) []locktest.Fault {
	anyContender := func() (int, error) { return rng.IntN(contenders), nil }
	onLeader := func() (int, error) { return ensemble.Leader(), nil }
	onFollower := func() (int, error) { return (ensemble.Leader() + 1 + rng.IntN(members-1)) % members, nil }
	member := func(f func(int)) func(int) error {
		return func(victim int) error { f(victim); return nil }
	}
	network := func(f func(*clienttest.Client)) func(int) error {
		return func(victim int) error { f(clients[victim]); return nil }
	}
	heal := network((*clienttest.Client).Heal)
	var stopped int
	return []locktest.Fault{
		{Name: "partition", Victim: anyContender, Start: network((*clienttest.Client).Partition), End: heal},
		{Name: "inbound partition", Victim: anyContender, Start: network((*clienttest.Client).PartitionInbound), End: heal},
		{Name: "outbound partition", Victim: anyContender, Start: network((*clienttest.Client).PartitionOutbound), End: heal},
		{Name: "isolated follower", Victim: onFollower, Start: member(ensemble.Isolate), End: member(ensemble.Rejoin)},
		{Name: "isolated leader", Victim: onLeader, Start: member(ensemble.Isolate), End: member(ensemble.Rejoin)},
		{
			Name: "stopped leader", Victim: anyContender, Survivable: true,
			Start: member(func(int) { stopped = ensemble.Leader(); ensemble.Stop(stopped) }),
			End:   member(func(int) { ensemble.Restart(stopped) }),
		},
	}
}
