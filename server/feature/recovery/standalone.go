package recovery

import (
	"cmp"

	"github.com/troupekeeper/troupe/cluster/election"
)

// A member that has run standalone has assigned zxids that its ensemble may have assigned to other transactions. Its last zxid therefore
// does not show how much of the ensemble's history it has.

// replicated returns the part of a server's history that it received from its ensemble.
func (s *State) replicated() election.History {
	switch run := s.Standalone; {
	case run == nil:
		return election.History{Epoch: s.Current, Last: s.Last, Partial: s.incomplete()}
	case run.After == 0:
		return election.History{}
	default:
		return election.History{Epoch: run.Epoch, Last: run.After}
	}
}

// compareStandalone compares two servers that have the same part of the ensemble's history. A server without standalone transactions is
// better, unless it has no data at all.
func compareStandalone(a, b *State) int {
	return cmp.Or(prefer(a, b, func(s *State) bool { return s.Standalone == nil && s.Last != 0 }), cmp.Compare(a.Last, b.Last))
}

// leftBehind reports whether the ensemble has continued since a server left it to run standalone. No election can reconcile the two.
func (d *decision) leftBehind(s *State) bool {
	return s.Standalone != nil && d.rank(d.best, s) > 0
}

// keepsStandalone reports whether a server would refuse the recovered history, because that lacks its standalone transactions.
func (d *decision) keepsStandalone(s *State) bool {
	return s.Standalone != nil && (d.best.Standalone == nil || *d.best.Standalone != *s.Standalone || d.best.Last != s.Last)
}
