package connection

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// noticeRejection sends a rejection notice ahead of closing the connection, if the client has asked for reasons. r may be nil.
func (c *Conn) noticeRejection(r *messages.Rejection) {
	if r == nil || !c.reasons || c.cause.reason != "" {
		return
	}
	start := c.replyHeader(jute.XidRejection, messages.ErrOK)
	c.out.frames = jute.EndFrame(jute.AppendRejection(c.out.frames, r), start)
}
