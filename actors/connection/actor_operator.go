package connection

import (
	"fmt"
	"net"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/relay"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// maxOperatorConns limits the operator connections of one listener, each of which occupies goroutines and buffers in the HTTP server.
const maxOperatorConns = 128

// operatorPort is the state that the operator connections of a listener share.
type operatorPort struct {
	serve func(net.Conn, []messages.Identity) bool // see OperatorHandler
	open  atomic.Int64
}

// handOver replaces this actor with an operatorActor once an operator has completed its login.
func (a *connActor) handOver() {
	if a.core.phase != phaseOperator {
		return
	}
	a.watchUser()
	conn := relay.New(engine.LocalAddress(a.socket.transport), a.stats.Remote, a.socket.post)
	conn.Deliver(a.core.first)
	switch {
	case a.operators.open.Add(1) > maxOperatorConns:
		a.rt.Metrics.ConnRejected.Inc()
		a.core.closeForLimit(fmt.Sprintf("already %d operator connections", maxOperatorConns), true)
	case !a.operators.serve(conn, a.core.identities):
		a.core.close(messages.EndStopped, "the server is not accepting operator connections", true)
	default:
		a.core.out.frames = append(a.core.out.frames, 0, 0, 0, 0) // the empty frame that completes the login
		a.rt.Metrics.ConnsClosed[messages.EndCommand].Inc()
		a.successor = &operatorActor{socket: &a.socket, users: &a.users, port: a.operators, relay: conn, out: a.core.out}
		a.release()                          // it is not a client, so it does not appear in cons or in the connection count
		a.links, a.core = stage.Links{}, nil // it must not retain the pipeline
		return
	}
	a.operators.open.Add(-1)
}

// operatorActor relays the bytes between an operator's socket and the HTTP server. It takes over the mailbox of the connActor that has
// handled the login, so no input is reordered, and the connection still counts toward the listener's limits and closes with the listener.
type operatorActor struct {
	socket  *socket
	users   *userWatch
	port    *operatorPort
	relay   *relay.Conn
	out     outputQueue
	relayed bool // the pending output includes a relay.Output
	done    bool // the connection closes when its output is written
}

// Receive implements actor.Actor.
func (a *operatorActor) Receive(ctx actor.Context) {
	if a.socket.closed() {
		return
	}
	switch m := ctx.Message().(type) {
	case chunkRead:
		a.socket.consumed(m.bytes)
		if !a.users.revoked.Load() {
			a.relay.Deliver(m.bytes)
		}
	case relay.Output:
		a.out.frames, a.relayed = append(a.out.frames, m...), true
	case relay.Consumed: // drained resumes reading
	case relay.Closed:
		a.done = true
	case streamEnded:
		a.done = true
		a.finishIf(ctx, m.err != nil)
	case restWritten:
		a.socket.restWritten()
		a.finishIf(ctx, m.err != nil)
	case closeLate:
		a.finishIf(ctx, !a.socket.extendGrace())
	case engine.Drained:
		a.drained(ctx)
	case userRemoved, *actor.Stopping:
		a.finishIf(ctx, true)
	case *messages.CloseConn, stage.Relink, Suspend: // a restore or a leadership transfer replaces the pipeline before it responds
	case handshakeLate, saslTimedOut, evictSessionless, outputTooLarge: // these concern the login
	default:
		a.socket.rt.Unexpected(ctx, &a.socket.rt.Log)
	}
}

func (a *operatorActor) drained(ctx actor.Context) {
	flushed, err := a.socket.write(func(u *Unwritten) { *u = a.out.take() })
	if flushed && a.relayed {
		a.relayed = false
		a.relay.Flushed()
	}
	a.socket.pause(a.relay.Full())
	a.finishIf(ctx, err != nil || (a.done && a.socket.drain()))
}

func (a *operatorActor) finishIf(ctx actor.Context, finished bool) {
	if !finished {
		return
	}
	a.socket.close()
	a.users.stop()
	a.port.open.Add(-1)
	a.relay.End()
	ctx.Stop(ctx.Self())
}
