package recovery

import (
	"cmp"
	"slices"
)

// rank returns a positive number if a has more of the ensemble's history than b, a negative one if it has less, and otherwise 0.
//
// The rule for two histories is election.History.Compare, as in a roll call. It is not transitive if some have lost their end, so the
// newest complete history first rules out all that are older, even if they have a higher zxid than an incomplete one.
func (d *decision) rank(a, b *State) int {
	current := func(s *State) bool { return d.complete == nil || s.replicated().Compare(d.complete.replicated()) >= 0 }
	return cmp.Or(prefer(a, b, current), a.replicated().Compare(b.replicated()))
}

// findBest chooses the server with the best data among current and former members. A server with a digest mismatch is the last resort.
func (d *decision) findBest() {
	var complete, others []*State
	for i := range d.states {
		switch s := &d.states[i]; {
		case s != d.state(s.ID) || !survives(s) || s.unseen:
		case intact(s) && !s.incomplete():
			complete = append(complete, s)
		default:
			others = append(others, s)
		}
	}
	d.complete = d.bestOf(complete)
	d.best = d.bestOf(append(complete, others...))
}

// bestOf returns the first of the best candidates, or nil if there are none.
func (d *decision) bestOf(candidates []*State) *State {
	if len(candidates) == 0 {
		return nil
	}
	return slices.MaxFunc(candidates, func(a, b *State) int {
		return cmp.Or(prefer(a, b, intact), d.rank(a, b), compareStandalone(a, b), prefer(a, b, undoubted), prefer(a, b, d.isMember))
	})
}

// prefer compares two states by a desirable property.
func prefer(a, b *State, has func(*State) bool) int {
	switch {
	case has(a) == has(b):
		return 0
	case has(a):
		return 1
	}
	return -1
}
