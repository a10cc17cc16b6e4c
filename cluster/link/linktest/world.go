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

// Probe owns links or receives offers of links, and collects the messages sent to it.
type Probe struct {
	engine.PrivateChildren
	On func(actor.Context, any) // sees each message first

	mu   sync.Mutex
	got  []any
	news chan struct{}
}

// NewProbe spawns one under a name.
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

// Take gives what has come since the last call.
func (p *Probe) Take() []any {
	p.mu.Lock()
	defer p.mu.Unlock()
	got := p.got
	p.got = nil
	return got
}

// Await waits until enough has come, for tests with real time.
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

// LastIs reports whether the last received message has the given type.
func LastIs[T any](got []any) bool {
	if len(got) == 0 {
		return false
	}
	_, ok := got[len(got)-1].(T)
	return ok
}

// World is several servers' links on one goroutine.
type World struct {
	T     testing.TB
	Steps *actortest.Steps
	Clock *actortest.Clock
	Net   *clustertest.Network
	Wrap  func(name string, inner actor.Actor) actor.Actor
	Logs  bytes.Buffer
}

// NewWorld makes one without servers. With a seed other than 0 actors take turns at random.
func NewWorld(t testing.TB, seed uint64) *World {
	w := &World{T: t, Steps: actortest.NewSteps(), Clock: actortest.NewClock()}
	if seed != 0 {
		w.Steps = actortest.NewSeeded(seed)
	}
	w.Net = clustertest.NewNetwork(w.Steps, w.Clock, seed)
	return w
}

// Runtime makes what the actors of one server stand on.
func (w *World) Runtime() *engine.Runtime {
	return engine.NewRuntime(engine.World{
		Clock: w.Clock, Random: rand.NewChaCha8([32]byte{}), Dispatchers: w.Steps, Wrap: w.Wrap,
		Log:   zerolog.New(&w.Logs).Level(zerolog.DebugLevel),
		Fatal: func(err error) { w.T.Errorf("fatal: %v", err) },
	})
}

// Run lets time pass.
func (w *World) Run(d time.Duration) {
	w.Steps.Settle()
	w.Clock.Advance(d, func() { w.Steps.Settle() })
	w.Steps.Settle()
}

// Server is one server with a peer listener, and a probe that is the target of all links.
type Server struct {
	*Probe
	Pid      *actor.PID
	Rt       *engine.Runtime
	Host     *clustertest.Host
	Self     link.Identity
	Address  string
	Listener *actor.PID
}

// Start makes a server at its host. The hook may adopt.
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

// Tell sends to an actor of the server.
func (h *Server) Tell(to *actor.PID, msg any) { h.Rt.System.Root.Send(to, msg) }

// Dial spawns a link below the probe.
func (h *Server) Dial(network link.Network, hello messages.Hello, address string, o link.Options) {
	hello.From, hello.Incarnation = h.Self.ID, h.Self.Incarnation
	h.Tell(h.Pid, func(ctx actor.Context) {
		ctx.Spawn(link.New(h.Rt, 1, link.Dial{
			Network: network, Address: address, Timeout: 2 * time.Second, Hello: hello, Owner: ctx.Self(), Options: o,
		}))
	})
}

// Adopt is the hook of a server that takes every link.
func Adopt(ctx actor.Context, msg any) {
	if m, ok := msg.(link.Accepted); ok {
		ctx.Send(m.Link, link.Adopt{Owner: ctx.Self()})
	}
}

// Down checks that a probe has heard of the end of one link, as its last message, and gives what came before.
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
