package election

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// termFailure is a way in which every term of a faulty leader ends.
type termFailure struct {
	name        string
	established bool
	afterMs     int64
	// unnoticed means that only the leader sees the stall, because its heartbeats continue.
	unnoticed bool
}

// A healthy server abstains because its own term has stalled. It must vote again if the others need it to replace a faulty leader, even if
// it reaches a fifth voter that they do not.
func TestAnAbstentionDoesNotKeepAFaultyLeader(t *testing.T) {
	ids := []messages.ServerID{1, 2, 3, 4, 5}
	for _, failure := range []termFailure{
		{name: "stall", established: true, afterMs: 1000},
		{name: "stall that only the leader notices", established: true, afterMs: 1000, unnoticed: true},
		{name: "timeout", afterMs: 1000},
		{name: "quick failure", afterMs: 100},
	} {
		for _, abstaining := range ids {
			for _, faulty := range without(ids, abstaining) {
				for _, distant := range without(ids, abstaining, faulty) {
					w := afterStalledTerm(ids, abstaining, faulty)
					for _, id := range without(ids, abstaining) {
						w.setCut(distant, id, true)
					}
					if !w.replaces(faulty, failure) {
						t.Errorf("%s: server %d is not replaced if %d abstains and alone reaches %d", failure.name, faulty, abstaining, distant)
					}
				}
			}
		}
	}
}

func without(ids []messages.ServerID, omitted ...messages.ServerID) []messages.ServerID {
	return slices.DeleteFunc(slices.Clone(ids), func(id messages.ServerID) bool { return slices.Contains(omitted, id) })
}

// afterStalledTerm returns servers that have just started to look, because the term of leader has stalled. Only that server knows it.
func afterStalledTerm(ids []messages.ServerID, leader, successor messages.ServerID) *electionWorld {
	w := newElectionWorld()
	for _, id := range ids {
		w.add(id, []quorum.Rule{quorum.NewMajority(ids)}).history.Epoch = 1
	}
	w.nodes[leader].history.Zxid = 1
	for _, id := range ids {
		w.boot(id, DefaultOptions(id))
		w.look(id)
	}
	w.run(firstContactMs)
	w.nodes[successor].history.Zxid = 2
	for _, id := range ids {
		w.nodes[id].core.established()
		w.nodes[id].core.term.stalled = id == leader
		w.look(id)
	}
	return w
}

// replaces ends every term of a faulty leader, and reports whether a quorum follows another one within ten seconds.
func (w *electionWorld) replaces(faulty messages.ServerID, failure termFailure) bool {
	for end := w.now + 10_000; w.now < end; {
		w.run(10)
		for _, id := range w.ids() {
			if followers := w.followersOf(id); 2*len(followers) <= len(w.nodes) {
				continue
			}
			if id != faulty {
				return true
			}
			w.failTerm(faulty, failure)
		}
	}
	return false
}

// followersOf includes the leader itself.
func (w *electionWorld) followersOf(leader messages.ServerID) []messages.ServerID {
	return slices.DeleteFunc(w.ids(), func(id messages.ServerID) bool {
		outcome := w.nodes[id].outcome
		return outcome == nil || outcome.Leader != leader
	})
}

// failTerm lets a leader take a new epoch, which makes an abstaining server join it, and then ends its term.
func (w *electionWorld) failTerm(leader messages.ServerID, failure termFailure) {
	history := &w.nodes[leader].history
	history.Epoch++
	for _, id := range w.followersOf(leader) {
		n := w.nodes[id]
		w.apply(n, n.core.Settled(n.outcome.State, leader, history.Epoch, history.Zxid))
	}
	w.run(failure.afterMs)
	for _, id := range w.followersOf(leader) {
		if core := w.nodes[id].core; failure.established {
			core.established()
			core.term.stalled = id == leader || !failure.unnoticed
		}
		w.look(id)
	}
}
