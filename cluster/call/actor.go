package call

import (
	"cmp"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// Party handles one end of a call. Its methods are called sequentially and must not block.
type Party interface {
	// Begun is called first. From then on any goroutine may use the Voice.
	Begun(Voice)
	// Part delivers one part of the other side's data.
	Part(*messages.CallPart)
	// Credit allows this side to send the given number of additional parts.
	Credit(parts uint32)
	// Ended is called last, exactly once, when the link is down.
	Ended(reason string)
}

// Voice is a party's handle for sending. Anything sent after the call has ended is dropped.
type Voice struct {
	root *actor.RootContext
	pid  *actor.PID

	peer   messages.Hello
	remote string
}

// Peer returns the other side's Hello. On an incoming call, its Incarnation is the caller's Dial.Nonce if the caller has set one.
func (v Voice) Peer() messages.Hello { return v.peer }

// Remote returns the other side's address as host:port.
func (v Voice) Remote() string { return v.remote }

// Part sends a part. Its bytes must not be modified afterwards.
func (v Voice) Part(p *messages.CallPart) { v.root.Send(v.pid, outgoing{p}) }

// Credit allows the other side to send the given number of additional parts.
func (v Voice) Credit(parts uint32) { v.root.Send(v.pid, outgoing{&messages.CallCredit{Parts: parts}}) }

// End ends the call. Parts sent earlier may be lost unless the other side has responded to them.
func (v Voice) End(reason string) { v.root.Send(v.pid, link.Close{Reason: reason}) }

// Accept returns the Party that handles an incoming call from another member.
type Accept func(from messages.ServerID, c *messages.Call) Party

// Dial asks the actor created by NewActor to call a server. An ID of 0 accepts whichever server is at the address.
type Dial struct {
	To    link.Destination
	Call  *messages.Call
	Party Party
	// Nonce identifies this call to the called server, if it is not 0. It is sent in place of the Hello's incarnation, which earlier
	// releases ignore on call links. It must be below 1<<63, because package link uses the highest bit as a flag.
	Nonce uint64
}

// Options configure the actor created by NewActor.
type Options struct {
	Self    link.Identity
	Network link.Network
	Accept  Accept
}

// outgoing is a message to send to the other side.
type outgoing struct{ msg any }

// callsActor is the parent of all calls of a server, in both directions.
type callsActor struct {
	engine.PrivateChildren
	rt     *engine.Runtime
	o      Options
	log    zerolog.Logger
	serial *uint64
}

// NewActor returns the props of a server's call actor. Link listeners offer incoming call links to it.
func NewActor(rt *engine.Runtime, o Options) *actor.Props {
	serial := new(uint64)
	return rt.SharedProps("calls", func() actor.Actor {
		return &callsActor{
			PrivateChildren: engine.PrivateChildren{Runtime: rt}, rt: rt, o: o, serial: serial,
			log: rt.Log.With().Str("component", "calls").Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *callsActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case link.Accepted:
		if !a.spawn(ctx, &callActor{accepted: &m, accept: a.o.Accept}) {
			ctx.Send(m.Link, link.Close{Reason: "failed to start the call actor"})
		}
	case Dial:
		if !a.spawn(ctx, &callActor{dial: &m, o: a.o, party: m.Party}) {
			m.Party.Ended("failed to start the call actor")
		}
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *callsActor) spawn(ctx actor.Context, c *callActor) bool {
	*a.serial++
	c.PrivateChildren, c.rt, c.log, c.n = a.PrivateChildren, a.rt, a.log, *a.serial
	_, err := ctx.SpawnNamed(a.rt.SharedProps("call", func() actor.Actor { return c }), fmt.Sprintf("call-%d", c.n))
	if err != nil {
		a.log.Error().Err(err).Msg("failed to start the call actor")
	}
	return err == nil
}

// callActor is one end of a call, either the dialing or the accepting one.
type callActor struct {
	engine.PrivateChildren
	rt       *engine.Runtime
	log      zerolog.Logger
	n        uint64
	o        Options
	dial     *Dial
	accepted *link.Accepted
	accept   Accept
	party    Party // on the accepting side, nil until the first message of the call arrives
	link     *actor.PID
	ended    bool
}

// Receive implements actor.Actor.
func (a *callActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case link.Up:
		if a.dial != nil {
			ctx.Send(m.Link, a.dial.Call)
			a.party.Begun(Voice{a.rt.System.Root, ctx.Self(), m.Peer, a.dial.To.At(a.n)})
		}
	case *messages.Call:
		a.called(ctx, m)
	case *messages.CallPart:
		if a.party != nil {
			a.party.Part(m)
		}
	case *messages.CallCredit:
		if a.party != nil {
			a.party.Credit(m.Parts)
		}
	case outgoing:
		ctx.Send(a.link, m.msg)
	case link.Close:
		ctx.Send(a.link, m)
	case link.Down:
		a.end(m.Reason)
		ctx.Stop(ctx.Self())
	case *actor.Terminated: // the actor library delivers this before the link's last message
		ctx.Send(ctx.Self(), link.Down{Link: m.Who, Reason: "the link closed before it could be adopted"})
	case *actor.Stopping:
		a.end("the server is stopping, or the call actor failed")
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *callActor) start(ctx actor.Context) {
	if a.accepted != nil {
		a.link = a.accepted.Link
		ctx.Watch(a.link)
		ctx.Send(a.link, link.Adopt{Owner: ctx.Self()})
		return
	}
	o := link.CallOptions()
	props := link.New(a.rt, a.n, link.Dial{
		Network: a.o.Network, Address: a.dial.To.At(a.n), Timeout: o.HelloTimeout, Owner: ctx.Self(), Options: o,
		Hello: messages.Hello{
			Purpose: messages.ForCalls, From: a.o.Self.ID, To: a.dial.To.ID, Incarnation: cmp.Or(a.dial.Nonce, a.o.Self.Incarnation),
		},
	})
	pid, err := ctx.SpawnNamed(props, "link")
	if err != nil {
		a.end(err.Error())
		ctx.Stop(ctx.Self())
		return
	}
	a.link = pid
}

func (a *callActor) called(ctx actor.Context, m *messages.Call) {
	if a.accepted == nil || a.party != nil {
		ctx.Send(a.link, link.Close{Reason: "unexpected Call message during a call"})
		return
	}
	a.party = a.accept(a.accepted.Peer.From, m)
	a.party.Begun(Voice{a.rt.System.Root, ctx.Self(), a.accepted.Peer, a.accepted.Remote})
}

func (a *callActor) end(reason string) {
	if a.ended || a.party == nil {
		return
	}
	a.ended = true
	a.party.Ended(reason)
}
