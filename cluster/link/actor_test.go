package link_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

const linkSeeds = 30

var learning = messages.Hello{Purpose: messages.ForLearning, To: 1}

// linked is two servers, of which 2 has dialled 1 and both ends know of it.
func linked(w *linktest.World, o link.Options) (a, b *linktest.Server, toA, toB *actor.PID) {
	w.T.Helper()
	ro := link.DefaultListenerOptions()
	ro.Links[messages.ForLearning] = o
	a, b = w.Start(1, 11, ro, linktest.Adopt), w.Start(2, 22, ro, linktest.Adopt)
	b.Dial(b.Host, learning, a.Address, o)
	w.Steps.Settle()
	fromA, fromB := a.Take(), b.Take()
	if len(fromA) != 2 || len(fromB) != 1 {
		w.T.Fatalf("1 got %v, 2 got %v; log:\n%s", fromA, fromB, &w.Logs)
	}
	offer, upA, upB := fromA[0].(link.Accepted), fromA[1].(link.Up), fromB[0].(link.Up)
	wantA := messages.Hello{Protocol: 1, Purpose: messages.ForLearning, From: 2, To: 1, Incarnation: 22}
	wantB := messages.Hello{Protocol: 1, Purpose: messages.ForLearning, From: 1, To: 2, Incarnation: 11}
	if offer.Peer != wantA || upA.Peer != wantA || upB.Peer != wantB || offer.Link != upA.Link {
		w.T.Fatalf("%+v, %+v, %+v", offer, upA, upB)
	}
	return a, b, upB.Link, upA.Link
}

func acks(from, to int) (list []any) {
	for i := from; i < to; i++ {
		list = append(list, &messages.Ack{Server: 9, Zxid: messages.Zxid(i)})
	}
	return list
}

func TestLinkCarriesBothWaysInOrder(t *testing.T) {
	for seed := range uint64(linkSeeds) {
		w := linktest.NewWorld(t, seed)
		w.Net.Buffer = 500 // most writes have to wait
		a, b, toA, toB := linked(w, link.LearningOptions())
		for i, m := range acks(0, 300) {
			b.Tell(toA, m)
			a.Tell(toB, m)
			if i%3 == 0 {
				w.Steps.Step()
			}
		}
		a.Tell(toB, link.Packed{Frames: clustertest.Frames(t, messages.Commit{Zxid: 4}, messages.Commit{Zxid: 5})})
		w.Steps.Settle()
		if got := a.Take(); !reflect.DeepEqual(got, acks(0, 300)) {
			t.Fatalf("seed %d: 1 got %v", seed, got)
		}
		if got := b.Take(); !reflect.DeepEqual(got, append(acks(0, 300), &messages.Commit{Zxid: 4}, &messages.Commit{Zxid: 5})) {
			t.Fatalf("seed %d: 2 got %v", seed, got)
		}
		b.Tell(toA, messages.Ack{Zxid: 1000}) // values are as good as pointers
		b.Tell(toA, link.Close{Reason: "enough"})
		w.Steps.Settle()
		b.Down(t, "enough")
		if got := a.Down(t, "server 2 closed the connection"); len(got) > 1 {
			t.Fatalf("seed %d: %v", seed, got)
		}
		if n := len(w.Net.Conns()); n != 0 {
			t.Fatalf("seed %d: %d connections are left", seed, n)
		}
	}
}

func TestLinkThatBreaksWithinAMessage(t *testing.T) {
	frame := len(clustertest.Frames(t, acks(0, 1)...))
	for seed := range uint64(linkSeeds) {
		w := linktest.NewWorld(t, seed)
		a, b, toA, _ := linked(w, link.LearningOptions())
		w.Net.Conns()[0].CutAfter("s2", 20*frame+frame/2)
		for _, m := range acks(0, 100) {
			b.Tell(toA, m)
		}
		w.Steps.Settle()
		got := a.Down(t, "failed: connection reset by peer, ")
		if !reflect.DeepEqual(got, acks(0, 20)) {
			t.Fatalf("seed %d: %v", seed, got)
		}
		b.Down(t, "connection reset by peer")
	}
}

func TestLinkWithASilentPeer(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b, _, _ := linked(w, link.ElectionOptions())
	w.Run(time.Minute)
	if got := append(a.Take(), b.Take()...); len(got) > 0 {
		t.Fatalf("an idle link says %v", got)
	}
	w.Net.Stall("s1", "s2") // 2 hears nothing any more, but is heard
	w.Run(2500 * time.Millisecond)
	b.Down(t, "server 1 has been silent for 2")
	a.Down(t, "server 2 closed the connection")
}

