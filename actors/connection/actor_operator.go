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

// handOver passes a connection that has completed its login to the HTTP server. The actor keeps the socket and relays the bytes, so the
// connection still counts toward the listener's limits and closes with the listener.
func (a *connActor) handOver(ctx actor.Context) {
	if a.core.phase != phaseOperator || a.relay != nil {
		return
	}
	self, root := ctx.Self(), a.rt.System.Root
	a.relay = relay.New(engine.LocalAddress(a.transport), a.stats.Remote, func(event any) { root.Send(self, event) })
	a.handshake.Stop()
	a.stranger.leave()
	a.rt.Conns.Remove(a.id) // it is not a client, so it does not appear in cons or in the connection count
	a.links, a.core.lastZxid = stage.Links{}, nil
	a.relay.Deliver(a.core.first)
	a.core.first = nil
	switch {
	case a.operators.open.Add(1) > maxOperatorConns:
		a.rt.Metrics.ConnRejected.Inc()
		a.core.close(fmt.Sprintf("already %d operator connections", maxOperatorConns), true)
	case !a.operators.serve(a.relay, a.core.identities):
		a.core.close("the server is not accepting operator connections", true)
	default:
		a.core.out = append(a.core.out, 0, 0, 0, 0) // the empty frame that completes the login
	}
}

// receiveRelay handles the events of the HTTP server's side of the connection.
func (a *connActor) receiveRelay(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case relay.Output:
		if !a.stopping {
			a.core.out, a.relayed = append(a.core.out, m...), true
		}
	case relay.Closed:
		a.core.close("the operator connection is finished", true)
	case relay.Consumed: // the flow method resumes reading
	}
}

// closeOnRequest closes a client's connection. An operator connection does not depend on the pipeline and stays open, because requests
// such as a restore or a leadership transfer replace the pipeline before they respond.
func (a *connActor) closeOnRequest(m *messages.CloseConn) {
	if !a.core.operator {
		a.core.noticeRejection(m.Rejection)
		a.core.close(m.Reason, true)
	}
}

func (a *connActor) endRelay() {
	if a.relay != nil {
		a.operators.open.Add(-1)
		a.relay.End()
	}
}
