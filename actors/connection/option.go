package connection

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// OptionScheme is the authentication scheme that a client uses to set a connection option. Every client library can send credentials
// and resends them on each new connection, so no new API is needed. The scheme adds no identity. A ZooKeeper server rejects the scheme,
// so a client can never wrongly assume that an option is in effect.
const OptionScheme = "troupe"

// The options that control read consistency. If a client sends both, the last one applies.
const (
	OptionLinearizableReads = "reads=fresh" // reads are linearizable: they see every write acknowledged earlier by any server
	OptionLocalReads        = "reads=local" // reads see this server's state, as in ZooKeeper
)

// `option` sets a connection option and sends the same reply as for an auth packet. An unknown option is rejected like a wrong
// password, because the client would otherwise assume that the option is in effect.
func (c *Conn) option(xid int32, text string) {
	switch text {
	case OptionLinearizableReads:
		c.linearizable = true
	case OptionLocalReads:
		c.linearizable = false
	default:
		c.authFailed = true
		c.reply(xid, messages.ErrAuthFailed)
		reason := fmt.Sprintf("unknown connection option %.40q: use %s or %s", text, OptionLinearizableReads, OptionLocalReads)
		c.close(messages.EndProtocol, reason, true)
		return
	}
	c.replyToAuth(xid, messages.ErrOK)
}
