package rejection

import "github.com/troupekeeper/troupe/messages"

// HasPlace reports whether an outcome is a rejection that belongs directly after the transaction c.After. It returns false for nil, for a
// rejection that the client's own server has decided without the tree, and for one that closes the connection without a reply.
func HasPlace(c *messages.Completion) bool {
	return c != nil && c.After != 0 && c.Err != messages.ErrOK && c.Err != messages.ErrSessionMoved
}
