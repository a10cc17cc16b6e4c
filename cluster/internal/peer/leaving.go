package peer

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ending describes why a role ends. The reason is only for people; decisions use the other fields.
type ending struct {
	reason  string
	cause   zab.EndCause
	damaged bool // the tree may not match the log
}

// because returns an ending that leaves the data intact.
func because(reason string) ending { return ending{reason: reason} }

// interruptedBy returns the ending for an error that leaves the data intact.
func interruptedBy(err error) ending {
	why := because(err.Error())
	if errors.Is(err, disk.ErrFull) {
		why.cause = zab.EndedDiskFull
	}
	return why
}

// failure returns the ending for an error after which the tree must be loaded from disk.
func failure(err error) ending {
	why := interruptedBy(err)
	why.damaged = true
	return why
}

func endOf(e *zab.RoleEnded) ending { return ending{reason: e.Reason, cause: e.Cause} }

func replacedBy(leader messages.ServerID) ending {
	return because(fmt.Sprintf("a quorum follows server %d as its leader", leader))
}

// If a role ends before it has served clients, the next election is delayed with exponential backoff, because the cause may persist.
const (
	minBackoff = 10 * time.Millisecond
	maxBackoff = time.Second
	// leftBehindBackoff applies after a leader has rejected this server because its data predates a recovery. It is long because only an
	// operator can fix the problem.
	leftBehindBackoff = 30 * time.Second
)

// backOff lengthens the delay before the next election.
func (s *search) backOff(why ending) {
	if why.cause == zab.EndedLeftBehind {
		s.backoff = leftBehindBackoff
		return
	}
	s.backoff = min(max(2*s.backoff, minBackoff), maxBackoff)
}

// leaving is the state in which all actors of a role stop before the next role starts. The transaction log has one owner at a time, and
// no message from an old leader may reach the next role (ZOOKEEPER-2845, -4203, -4712).
type leaving struct {
	*Machine
	why   ending
	tree  *tree.Shared  // a tree that the next role may reuse, or nil
	delay time.Duration // before the next search, in addition to the backoff
	// rejoin is the election whose leader this server follows again without a search, or nil. That leader may be waiting for it, and
	// another election could pass over a longer history, such as a restore.
	rejoin *messages.Elected
}

// endRole disconnects the clients and stops all actors of the role. The pipeline is nil if there is none.
func (m *Machine) endRole(why ending, p *pipeline) *leaving {
	next := &leaving{Machine: m, why: why, delay: m.withdrawRole(why)}
	m.gate.close(reasonLooking, reasonLooking)
	if p != nil {
		next.tree = p.reusableTree(why.damaged)
	}
	if next.tree != nil {
		m.emit(KeepLog{})
	}
	m.stopChildren(AllChildren, next)
	return next
}

// withdrawRole announces that this server has no role, and returns the delay before its next search.
func (m *Machine) withdrawRole(why ending) (delay time.Duration) {
	if m.status.State != messages.Looking {
		m.log(Warn, "leaving the role: "+why.reason, "state", m.status.State)
		m.status.recordEnd(why)
	}
	m.restore.interrupted(why.reason)
	m.following.answerTakeOver(errors.New(why.reason))
	m.emit(RefuseLearners{})
	m.stall.leading = false // a stopping leader no longer replies, and does not terminate while a sync sender waits for the disk
	if m.status.State == messages.Observing {
		delay = m.observerDelay()
	}
	m.status.become(messages.Looking, 0)
	m.status.show()
	return delay
}

// observerDelay returns a random delay, so that many observers do not return to the leader at the same time.
func (m *Machine) observerDelay() (sum time.Duration) {
	for _, limit := range m.config.ObserverDelays {
		if limit > 0 {
			sum += time.Duration(m.config.Random() % uint64(limit))
		}
	}
	return sum
}

func (s *leaving) handle(event Event) {
	if e, ok := event.(childrenStopped); !ok || e.state != s {
		s.outdated(event)
		return
	}
	if s.data != nil && s.data.Full != nil { // the tree may contain transactions that are not in the log
		s.dropData()
	}
	s.then(s.following.discardIfDiffering, s.reload)
}

// reload gets the data for the next role. It may wait.
func (s *leaving) reload() {
	if s.following.giveUp() {
		return
	}
	kept := s.tree
	s.tree = nil
	s.load(kept, func() {
		if s.why.cause == zab.EndedDiskFull && !s.following.active() {
			s.search.awaitSpace()
		}
		s.then(s.proceed)
	})
}

// proceed starts the next role or search. It may wait.
func (s *leaving) proceed() {
	pause := s.search.backoff + s.delay
	switch {
	case s.rejoin != nil && !s.identity.barred():
		s.join(s.rejoin)
	case pause > 0:
		s.state = &pausing{s.Machine}
		s.after(pause, pauseOver{})
	default:
		s.look()
	}
}
