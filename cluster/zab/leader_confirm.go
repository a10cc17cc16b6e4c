package zab

import (
	"errors"

	"github.com/troupekeeper/troupe/messages"
)

// ConfirmLeadership asks the leader to confirm its leadership with a quorum, in the same way as a client's sync request. It is for
// callers that have no session, such as a backup.
//
// Done is called at most once, on the leader's event loop, and must not block. If err is nil, every write that was acknowledged before
// this message has a zxid <= committed. The tree may not have applied that zxid yet. A leader without a quorum never calls Done, so the
// caller needs a timeout.
type ConfirmLeadership struct {
	Done func(committed messages.Zxid, err error)
}

// confirmation is a request that waits for a quorum to reply to a heartbeat.
type confirmation struct {
	ConfirmLeadership
	checkpoint
	committed messages.Zxid
}

var errNotEstablished = errors.New("this server is not an established leader")

// confirm starts a heartbeat round for m.
func (l *Leader) confirm(m ConfirmLeadership, now int64) {
	if !l.Active() {
		m.Done(0, errNotEstablished)
		return
	}
	l.confirmations = append(l.confirmations, confirmation{m, l.checkpoint(now), l.committed})
	l.completeConfirmations()
}

// completeConfirmations completes the requests whose heartbeat a quorum has replied to.
func (l *Leader) completeConfirmations() {
	for len(l.confirmations) > 0 {
		c := l.confirmations[0]
		if !l.confirmed(c.checkpoint) {
			return
		}
		l.confirmations = l.confirmations[1:]
		c.Done(max(c.committed, l.offers.seen(c.checkpoint)), nil)
	}
}