func TestLinkWhoseOtherSideDoesNotRead(t *testing.T) {
	for seed := range uint64(linkSeeds) {
		w := linktest.NewWorld(t, seed)
		o := link.LearningOptions()
		o.OutputLimit = 300_000
		a, b := w.Start(1, 11, link.DefaultListenerOptions(), nil), w.Start(2, 22, link.DefaultListenerOptions(), nil)
		b.Dial(b.Host, learning, a.Address, o)
		w.Steps.Settle()
		offer := a.Take()[0].(link.Accepted)
		if got := b.Take(); len(got) > 0 {
			t.Fatalf("seed %d: the link is up before anybody has taken it: %v", seed, got)
		}
		a.Tell(offer.Link, link.Adopt{Owner: a.Pid})
		w.Steps.Settle()
		toA := b.Take()[0].(link.Up).Link
		w.Net.Stall("s2", "s1")
		for range 100 {
			b.Tell(toA, messages.SnapChunk{Records: make([]byte, 10_000)})
		}
		w.Steps.Settle()
		b.Down(t, "server 1 is reading too slowly")
	}
}

// A link that breaks between the offer and its adoption is told to the owner, who hears of that and of nothing else.
func TestLinkThatBreaksBeforeItIsAdopted(t *testing.T) {
	for seed := range uint64(linkSeeds) {
		w := linktest.NewWorld(t, seed)
		a, b := w.Start(1, 11, link.DefaultListenerOptions(), nil), w.Start(2, 22, link.DefaultListenerOptions(), nil)
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		offer := a.Take()[0].(link.Accepted)
		w.Net.Conns()[0].Cut()
		w.Run(time.Second)
		a.Tell(offer.Link, link.Adopt{Owner: a.Pid})
		w.Steps.Settle()
		if before := a.Down(t, "connection reset by peer"); len(before) > 0 {
			t.Fatalf("seed %d: %v", seed, before)
		}
	}
}

func TestLinkIsRefusedWithAReason(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt), w.Start(2, 22, link.DefaultListenerOptions(), nil)
	w.Steps.Settle()
	a.Tell(a.Listener, link.SetTarget{Purpose: messages.ForLearning})
	a.Tell(a.Listener, link.SetTarget{Purpose: messages.ForElection})
	for _, c := range []struct {
		hello   messages.Hello
		address string
		reason  string
	}{
		{messages.Hello{Purpose: messages.ForLearning, To: 1}, a.Address, "the other side refused the link: server 1 is not the leader"},
		{messages.Hello{Purpose: messages.ForElection, To: 1}, a.Address,
			"the other side refused the link: server 1 is not currently taking part in elections"},
		{messages.Hello{Purpose: messages.ForLearning, To: 3}, a.Address,
			"server 2 tried to reach server 3, but this address belongs to server 1"},
		{messages.Hello{Purpose: messages.ForLearning, To: 2}, b.Address, "both sides have server id 2"},
		{messages.Hello{Purpose: messages.ForLearning, To: 1}, "s1:77", "connect to s1:77: connection refused"},
		{messages.Hello{Purpose: messages.ForLearning, To: 1}, "s9:77", "connect to s9:77: no such host"},
	} {
		b.Dial(b.Host, c.hello, c.address, link.LearningOptions())
		w.Steps.Settle()
		b.Down(t, c.reason)
	}
	if got := a.Take(); len(got) > 0 {
		t.Fatal(got)
	}
	if !strings.Contains(w.Logs.String(), `link down: server 2 tried to reach server 3`) {
		t.Fatalf("the log doesn't tell why:\n%s", &w.Logs)
	}
}

// An unknown peer sends bytes, and hears why it is rejected.
func TestLinkAnswersUnknownPeers(t *testing.T) {
	older := messages.Hello{Protocol: 0, Purpose: messages.ForElection, From: 2, To: 1}
	newer := older
	newer.Protocol = 2
	for name, c := range map[string]struct {
		says   []byte
		reason string
	}{
		"older":   {clustertest.Frames(t, older), "server 2 uses version 0 of the server-to-server protocol and server 1 uses version 1"},
		"newer":   {clustertest.Frames(t, newer), "server 2 uses version 2 of the server-to-server protocol and server 1 uses version 1"},
		"garbage": {[]byte("GET / HTTP/1.1\r\n\r\n"), "not a Hello from a compatible Troupe server"},
	} {
		w := linktest.NewWorld(t, 1)
		a := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt)
		w.Steps.Settle()
		heard, ended := []byte(nil), false
		w.Net.Host("x").Dial(a.Address, time.Second, func(tr engine.Transport, err error) {
			if err != nil {
				t.Fatal(err)
			}
			tr.Start(func(chunk []byte, err error) { heard, ended = append(heard, chunk...), ended || len(chunk) == 0 })
			if n, err := tr.TryWrite(c.says); n != len(c.says) || err != nil {
				t.Fatal(n, err)
			}
		})
		w.Steps.Settle()
		msg, rest, err := pack.Decode(heard)
		refused, ok := msg.(*messages.HelloRefused)
		if err != nil || len(rest) > 0 || !ok || !strings.Contains(refused.Reason, c.reason) || !ended {
			t.Errorf("%s: heard %v, %v; ended %t", name, msg, err, ended)
		}
		if got := a.Take(); len(got) > 0 {
			t.Errorf("%s: %v", name, got)
		}
		if !strings.Contains(w.Logs.String(), `"warn"`) {
			t.Errorf("%s: the log says nothing:\n%s", name, &w.Logs)
		}
	}
}

