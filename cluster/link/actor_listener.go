package link

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// ListenerOptions are the limits on links that other servers dial.
type ListenerOptions struct {
	// Links are the options of the links of each purpose; a purpose that is missing here is refused. Of a link whose
	// purpose isn't known yet, those for elections count.
	Links map[messages.Purpose]Options
	// HalfOpen is how many connections may be there that haven't said Hello. One more, and the oldest of them is closed:
	// servers say it at once, so whoever floods the port keeps out himself.
	HalfOpen int
}

// DefaultListenerOptions take links for all purposes.
func DefaultListenerOptions() ListenerOptions {
	return ListenerOptions{
		Links: map[messages.Purpose]Options{
			messages.ForElection: ElectionOptions(),
			messages.ForLearning: LearningOptions(),
			messages.ForCalls:    CallOptions(),
		},
		HalfOpen: 64,
	}
}

type (
	// SetTarget tells a peer listener whom to offer the links of a purpose from now on: Target gets Accepted. Without a
	// Target, and when it has ended, they are rejected.
	SetTarget struct {
		Purpose messages.Purpose
		Target  *actor.PID
	}
	linkConnected struct{ transport engine.Transport }
	acceptFailed  struct{ err error }
)

// listenerActor accepts connections of other servers and is the parent of their links.
type listenerActor struct {
	engine.PrivateChildren
	rt       *engine.Runtime
	log      zerolog.Logger
	acceptor engine.Acceptor
	self     Identity
	opts     ListenerOptions
	kept     *listenerState
	greeting []*actor.PID // links whose Hello is awaited, oldest first
}

// listenerState outlives a restart of the actor: the socket goes on listening, and whoever takes links is still there.
type listenerState struct {
	targets  map[messages.Purpose]SetTarget
	accepted bool // the acceptor has been started
	came     engine.Accepted
	serial   uint64 // of links; no name is used twice
}

// NewListener makes the props of the listener for other servers on an acceptor, which it closes when it stops. Its class is Resumable:
// a restart would cost the links that it has accepted, and on a leader with these its leadership.
func NewListener(rt *engine.Runtime, acceptor engine.Acceptor, self Identity, targets []SetTarget, o ListenerOptions) *actor.Props {
	kept := &listenerState{targets: map[messages.Purpose]SetTarget{}}
	for _, t := range targets {
		kept.targets[t.Purpose] = t
	}
	return rt.SharedProps("peerlistener", func() actor.Actor {
		return &listenerActor{
			PrivateChildren: engine.PrivateChildren{Runtime: rt}, rt: rt,
			log:      rt.Log.With().Str("component", "peerlistener").Str("address", acceptor.Addr()).Logger(),
			acceptor: acceptor, self: self, opts: o, kept: kept,
		}
	})
}

// Receive implements actor.Actor.
func (a *listenerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case SetTarget:
		a.kept.targets[m.Purpose] = m
		a.watch(ctx, m)
	case linkConnected:
		if a.kept.came.Take(m.transport) {
			a.connected(ctx, m.transport)
		}
	case acceptFailed:
		engine.Limited(a.rt).On(&a.log, zerolog.ErrorLevel, "accept").Err(m.err).Msg("failed to accept a connection from another server")
	case linkGreeted:
		a.greeted(ctx, m)
	case *actor.Terminated:
		a.gone(m.Who)
	case *actor.Stopping:
		a.acceptor.Close()
		a.kept.came.Close()
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *listenerActor) start(ctx actor.Context) {
	for _, p := range []messages.Purpose{messages.ForElection, messages.ForLearning, messages.ForCalls} {
		a.watch(ctx, a.kept.targets[p])
	}
	if a.kept.accepted {
		return
	}
	a.kept.accepted = true
	self, root, kept := ctx.Self(), a.rt.System.Root, a.kept
	a.acceptor.Start(
		func(t engine.Transport) {
			if kept.came.Put(t) {
				root.Send(self, linkConnected{t})
			}
		},
		func(err error) { root.Send(self, acceptFailed{err}) })
}

func (a *listenerActor) watch(ctx actor.Context, t SetTarget) {
	if t.Target != nil {
		ctx.Watch(t.Target)
	}
}

func (a *listenerActor) connected(ctx actor.Context, t engine.Transport) {
	if len(a.greeting) >= a.opts.HalfOpen {
		ctx.Send(a.greeting[0], Close{Reason: fmt.Sprintf("too many connections are waiting to send a Hello (limit %d)", a.opts.HalfOpen)})
		a.greeting = a.greeting[1:]
	}
	a.kept.serial++
	props := newAccepted(a.rt, a.kept.serial, t, a.self, ctx.Self(), a.opts.Links[messages.ForElection])
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("link-%d", a.kept.serial))
	if err != nil {
		a.log.Error().Err(err).Msg("failed to start the link actor")
		t.Close()
		return
	}
	a.greeting = append(a.greeting, pid)
}

// greeted decides about a link whose Hello is right: whether there is somebody for it.
func (a *listenerActor) greeted(ctx actor.Context, m linkGreeted) {
	a.forget(m.link)
	target, opts := a.kept.targets[m.peer.Purpose], a.opts.Links[m.peer.Purpose]
	if target.Target == nil || opts == (Options{}) {
		ctx.Send(m.link, linkVerdict{rejected: a.rejection(m.peer.Purpose)})
		return
	}
	ctx.Send(m.link, linkVerdict{opts: opts})
	ctx.Send(target.Target, Accepted{Link: m.link, Peer: m.peer, Remote: m.remote, Credentials: m.credentials, LacksToken: m.lacksToken})
}

// rejection is what a server is told that nobody waits for.
func (a *listenerActor) rejection(p messages.Purpose) string {
	switch p {
	case messages.ForLearning:
		return fmt.Sprintf("server %d is not the leader", a.self.ID)
	case messages.ForCalls:
		return fmt.Sprintf("server %d does not accept calls on this port", a.self.ID)
	}
	return fmt.Sprintf("server %d is not currently taking part in elections", a.self.ID)
}

// gone forgets a link, or a target.
func (a *listenerActor) gone(who *actor.PID) {
	a.forget(who)
	for p, t := range a.kept.targets {
		if t.Target != nil && t.Target.Equal(who) {
			t.Target = nil
			a.kept.targets[p] = t
		}
	}
}

// forget takes a link from those whose Hello is awaited.
func (a *listenerActor) forget(link *actor.PID) {
	for i, pid := range a.greeting {
		if pid.Equal(link) {
			a.greeting = append(a.greeting[:i:i], a.greeting[i+1:]...)
			return
		}
	}
}

// CloseFailed closes the connection that a peer listener was busy with when it failed on a message, so that the server that has
// dialled tries again at once.
func CloseFailed(root *actor.RootContext, message any) {
	switch m := message.(type) {
	case linkConnected:
		m.transport.Close()
	case linkGreeted:
		root.Send(m.link, Close{Reason: "the peer listener failed while handling this link"})
	}
}
