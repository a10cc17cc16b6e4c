package linktest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/clustertest"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// Probe is an actor that owns links or is offered accepted links. It records the messages that it receives.
type Probe struct {
	engine.PrivateChildren
	On func(actor.Context, any) // if not nil, is called with each recorded message

	mu   sync.Mutex
	got  []any
	news chan struct{}
}

// NewProbe spawns a Probe with the given name.
func NewProbe(rt *engine.Runtime, name string, on func(actor.Context, any)) (*Probe, *actor.PID) {
	p := &Probe{PrivateChildren: engine.PrivateChildren{Runtime: rt}, On: on, news: make(chan struct{}, 1)}
	pid, err := rt.System.Root.SpawnNamed(rt.SharedProps("probe", func() actor.Actor { return p }), name)
	if err != nil {
		panic(err)
	}
	return p, pid
}

// Receive implements actor.Actor.
func (p *Probe) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case actor.SystemMessage, actor.AutoReceiveMessage, engine.Drained:
	case func(actor.Context):
		m(ctx)
	default:
		p.mu.Lock()
		p.got = append(p.got, m)
		p.mu.Unlock()
		select {
		case p.news <- struct{}{}:
		default:
		}
		if p.On != nil {
			p.On(ctx, m)
		}
	}
}

// Take returns the messages that have arrived since the last call.
func (p *Probe) Take() []any {
	p.mu.Lock()
	defer p.mu.Unlock()
	got := p.got
	p.got = nil
	return got
}

// Await waits until the enough function accepts the received messages, and returns them. It is for tests that run in real time.
func (p *Probe) Await(t testing.TB, what string, enough func(got []any) bool) []any {
	t.Helper()
	deadline := time.After(20 * time.Second)
	for {
		p.mu.Lock()
		got := p.got
		p.mu.Unlock()
		if enough(got) {
			return p.Take()
		}
		select {
		case <-p.news:
		case <-deadline:
			t.Fatalf("timed out waiting for %s; received %d messages, most recently %v", what, len(got), got[max(0, len(got)-5):])
		}
	}
}

// LastIs reports whether the last received message has type T.
func LastIs[T any](got []any) bool {
	if len(got) == 0 {
		return false
	}
	_, ok := got[len(got)-1].(T)
	return ok
}

// World runs the links of several servers on one goroutine.
type World struct {
	T     testing.TB
	Steps *actortest.Steps
	Clock *actortest.Clock
	Net   *clustertest.Network
	Wrap  func(name string, inner actor.Actor) actor.Actor
	Logs  bytes.Buffer
}

// NewWorld creates a World without servers. If seed is not 0, the actors are scheduled in random order.
func NewWorld(t testing.TB, seed uint64) *World {
	w := &World{T: t, Steps: actortest.NewSteps(), Clock: actortest.NewClock()}
	if seed != 0 {
		w.Steps = actortest.NewSeeded(seed)
	}
	w.Net = clustertest.NewNetwork(w.Steps, w.Clock, seed)
	return w
}

// Runtime creates the runtime for the actors of one server.
func (w *World) Runtime() *engine.Runtime {
	return engine.NewRuntime(engine.World{
		Clock: w.Clock, Random: rand.NewChaCha8([32]byte{}), Dispatchers: w.Steps, Wrap: w.Wrap,
		Log:   zerolog.New(&w.Logs).Level(zerolog.DebugLevel),
		Fatal: func(err error) { w.T.Errorf("fatal: %v", err) },
	})
}

// Run advances the simulated clock by d and processes all resulting messages.
func (w *World) Run(d time.Duration) {
	w.Steps.Settle()
	w.Clock.Advance(d, func() { w.Steps.Settle() })
	w.Steps.Settle()
}

// Server is a simulated server with a peer listener, and a probe to which all accepted links are offered.
type Server struct {
	*Probe
	Pid      *actor.PID
	Rt       *engine.Runtime
	Host     *clustertest.Host
	Self     link.Identity
	Address  string
	Listener *actor.PID
}

// Start creates a server on its own host. The on function receives the probe's messages and may adopt links.
func (w *World) Start(id messages.ServerID, incarnation uint64, o link.ListenerOptions, on func(actor.Context, any)) *Server {
	h := &Server{Rt: w.Runtime(), Self: link.Identity{ID: id, Incarnation: incarnation}}
	h.Host = w.Net.Host(fmt.Sprintf("s%d", id))
	h.Address = h.Host.Name() + ":3888"
	acceptor, err := h.Host.Listen(h.Address)
	if err != nil {
		w.T.Fatal(err)
	}
	h.Probe, h.Pid = NewProbe(h.Rt, "probe", on)
	targets := []link.SetTarget{
		{Purpose: messages.ForElection, Target: h.Pid},
		{Purpose: messages.ForLearning, Target: h.Pid},
	}
	h.Listener, err = h.Rt.System.Root.SpawnNamed(link.NewListener(h.Rt, acceptor, h.Self, targets, o), "peerlistener")
	if err != nil {
		w.T.Fatal(err)
	}
	return h
}

// Tell sends a message to one of the server's actors.
func (h *Server) Tell(to *actor.PID, msg any) { h.Rt.System.Root.Send(to, msg) }

// Dial spawns an outgoing link as a child of the probe.
func (h *Server) Dial(network link.Network, hello messages.Hello, address string, o link.Options) {
	hello.From, hello.Incarnation = h.Self.ID, h.Self.Incarnation
	h.Tell(h.Pid, func(ctx actor.Context) {
		ctx.Spawn(link.New(h.Rt, 1, link.Dial{
			Network: network, Address: address, Timeout: 2 * time.Second, Hello: hello, Owner: ctx.Self(), Options: o,
		}))
	})
}

// Adopt is a message hook for Start that adopts every accepted link.
func Adopt(ctx actor.Context, msg any) {
	if m, ok := msg.(link.Accepted); ok {
		ctx.Send(m.Link, link.Adopt{Owner: ctx.Self()})
	}
}

// Down checks that the probe's last message is a link.Down whose reason contains the given text. It returns the earlier messages.
func (h *Server) Down(t testing.TB, reason string) (before []any) {
	t.Helper()
	got := h.Take()
	for i, m := range got {
		d, ok := m.(link.Down)
		switch {
		case ok && i < len(got)-1:
			t.Fatalf("server %d received %+v and then %v", h.Self.ID, d, got[i+1:])
		case ok && strings.Contains(d.Reason, reason):
			return got[:i]
		case ok:
			t.Fatalf("server %d: link down with reason %q, want %q", h.Self.ID, d.Reason, reason)
		}
	}
	t.Fatalf("server %d did not receive link.Down; got %v", h.Self.ID, got)
	return nil
}