func TestLinkThatNobodyAdopts(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b := w.Start(1, 11, link.DefaultListenerOptions(), nil), w.Start(2, 22, link.DefaultListenerOptions(), nil)
	b.Dial(b.Host, learning, a.Address, link.LearningOptions())
	w.Run(11 * time.Second)
	b.Down(t, "the other side refused the link: the link was not adopted within 1.5s")
	if !strings.Contains(w.Logs.String(), "the link was not adopted within 1.5s") {
		t.Fatal(&w.Logs)
	}
	// One that is turned away is gone at once, and so is one whose owner ends.
	for words, leave := range map[string]func(ctx actor.Context, link *actor.PID){
		"refused the link: no": func(ctx actor.Context, conn *actor.PID) { ctx.Send(conn, link.Close{Reason: "no"}) },
		"closed the connection": func(ctx actor.Context, conn *actor.PID) {
			owner := ctx.Spawn(a.Rt.SharedProps("owner", func() actor.Actor { return &linktest.Probe{} }))
			ctx.Send(conn, link.Adopt{Owner: owner})
			ctx.Stop(owner)
		},
	} {
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		got := a.Take()
		a.Tell(a.Pid, func(ctx actor.Context) { leave(ctx, got[len(got)-1].(link.Accepted).Link) })
		w.Steps.Settle()
		b.Down(t, words)
	}
}

// badNetwork gives connections whose writing panics when there is a certain number of bytes.
type badNetwork struct {
	link.Network
	panics bool
}

type badTransport struct {
	engine.Transport
	network *badNetwork
}

func (n *badNetwork) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	n.Network.Dial(address, timeout, func(t engine.Transport, err error) {
		if err == nil {
			t = badTransport{t, n}
		}
		done(t, err)
	})
}

func (t badTransport) TryWrite(b []byte) (int, error) {
	if t.network.panics {
		panic("injected")
	}
	return t.Transport.TryWrite(b)
}

// The parent of the link has a child that it stops when it fails, or knows of no supervision, and the library would restart
// the link: it gets no second life.
func TestLinkPanicCostsTheConnection(t *testing.T) {
	for seed := range uint64(linkSeeds) {
		for _, supervised := range []bool{true, false} {
			w := linktest.NewWorld(t, seed)
			a, b := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt), w.Start(2, 22, link.DefaultListenerOptions(), nil)
			bad := &badNetwork{Network: b.Host}
			if supervised {
				b.Dial(bad, learning, a.Address, link.LearningOptions())
			} else {
				hello := learning
				hello.From = 2
				b.Rt.System.Root.Spawn(link.New(b.Rt, 1, link.Dial{
					Network: bad, Address: a.Address, Timeout: time.Second, Hello: hello, Owner: b.Pid, Options: link.LearningOptions(),
				}))
			}
			w.Steps.Settle()
			toA := b.Take()[0].(link.Up).Link
			bad.panics = true
			b.Tell(toA, messages.Ack{})
			b.Tell(toA, messages.Ack{})
			w.Steps.Settle()
			b.Down(t, "the link actor failed")
			a.Down(t, "server 2 closed the connection")
			if n := len(w.Net.Conns()); n > 0 || b.Rt.Panics() != 1 {
				t.Fatalf("seed %d: %d connections are left after %d panics", seed, n, b.Rt.Panics())
			}
		}
	}
}

func TestOwnerPanicEndsItsLink(t *testing.T) {
	for seed := range uint64(linkSeeds) {
		w := linktest.NewWorld(t, seed)
		a := w.Start(1, 11, link.DefaultListenerOptions(), nil)
		b := w.Start(2, 22, link.DefaultListenerOptions(), linktest.Adopt)
		// The owner is a child of the target, which stops it when it panics.
		a.On = func(ctx actor.Context, msg any) {
			m, ok := msg.(link.Accepted)
			if !ok {
				return
			}
			owner := ctx.Spawn(a.Rt.SharedProps("owner", func() actor.Actor {
				return actor.ReceiveFunc(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*messages.Ack); ok {
						panic("injected")
					}
				})
			}))
			ctx.Send(m.Link, link.Adopt{Owner: owner})
		}
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		toA := b.Take()[0].(link.Up).Link
		b.Tell(toA, messages.Ack{})
		w.Steps.Settle()
		b.Down(t, "server 1 closed the connection")
		if n := len(w.Net.Conns()); n > 0 {
			t.Fatalf("seed %d: %d connections are left", seed, n)
		}
	}
}
