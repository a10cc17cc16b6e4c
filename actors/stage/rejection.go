package stage

import "github.com/troupekeeper/troupe/messages"

// RejectionHasPlace reports whether an outcome is a rejection that belongs directly after the transaction c.After. It returns false for
// nil, for a rejection that the client's own server has decided without the tree, and for one that closes the connection without a reply.
func RejectionHasPlace(c *messages.Completion) bool {
	return c != nil && c.After != 0 && c.Err != messages.ErrOK && c.Err != messages.ErrSessionMoved
}
