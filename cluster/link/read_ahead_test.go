package link

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/messages"
)

// When the link actor falls behind, incoming data waits in the connection, not in the mailbox.
func TestLinkReadsNoFurtherThanItsActor(t *testing.T) {
	want := []any{&messages.Hello{Protocol: messages.LinkProtocol, Purpose: messages.ForLearning, From: 1, To: 2}}
	for i := range 400 {
		want = append(want, &messages.SnapChunk{Records: make([]byte, 10_000+i)})
	}
	sent := clustertest.Frames(t, want...)
	everHeld := false
	for seed := range uint64(8) {
		steps, clock := actortest.NewSteps(), actortest.NewClock()
		if seed != 0 {
			steps = actortest.NewSeeded(seed)
		}
		var link *linkActor
		rt := engine.NewRuntime(engine.World{
			Clock: clock, Random: rand.NewChaCha8([32]byte{}), Dispatchers: steps, Log: zerolog.Nop(),
			Fatal: func(err error) { t.Errorf("fatal: %v", err) },
			Wrap: func(_ string, inner actor.Actor) actor.Actor {
				if l, ok := inner.(*linkActor); ok {
					link = l
				}
				return inner
			},
		})
		network := clustertest.NewNetwork(steps, clock, seed)
		network.Buffer = 100 << 20
		acceptor, err := network.Host("s1").Listen("s1:1")
		if err != nil {
			t.Fatal(err)
		}
		acceptor.Start(func(other engine.Transport) {
			other.Start(func([]byte, error) {})
			if n, err := other.TryWrite(sent); n != len(sent) || err != nil {
				t.Errorf("%d bytes of %d were written: %v", n, len(sent), err)
			}
		}, func(err error) { t.Error(err) })
		var got []any
		owner := rt.System.Root.Spawn(rt.SharedProps("owner", func() actor.Actor {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if m, ok := ctx.Message().(*messages.SnapChunk); ok {
					got = append(got, m)
				}
			})
		}))
		rt.System.Root.Spawn(New(rt, 1, Dial{
			Network: network.Host("s2"), Address: "s1:1", Timeout: time.Second, Owner: owner, Options: LearningOptions(),
			Hello: messages.Hello{Purpose: messages.ForLearning, From: 2, To: 1},
		}))
		for steps.Step() {
			if link == nil {
				continue
			}
			everHeld = everHeld || link.held.Load()
			if n := link.ahead.Load(); n > linkReadAhead+64<<10 {
				t.Fatalf("seed %d: %d bytes wait in the mailbox", seed, n)
			}
		}
		if !reflect.DeepEqual(got, want[1:]) {
			t.Fatalf("seed %d: %d messages of %d, or others", seed, len(got), len(want)-1)
		}
	}
	if !everHeld {
		t.Fatal("reading was never held up, so this tests nothing")
	}
}
