package recovery

import "github.com/troupekeeper/troupe/cluster"

// class is what a server can contribute to a recovery.
type class int

const (
	classSilent   class = iota // it does not respond
	classUnknown               // it responds, but does not report its data
	classForeign               // its data must not be mixed with the data being recovered
	classEmpty                 // it has no history that loads
	classNonVoter              // the ensemble can continue with its history, but it cannot help to elect a leader
	classVoter
)

// classify sets the class of every state, and chooses the best history. That choice rules out the histories that have diverged from it.
func (d *decision) classify() {
	for i := range d.states {
		d.states[i].class = d.classOf(&d.states[i])
	}
	d.findBest()
	for i := range d.states {
		s := &d.states[i]
		if d.best == nil || !s.reportsData() {
			continue
		}
		if _, forked := d.best.Mark.ForkedFrom(s.Current, s.Last); forked {
			s.class = classForeign
		} else if s.class == classVoter && d.leftBehind(s) {
			s.class = classNonVoter
		}
	}
}

func (d *decision) classOf(s *State) class {
	switch {
	case s.partial:
		return classUnknown
	case s.queryErr != nil:
		return classSilent
	case d.otherEnsemble(s):
		return classForeign
	case d.empty(s):
		return classEmpty
	case s.Abstains, s.Excluded != "":
		return classNonVoter
	}
	return classVoter
}

// empty reports whether a server has no history that loads.
func (d *decision) empty(s *State) bool {
	if s.Abstains {
		return s.Last == 0 || s.Doubt == nil || !s.Doubt.loads()
	}
	return d.written && s.reportsData() && s.Last == 0 && s.Leader == 0 && s.State != Leaving
}

// survives reports whether a server has data with which the ensemble can continue. The argument may be nil.
func survives(s *State) bool { return s != nil && (s.class == classVoter || s.class == classNonVoter) }

// mayVote reports whether a server could help to elect a leader. If its data is unknown, it is assumed to be intact.
func mayVote(s *State) bool { return s.class == classVoter || s.class == classUnknown }

func undoubted(s *State) bool { return !s.Abstains }

func intact(s *State) bool {
	return s.Excluded != cluster.ExcludedDigest && s.Excluded != cluster.ExcludedStandaloneData
}
