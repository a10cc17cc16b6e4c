package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Learner is the learner's side of Zab: what a follower or observer has promised, and which proposals wait for their
// commit. It decides; learnerActor reads, writes the disk and sends.
type Learner struct {
	self     messages.ServerID
	accepted uint32
	current  uint32
	epoch    uint32 // of the leader; 0 until it has said it
	logged   messages.Zxid
	applied  messages.Zxid // released to the commit stage
	pending  []messages.Proposal
	upToDate bool
	offers   learnerOffers
}

// NewLearner makes the core of a server whose epochs and log are these.
func NewLearner(self messages.ServerID, accepted, current uint32, last messages.Zxid) *Learner {
	return &Learner{self: self, accepted: accepted, current: current, logged: last, applied: last}
}

// LeaderInfo validates the epoch that the leader wants to begin. fresh tells that it is to be made durable and counts as a
// promise. An epoch below one that was promised is refused: another leader may hold that promise.
func (l *Learner) LeaderInfo(epoch uint32) (fresh bool, err error) {
	switch {
	case l.epoch != 0:
		return false, fmt.Errorf("the leader announced epoch %d after it had already announced epoch %d on this link", epoch, l.epoch)
	case epoch < l.accepted:
		return false, fmt.Errorf("the leader is starting epoch %d, but this server has accepted epoch %d", epoch, l.accepted)
	}
	fresh = epoch > l.accepted
	l.epoch, l.accepted = epoch, epoch
	return fresh, nil
}

// Synchronised validates that the history that has come ends where the leader says, before anything is promised.
func (l *Learner) Synchronised(m *messages.NewLeader, last messages.Zxid) error {
	if m.Epoch != l.epoch || l.upToDate {
		return fmt.Errorf("unexpected NewLeader for epoch %d on a link in epoch %d", m.Epoch, l.epoch)
	}
	if last != m.Last {
		return fmt.Errorf("the history received from the leader ends at %v, expected %v", last, m.Last)
	}
	l.current, l.logged, l.applied = l.epoch, last, last
	return nil
}

// UpToDate begins the broadcast.
func (l *Learner) UpToDate(m *messages.UpToDate) error {
	if m.Epoch != l.epoch || l.current != l.epoch || l.upToDate {
		return fmt.Errorf("unexpected UpToDate for epoch %d", m.Epoch)
	}
	l.upToDate = true
	return nil
}

// Propose takes proposals to be logged. They must follow what came before without a gap.
func (l *Learner) Propose(items []messages.Proposal) error {
	for i := range items {
		z := items[i].Header.Zxid
		if !l.upToDate || z.Epoch() != l.epoch || !z.Follows(l.logged) {
			return fmt.Errorf("proposal %v does not follow %v", z, l.logged)
		}
		l.logged = z
		l.own(&items[i])
	}
	l.pending = enqueue(l.pending, items)
	return nil
}

// own drops the request id of another server's request: here nobody waits for it.
func (l *Learner) own(p *messages.Proposal) {
	if p.Origin != l.self {
		p.Ticket = 0
	}
}

// Commit gives the proposals that are committed now, in order. It is an error to commit what was never proposed here.
func (l *Learner) Commit(upTo messages.Zxid) ([]messages.Proposal, error) {
	if upTo <= min(l.applied, l.offers.offered) {
		return nil, nil // this server has committed it on an offer
	}
	n := 0
	for n < len(l.pending) && l.pending[n].Header.Zxid <= upTo {
		n++
	}
	if n == 0 || l.pending[n-1].Header.Zxid != upTo {
		return nil, fmt.Errorf("received a commit for %v, which was not proposed; %d proposals are pending after "+
			"%v", upTo, len(l.pending), l.applied)
	}
	items := l.pending[:n:n]
	if l.pending = l.pending[n:]; len(l.pending) == 0 {
		l.pending = nil
	}
	l.applied = upTo
	return items, nil
}

// Inform takes transactions that are committed already, as an observer gets them.
func (l *Learner) Inform(items []messages.Proposal) error {
	for i := range items {
		z := items[i].Header.Zxid
		if !l.upToDate || !z.Follows(l.applied) {
			return fmt.Errorf("transaction %v does not follow %v", z, l.applied)
		}
		l.applied, l.logged = z, z
		l.own(&items[i])
	}
	return nil
}

// CheckTransfer tells why this server can't keep its clients through a leadership transfer: it lacks something that the leader has.
func (l *Learner) CheckTransfer(m *messages.TransferLeadership) error {
	if len(l.pending) > 0 || l.applied != m.Zxid {
		return fmt.Errorf("the leader is transferring leadership at %v, but this server has committed %v and has %d pending proposals",
			m.Zxid, l.applied, len(l.pending))
	}
	return nil
}
