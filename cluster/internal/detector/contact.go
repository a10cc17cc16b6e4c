package detector

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// Contacts connects the detector with the server's leader or learner actor, which may run on another goroutine or be blocked on the disk.
// The zero value is ready to use.
type Contacts struct {
	learner  atomic.Pointer[Contact]
	quorumAt atomic.Int64
	ackedAt  atomic.Int64
}

// Contact is one learner's record of the messages from its leader.
type Contact struct {
	leader  messages.ServerID
	heardAt atomic.Int64 // or abandoned
}

// abandoned replaces the time in a Contact, permanently, when the detector ends the learner's role.
const abandoned = -1

// Follow starts the record of a new learner.
func (c *Contacts) Follow(leader messages.ServerID, now int64) *Contact {
	next := &Contact{leader: leader}
	next.heardAt.Store(now)
	c.learner.Store(next)
	return next
}

// QuorumReplied records that a quorum has replied to a Ping that this server has sent at the given time.
func (c *Contacts) QuorumReplied(sentAt int64) { c.quorumAt.Store(sentAt) }

// QuorumAcknowledged returns when this server sent the newest Heartbeat that a quorum has acknowledged, or 0.
func (c *Contacts) QuorumAcknowledged() int64 { return c.ackedAt.Load() }

// Heard records a message from the leader. If it returns false, the learner must end its role, and must not reply to the message: the
// leader would take the reply for a promise.
func (c *Contact) Heard(at int64) bool {
	old := c.heardAt.Load()
	return old != abandoned && c.heardAt.CompareAndSwap(old, max(old, at))
}

// heardFrom returns when this server's learner last received a message from a leader. It returns 0 if the learner has another leader, and
// may return abandoned.
func (c *Contacts) heardFrom(leader messages.ServerID) int64 {
	if l := c.learner.Load(); l != nil && l.leader == leader {
		return l.heardAt.Load()
	}
	return 0
}

// abandon ends the role of a leader's learner, unless that learner has received a message after the given time.
func (c *Contacts) abandon(leader messages.ServerID, heardAt int64) bool {
	l := c.learner.Load()
	if l == nil || l.leader != leader {
		return false
	}
	old := l.heardAt.Load()
	return old != abandoned && old <= heardAt && l.heardAt.CompareAndSwap(old, abandoned)
}
