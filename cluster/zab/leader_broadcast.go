package zab

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// The leader commits a transaction once a quorum has acknowledged it (scenarios leader/commit_* and learner/commits). A follower may
// commit it earlier; see follower_commit.go.

// lastCounter is where a leader transfers its leadership to itself, so that a new epoch begins: long before the counter would
// run into the epoch (ZOOKEEPER-1277). If the transfer fails for counterMargin transactions the leader ends, and all elect.
const (
	lastCounter   = 0xfff0_0000
	counterMargin = 0x000f_0000
)

// Propose takes transactions of this server's own prep. One that doesn't follow the last is a broken invariant.
func (l *Leader) Propose(items []messages.Proposal, now int64) {
	if l.ended {
		return
	}
	for i := range items {
		z := items[i].Header.Zxid
		if z.Epoch() != l.epoch || !z.Follows(l.proposed) {
			panic(fmt.Sprintf("leader: proposal %v does not follow %v in epoch %d", z, l.proposed, l.epoch))
		}
		l.proposed = z
		l.propose(&items[i])
	}
	if len(items) > 0 {
		l.commits.start(uint64(l.proposed), now)
		l.announceRejections()
	}
	l.outstanding = enqueue(l.outstanding, items)
	for part := range messages.Batches(items, (*messages.Proposal).Size) {
		propose := &messages.Propose{Items: part} // one for all: it is encoded once
		l.each(func(s *learnerState) {
			if s.follows() && !s.observer {
				l.send(ToLearner, s.id, propose)
			}
		})
	}
	switch used := int64(l.proposed.Counter()) - int64(l.limits.LastCounter); {
	case used < 0:
	case used < counterMargin:
		if !l.awaitsMembers(now) {
			_ = l.TransferLeadership(l.self, now) // it may be under way already
		}
	default:
		l.end("the zxid counter of epoch %d has reached %#x: starting a new epoch", l.epoch, l.proposed.Counter())
	}
}

// enqueue appends proposals to a queue whose elements are never modified. An empty queue therefore shares the memory of items.
func enqueue(queue, items []messages.Proposal) []messages.Proposal {
	if len(queue) == 0 {
		return slices.Clip(items)
	}
	return append(queue, items...)
}

// Ack notes that a server's log is durable up to a zxid.
func (l *Leader) Ack(m *messages.Ack, now int64) {
	if l.ended {
		return // it may be about a proposal that came when this leader had ended
	}
	if m.Zxid > l.proposed {
		panic(fmt.Sprintf("leader: server %d acknowledged %v, which is after the last proposal %v", m.Server, m.Zxid, l.proposed))
	}
	if m.Server == l.self {
		l.durable = max(l.durable, m.Zxid)
		l.advance(now)
		l.offers.send()
		l.finishTransfer()
		return
	}
	s := l.learners[m.Server]
	if s == nil || s.phase != learnerUp {
		return
	}
	s.heard = now
	if m.Zxid > s.acked {
		s.acked, s.moved = m.Zxid, now
		l.advance(now)
		l.finishTransfer()
	}
}

// advance commits what a quorum has on disk, in zxid order. Where a change of members is committed, what comes behind it
// is counted anew.
func (l *Leader) advance(now int64) {
	for l.Active() {
		n := l.committable()
		if n == 0 {
			return
		}
		offersOpen := l.offers.highest > l.committed
		l.commit(l.outstanding[:n:n])
		l.commits.reach(uint64(l.committed), now, &l.pace.commit)
		if c := l.change; c != nil && c.zxid <= l.committed {
			was := l.members
			l.takeEffect()
			l.send(ToPeer, 0, &MembersCommitted{Members: l.members})
			l.considerLeaving(was, now)
			l.countReplies(now) // if this server is now the only voter, no further reply may arrive
			l.completeConfirmations()
		}
		if offersOpen {
			l.offers.advanced(now)
		}
	}
}

// commit tells everybody that the first of what is outstanding is committed.
func (l *Leader) commit(items []messages.Proposal) {
	upTo := items[len(items)-1].Header.Zxid
	if l.outstanding = l.outstanding[len(items):]; len(l.outstanding) == 0 {
		l.outstanding = nil
	}
	l.releaseRejections(func(c messages.Completion) bool { return c.After < upTo })
	l.committed = upTo
	l.window.add(items)
	l.window.trim(l.limits.Window, l.limits.WindowBytes, l.durable)
	l.send(ToCommit, 0, &messages.Committed{Items: items})
	l.announce(items, upTo)
}

// announce tells the learners what is committed: observers get it now, followers have it.
func (l *Leader) announce(items []messages.Proposal, upTo messages.Zxid) {
	commit := &messages.Commit{Zxid: upTo}
	l.each(func(s *learnerState) {
		if s.follows() && !s.observer {
			l.send(ToLearner, s.id, commit)
		}
	})
	for part := range messages.Batches(items, (*messages.Proposal).Size) {
		inform := &messages.Inform{Items: part} // one for all: it is encoded once
		l.each(func(s *learnerState) {
			if s.follows() && s.observer {
				l.send(ToLearner, s.id, inform)
			}
		})
	}
}

// ackedBy is how far a server's log is known to be durable.
func (l *Leader) ackedBy(id messages.ServerID) messages.Zxid {
	if id == l.self {
		if c := l.change; c != nil && !c.saved {
			return min(l.durable, c.zxid-1) // nothing from the change on is acknowledged before its members are kept
		}
		return l.durable
	}
	if s := l.learners[id]; s != nil && s.phase == learnerUp && !s.observer {
		return s.acked
	}
	return 0
}

// Answers passes prep's answers on to the server whose clients wait for them.
func (l *Leader) Answers(m *messages.RemoteCompletions) {
	if s := l.learners[m.Server]; s != nil && s.follows() {
		l.send(ToLearner, m.Server, addCarriers(m))
	}
}

// history is the committed transactions that are kept for learners that come back, consecutive; base is what stands
// before the first. Slices of it that were given away stay what they were.
type history struct {
	base  messages.Zxid
	items []messages.Proposal
	bytes int64
	// dropped is the size of the trimmed transactions that the array behind items may still reference.
	dropped int64
}

func (h *history) add(items []messages.Proposal) {
	if cap(h.items)-len(h.items) < len(items) { // append would leave so little room that it copies the window every few batches
		h.items, h.dropped = slices.Grow(h.items, 2*len(h.items)+len(items)), 0
	}
	for _, item := range items {
		item.Body = nil // learners receive only the encoding, and the decoded form keeps the whole request in memory
		h.bytes += int64(len(item.Encoded))
		h.items = append(h.items, item)
	}
}

// trim drops the oldest beyond the limits. What is not durable on this server yet can't be read from its disk, so it stays.
func (h *history) trim(count int, bytes int64, durable messages.Zxid) {
	n := 0
	for n < len(h.items) && h.items[n].Header.Zxid <= durable && (len(h.items)-n > count || h.bytes > bytes) {
		h.bytes -= int64(len(h.items[n].Encoded))
		h.dropped += int64(len(h.items[n].Encoded))
		h.base = h.items[n].Header.Zxid
		n++
	}
	h.items = h.items[n:]
	if h.dropped > bytes/8 { // append also moves the rest to a new array, but too rarely if transactions are large
		h.items, h.dropped = slices.Clone(h.items), 0
	}
}
