package failover

import (
	"math"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// ErrOutcomeLost is the outcome of a write that an earlier leader rejected with an error that never arrived. The final stage replaces it,
// so no client receives it.
const ErrOutcomeLost messages.ErrCode = math.MinInt32

// ErrCheckAgain is the outcome of an answer to a reconnect that must be decided again, or has no client. The final stage discards it.
const ErrCheckAgain messages.ErrCode = math.MinInt32 + 1

// Reconnects lists the reconnects that have ended with ErrCheckAgain. The request processor presents them to the new leader.
type Reconnects struct{ Items []*messages.Revalidate }

// CatchUp is a stage.CatchUp on its way from the request processor to the commit processor.
type CatchUp struct {
	stage.CatchUp
	Detached []messages.ConnID // the connections that the request processor has detached
}

// Abandoned lists the connections whose waiting requests the commit processor has given up. The request processor must drop their further
// requests, which would otherwise take effect without the earlier ones.
type Abandoned struct{ Conns []AbandonedConn }

// AbandonedConn is a connection that must be closed, and the reason for the log.
type AbandonedConn struct {
	Conn    messages.ConnID
	Session messages.SessionID
	Reason  string
}
