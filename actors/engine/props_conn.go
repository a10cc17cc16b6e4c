package engine

import (
	"github.com/asynkron/protoactor-go/actor"
)

// ConnProps returns the props for the actor of connection number n. The actor must not block. On a loaded server with connection
// loops, its socket writes do not delay the stages.
func (rt *Runtime) ConnProps(name string, n uint64, producer func() actor.Actor) *actor.Props {
	return rt.PropsOn(name, rt.Dispatchers.Conn(n), producer)
}

// MovingProps returns the props for an actor that may block only during its first phase. They behave like PinnedProps until the actor
// calls MoveToShared.
func (rt *Runtime) MovingProps(name string, producer func(*MovingDispatcher) actor.Actor) *actor.Props {
	own, release := rt.Dispatchers.Pinned(name)
	d := &MovingDispatcher{at: own, shared: rt.Dispatchers.Shared()}
	return rt.propsWith(groupKey{kind: name}, d, release, nil, func() actor.Actor { return producer(d) })
}

// socketReads is the label under which busy time is reported for the socket reads that loops perform for their connections. No actor
// has this name.
const socketReads = "socket-reads"

// OnConnLoop moves a connection to the loop of the connection's actor. The actor must have been created with ConnProps and the same n.
// That loop then polls the socket itself and runs all callbacks passed to Transport.Start and WriteRest. The actor calls OnConnLoop
// before it starts the transport. On systems other than Linux, and for anything but a TCP connection, the transport is returned
// unchanged.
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

// AcceptOnLoop makes a connection loop poll an acceptor's socket. The acceptor must not have been started yet. The caller uses the
// returned acceptor instead, and the callbacks passed to its Start method must not block. On systems other than Linux, and for
// acceptors not created by ClientSockets, the acceptor is returned unchanged.
func (rt *Runtime) AcceptOnLoop(a Acceptor) Acceptor {
	loop, _ := rt.Dispatchers.Conn(0).(*Loop)
	return acceptOnLoop(a, loop)
}
