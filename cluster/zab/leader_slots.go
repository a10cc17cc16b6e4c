package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// How many learners are synchronised at a time. Each of them costs the leader's disk and network, so those beyond the limits
// (leader.maxConcurrentSnapSyncs, leader.maxConcurrentDiffSyncs) wait for a slot, followers before observers. Nothing is kept
// for one that waits: when it gets its slot, the point up to which it is sent history is fixed anew. While there is no quorum
// yet no follower waits: it may be the one that makes it.

// syncKind is what a learner is sent.
type syncKind uint8

const (
	syncDiff syncKind = iota // transactions
	syncSnapshot
)

// slotRequest is a learner that waits.
type slotRequest struct {
	server messages.ServerID
	kind   syncKind
	last   messages.Zxid // of its history
}

// syncSlots are who is being synchronised and who waits.
type syncSlots struct {
	kinds   map[messages.ServerID]syncKind // of those that have a slot
	waiting []slotRequest                  // in the order in which they came
}

// SyncSlot tells a learner's handler whether there is a slot to synchronise its learner now. If not, the handler gets another
// BeginSync when there is one.
type SyncSlot struct{ Granted bool }

// slotsFull tells whether no more learners may be sent that at the moment.
func (l *Leader) slotsFull(kind syncKind) bool {
	limit, n := l.limits.DiffSyncs, 0
	if kind == syncSnapshot {
		limit = l.limits.SnapSyncs
	}
	for _, k := range l.slots.kinds { // a count: the order makes no difference
		if k == kind {
			n++
		}
	}
	return limit > 0 && n >= limit
}

// WantSlot asks for a slot to synchronise a learner whose history ends at last.
func (l *Leader) WantSlot(server messages.ServerID, kind syncKind, last messages.Zxid) {
	s := l.learners[server]
	if s == nil || s.phase != learnerSyncs {
		return
	}
	if got, ok := l.slots.kinds[server]; ok && got != kind {
		l.SyncEnded(server) // much has been written while it waited, or a snapshot
	}
	_, has := l.slots.kinds[server]
	needed := !l.Active() && !s.observer
	if !has && l.slotsFull(kind) && !needed {
		l.slots.waiting = append(l.slots.waiting, slotRequest{server, kind, last})
		l.send(ToLearner, server, &SyncSlot{})
		return
	}
	l.slots.kinds[server] = kind
	l.send(ToLearner, server, &SyncSlot{Granted: true})
}

// SyncEnded tells that a learner has been sent everything, or is gone: others may have its slot.
func (l *Leader) SyncEnded(server messages.ServerID) {
	delete(l.slots.kinds, server)
	l.slots.waiting = slices.DeleteFunc(l.slots.waiting, func(w slotRequest) bool { return w.server == server })
	for {
		i := l.nextSync()
		if i < 0 {
			return
		}
		w := l.slots.waiting[i]
		l.slots.waiting = slices.Delete(l.slots.waiting, i, i+1)
		l.slots.kinds[w.server] = w.kind
		s := l.learners[w.server]
		s.lastZxid = w.last
		l.beginSync(s)
	}
}

// nextSync is the first follower, or else the first observer, that need not wait any longer; -1: there is none.
func (l *Leader) nextSync() int {
	found := -1
	for i, w := range l.slots.waiting {
		switch s := l.learners[w.server]; {
		case s == nil || l.slotsFull(w.kind):
		case !s.observer:
			return i
		case found < 0:
			found = i
		}
	}
	return found
}
