package recovery

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
)

// A member that doubts its files does not vote, but may have the newest history. If that history loads, it is compared like any other.
// Otherwise there is no recovery until the operator has made it load, or has given it up by stopping the member.

// Doubt describes the history of a member that abstains. See persistence.Doubt.
type Doubt struct {
	Cause  string                  `json:"cause,omitempty"`
	Reason persistence.DoubtReason `json:"reason,omitempty"` // "" if its files pass their checks
	// Recorded is a zxid that its log is known to have reached, or 0. State.Last is the end of the history that it can read.
	Recorded   messages.Zxid `json:"recorded_zxid,omitempty"`
	Closed     bool          `json:"closed,omitempty"`     // no transaction follows Recorded
	Unrecorded bool          `json:"unrecorded,omitempty"` // that record is lost
	Unsynced   bool          `json:"unsynced,omitempty"`   // it has given up its vote until it has synchronized with a leader
}

func (d *Doubt) loads() bool { return d.Reason == "" || d.Reason.HistoryLoads() }

func (d *Doubt) complete() bool {
	return d.Reason == persistence.DoubtPromiseLost && !d.Unrecorded && !d.Unsynced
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
		s.Doubt = &Doubt{
			Cause: d.Error(), Reason: d.Reason, Recorded: d.Recorded, Closed: d.Closed, Unrecorded: d.Unrecorded, Unsynced: !mayVote,
		}
	case !mayVote:
		s.Abstains = true
		s.Doubt = &Doubt{Unsynced: true}
	case c.Abstains: // its data directory is not allowed to vote
		s.Excluded = cmp.Or(s.Excluded, cluster.ExcludedNewDirectory)
	}
}

// incomplete reports whether a server may lack transactions that it has acknowledged.
func (s *State) incomplete() bool { return s.Abstains && (s.Doubt == nil || !s.Doubt.complete()) }

// doubtObstacle describes a server whose history cannot be chosen but may be newer than d.best, or returns "" if there is none.
func (d *decision) doubtObstacle() string {
	const giveUp = "To give up its data instead, stop it"
	for i := range d.states {
		s := &d.states[i]
		newer := s.Last != 0 && (d.best == nil || d.rank(s, d.best) > 0)
		switch {
		case !s.Abstains || s.class == classForeign:
		case s.Doubt == nil:
			if newer || s.Excluded == cluster.ExcludedDamaged {
				return fmt.Sprintf("Server %d may have the newest data, but its release cannot recover from it: restart it with this release. %s",
					s.ID, giveUp)
			}
		case s.Doubt.Reason.HidesFiles():
			return fmt.Sprintf("Server %d may have the newest data, but cannot access it: mount its volumes, or correct their owner and "+
				"permissions. %s. The error is: %s", s.ID, giveUp, text.Printable(s.Doubt.Cause))
		case newer && !s.Doubt.loads() && d.best != nil:
			return fmt.Sprintf("Server %d has newer data than server %d, up to %v, but its files are damaged: follow \"No intact copy\" in "+
				"troupe help disaster-recovery. %s. The error is: %s", s.ID, d.best.ID, s.Last, giveUp, text.Printable(s.Doubt.Cause))
		}
	}
	return ""
}

// unreadRecords returns a sentence for each server whose files may have transactions after the end of the history that it can load.
func (d *decision) unreadRecords() string {
	var str strings.Builder
	for i := range d.states {
		if s := &d.states[i]; s != d.best && s.incomplete() && s.Doubt != nil && s.Doubt.Reason != "" {
			fmt.Fprintf(&str, ". Server %d may have later writes that it cannot load, so try to restore its files first: %s",
				s.ID, text.Printable(s.Doubt.Cause))
		}
	}
	return str.String()
}
