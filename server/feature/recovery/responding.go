package recovery

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/members"
)

// A member that responds is not lost. If its data cannot be compared, there is no recovery. If only the rules for data directories keep
// it from voting, it becomes a member again after the recovery.

// ReportWaiting makes a member that has data, but waits for the others before it loads that data, respond to surveys.
func ReportWaiting(calls *members.Calls, id messages.ServerID) {
	calls.Handle(stateCall, func(_ context.Context, _ *members.Request, answer io.Writer) error {
		return json.NewEncoder(answer).Encode(State{ID: id, State: Running})
	})
}

// unreachableObstacle describes a member that responds only at its client or admin port, or returns "" if there is none.
func (d *decision) unreachableObstacle() string {
	for _, m := range d.members.Members {
		if s := d.state(m.ID); s != nil && s.partial {
			return notLost + unreachableRemedy(s)
		}
	}
	return ""
}

// cutOffObstacle describes a member that responds to the command but not to the survivor, or returns "" if there is none.
func (d *decision) cutOffObstacle() string {
	switch {
	case d.cutOff == nil:
		return ""
	case d.quorum(mayVote):
		return majorityPresent + unreachableRemedy(d.cutOff)
	}
	return notLost + unreachableRemedy(d.cutOff)
}

const notLost = "A recovery would give up a member that is still running. "

// unreachableRemedy returns the advice for a running member that the survivors cannot reach.
func unreachableRemedy(s *State) string {
	cause := ""
	if s.cause != "" {
		cause = " (" + text.Printable(s.cause) + ")"
	}
	return fmt.Sprintf("Server %d responds at %s, but the others cannot reach its election port%s: repair the connection or, if it has "+
		"lost its data, stop it", s.ID, s.answeredAt(), cause)
}

// unidentifiedObstacle describes a server that responds at an address from the operator but does not reveal its id. It returns "" if
// there is none.
func (d *decision) unidentifiedObstacle() string {
	tolerated := 0
	if d.rechecked != nil { // a server has no credentials with which to identify the others, so they may be the survivors themselves
		tolerated = d.reporting()
	}
	for i := range d.states {
		if s := &d.states[i]; s.partial && s.ID == 0 {
			if tolerated--; tolerated < 0 {
				return fmt.Sprintf("A server responds at %s but does not report its id, so it may be a member that the others cannot reach: "+
					"check their host names and election ports. If that server has lost its data, stop it; if it is a listed survivor, leave it "+
					"out of --server", s.answeredAt())
			}
		}
	}
	return ""
}

// reporting returns the number of servers that have reported their data.
func (d *decision) reporting() (n int) {
	for i := range d.states {
		if s := &d.states[i]; s == d.state(s.ID) && s.reportsData() {
			n++
		}
	}
	return n
}

// stays reports whether a server can vote in the first election after the recovery. The argument may be nil.
func (d *decision) stays(s *State) bool {
	return s == d.best || (s != nil && s.class == classVoter && !d.keepsStandalone(s))
}

// rejoins reports whether a member that cannot vote now can adopt the recovered history without an operator.
func (d *decision) rejoins(id messages.ServerID) bool {
	s := d.state(id)
	if s == nil || !d.isMember(s) || !s.reportsData() || s.Members == "" || s.at.Former || s.class == classForeign || d.keepsStandalone(s) {
		return false
	}
	return slices.Contains(temporaryExclusions, s.Excluded)
}

// temporaryExclusions do not mean that a server's history conflicts with the ensemble's.
var temporaryExclusions = []cluster.ExclusionKind{"", cluster.ExcludedNewDirectory, cluster.ExcludedReplaced, cluster.ExcludedDamaged}
