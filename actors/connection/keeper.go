package connection

import (
	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// noteKeeper marks the client as one of Keeper's if this request shows that it knows Keeper's protocol. The mark applies to this request
// and to all later ones of the connection.
func (c *Conn) noteKeeper(op messages.OpCode, body []byte) {
	if !c.keeper && c.opts.Keeper.Enabled() && c.usesKeeper(op, body) {
		c.keeper = true
		if c.balancer != nil {
			c.balancer.foundKeeper()
		}
	}
}

func (c *Conn) usesKeeper(op messages.OpCode, body []byte) bool {
	d := jute.NewDecoder(body)
	switch op {
	case messages.OpGetData:
		return c.discovers(jute.PeekPath(body))
	case messages.OpMulti:
		return jute.IsKeeperMulti(body)
	case messages.OpMultiRead:
		return jute.HasKeeperOp(jute.DecodeKeeperMultiRead(&d))
	}
	return op.IsKeeper()
}

// discovers reports whether reading a path identifies a client of Keeper. Troupe's own client, which asks for reasons, reads these nodes
// only for its user. Readiness probes read the API version with ZooKeeper's libraries, so that node counts only if the handshake also
// allowed a read-only server, as ClickHouse's always does.
func (c *Conn) discovers(path string) bool {
	return !c.reasons && (path == messages.KeeperFlagsPath || path == messages.KeeperAPIVersionPath && c.allowsReadOnly)
}

// needsAuthCode returns the error for a request of a client that has not authenticated.
func (c *Conn) needsAuthCode(op messages.OpCode, body []byte) messages.ErrCode {
	clickHouse := c.stream != nil || (op == messages.OpGetData && c.discovers(jute.PeekPath(body)))
	return clientcode.Client{Legacy: c.legacy, ClickHouse: clickHouse}.NeedsAuth()
}
