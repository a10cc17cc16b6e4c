package engine

import (
	"github.com/asynkron/protoactor-go/actor"
)

// ConnProps are for the actor of connection number n. It never blocks, and on a server with loops for connections its writes
// to the socket don't delay the stages.
func (rt *Runtime) ConnProps(name string, n uint64, producer func() actor.Actor) *actor.Props {
	return rt.PropsOn(name, rt.Dispatchers.Conn(n), producer)
}

// MovingProps are for an actor that may block only in its first phase. They are PinnedProps until the actor calls
// MoveToShared.
func (rt *Runtime) MovingProps(name string, producer func(*MovingDispatcher) actor.Actor) *actor.Props {
	own, release := rt.Dispatchers.Pinned(name)
	d := &MovingDispatcher{at: own, shared: rt.Dispatchers.Shared()}
	return rt.propsWith(name, d, release, nil, func() actor.Actor { return producer(d) })
}

// socketReads is no actor but what loops do for their connections: they read what has arrived.
const socketReads = "socket-reads"

// OnConnLoop moves a connection to the loop of its actor, whose props are ConnProps with the same number. That loop then
// waits for the socket itself, and makes all calls that Transport.Start and WriteRest were given. The actor calls this
// before it starts the transport. On other systems than Linux, and for anything but a plain TCP connection, the transport is
// returned as it is.
func (rt *Runtime) OnConnLoop(n uint64, t Transport) Transport {
	d := rt.Dispatchers.Conn(n)
	loop, _ := d.(*Loop)
	if loop != nil && loop.reads.Kind == nil {
		loop.reads.Kind = rt.busyTime(socketReads, d, false)
	}
	if encrypted, ok := t.(*tlsTransport); ok {
		encrypted.moveTo(loop)
		return t
	}
	return onLoop(t, loop)
}

// AcceptOnLoop lets a loop of the connections wait for the socket of an acceptor that isn't started yet. The result takes the acceptor's
// place, and what its Start is given must not block. On other systems than Linux, and for any acceptor but one of ClientSockets, that is
// the acceptor itself.
func (rt *Runtime) AcceptOnLoop(a Acceptor) Acceptor {
	loop, _ := rt.Dispatchers.Conn(0).(*Loop)
	return acceptOnLoop(a, loop)
}
