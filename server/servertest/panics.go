package servertest

import (
	"maps"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// PanicInjector makes a server's actors panic on request. Pass its method Wrap as server.Options.Wrap. The zero value is ready to use, and
// any goroutine may call its methods.
type PanicInjector struct {
	mu      sync.Mutex
	running map[*injectable]bool
	armed   string    // the kind of actor that is to panic next
	fate    chan Fate // receives the fate of that actor
}

// Fate is what supervision does with an actor that has panicked.
type Fate string

// The fates of an actor.
const (
	Stopped   Fate = "stopped"
	Restarted Fate = "restarted"
	Resumed   Fate = "resumed"
)

// poke is the message on which an idle actor panics.
type poke struct{}

// injectable runs in the place of an actor.
type injectable struct {
	actor.Actor
	injector *PanicInjector
	kind     string
	poke     func()
	fate     chan Fate // not nil between the panic and the next message
}

// Wrap returns the actor to run in the place of inner.
func (p *PanicInjector) Wrap(kind string, inner actor.Actor) actor.Actor {
	return &injectable{Actor: inner, injector: p, kind: kind}
}

// Kinds returns the kinds of the running actors, sorted.
func (p *PanicInjector) Kinds() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	kinds := map[string]bool{}
	for a := range p.running {
		kinds[a.kind] = true
	}
	return slices.Sorted(maps.Keys(kinds))
}

// Arm makes one actor of the given kind panic: a running one, or else the next one that starts. The channel receives its fate. An actor
// whose panic ends the process may have none.
func (p *PanicInjector) Arm(kind string) <-chan Fate {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.armed, p.fate = kind, make(chan Fate, 1)
	for a := range p.running {
		if a.kind == kind {
			a.poke()
		}
	}
	return p.fate
}

// Receive implements actor.Actor.
func (a *injectable) Receive(ctx actor.Context) {
	msg := ctx.Message()
	if a.fate != nil {
		a.report(msg)
	}
	switch msg.(type) {
	case poke:
		a.panicIfArmed()
		return
	case *actor.Started:
		self, root := ctx.Self(), ctx.ActorSystem().Root
		a.poke = func() { root.Send(self, poke{}) }
		a.setRunning(true)
		a.Actor.Receive(ctx)
		a.panicIfArmed()
		return
	case *actor.Stopping, *actor.Restarting:
		a.setRunning(false)
	}
	a.Actor.Receive(ctx)
}

// report derives the fate from the first message after the panic.
func (a *injectable) report(msg any) {
	switch msg.(type) {
	case *actor.Terminated: // the end of a child is delivered even while the actor is suspended
		return
	case *actor.Stopping:
		a.fate <- Stopped
	case *actor.Restarting:
		a.fate <- Restarted
	default:
		a.fate <- Resumed
	}
	a.fate = nil
}

func (a *injectable) setRunning(running bool) {
	p := a.injector
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running == nil {
		p.running = map[*injectable]bool{}
	}
	if p.running[a] = true; !running {
		delete(p.running, a)
	}
}

func (a *injectable) panicIfArmed() {
	p := a.injector
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.armed == a.kind {
		a.fate, p.armed = p.fate, ""
		panic("injected panic in " + a.kind)
	}
}
