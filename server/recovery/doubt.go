package recovery

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// A member that doubts its files does not vote, but may have the newest history. If that history loads, it is compared like any other.
// Otherwise there is no recovery until the operator has made it load, or has given it up by stopping the member.

// Doubt describes the history of a member that abstains. See persistence.Doubt.
type Doubt struct {
	Cause   string `json:"cause,omitempty"`
	Usable  bool   `json:"usable,omitempty"`  // the member can execute a recovery order
	Blocked bool   `json:"blocked,omitempty"` // its files are inaccessible, so its history is unknown
	Whole   bool   `json:"whole,omitempty"`   // it has lost no transaction
}

// SetCandidacy copies the history of a server that has no leader. mayVote is the result of its persistence.Store.MayVote.
func (s *State) SetCandidacy(c *cluster.Candidacy, mayVote bool) {
	s.Accepted, s.Current, s.Last, s.Standalone = c.Accepted, c.Current, c.Last, c.Standalone
	if c.Proposed.Version != 0 {
		s.Proposed = c.Proposed.String()
	}
	switch d := c.Doubt; {
	case d != nil:
		s.Abstains, s.Excluded = true, cmp.Or(s.Excluded, cluster.ExcludedDamaged)
		s.Doubt = &Doubt{Cause: d.Error(), Usable: d.Usable, Blocked: d.Blocked, Whole: d.Renewable && mayVote}
	case !mayVote:
		s.Abstains, s.Doubt = true, &Doubt{Usable: true}
	case c.Abstains: // its data directory is not allowed to vote
		s.Excluded = cmp.Or(s.Excluded, cluster.ExcludedNewDirectory)
	}
}

// incomplete reports whether a server may lack transactions that it has acknowledged.
func (s *State) incomplete() bool { return s.Abstains && (s.Doubt == nil || !s.Doubt.Whole) }

// doubtObstacle describes a server whose history cannot be chosen but may be newer than d.best, or returns "" if there is none.
func (d *decision) doubtObstacle() string {
	const giveUp = "To give up its data instead, stop it"
	for i := range d.states {
		s := &d.states[i]
		newer := s.Last != 0 && (d.best == nil || compareHistories(s, d.best) > 0)
		switch {
		case !s.Abstains || d.foreign(s):
		case s.Doubt == nil:
			if newer || s.Excluded == cluster.ExcludedDamaged {
				return fmt.Sprintf("Server %d may have the newest data, but its release cannot recover from it: restart it with this release. %s",
					s.ID, giveUp)
			}
		case s.Doubt.Blocked:
			return fmt.Sprintf("Server %d may have the newest data, but cannot access it: mount its volumes, or correct their owner and "+
				"permissions. %s. The error is: %s", s.ID, giveUp, messages.Printable(s.Doubt.Cause))
		case newer && !s.Doubt.Usable && d.best != nil:
			return fmt.Sprintf("Server %d has newer data than server %d, up to %v, but its files are damaged: follow \"No intact copy\" in "+
				"troupe help disaster-recovery. %s. The error is: %s", s.ID, d.best.ID, s.Last, giveUp, messages.Printable(s.Doubt.Cause))
		}
	}
	return ""
}

// unreadRecords returns a sentence for each server whose files may have transactions after the end of the history that it can load.
func (d *decision) unreadRecords() string {
	var text strings.Builder
	for i := range d.states {
		if s := &d.states[i]; s != d.best && s.incomplete() && s.Doubt != nil && s.Doubt.Cause != "" {
			fmt.Fprintf(&text, ". Server %d may have later writes that it cannot load, so try to restore its files first: %s",
				s.ID, messages.Printable(s.Doubt.Cause))
		}
	}
	return text.String()
}
