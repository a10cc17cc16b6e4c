package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster"
)

// checks is a set of the functions that look for obstacles.
type checks int

const (
	deciding   checks = 1 << iota // Decide
	rechecking                    // Recheck
	confirming                    // Confirm, which does not know the survivors' histories

	always = deciding | rechecking | confirming
)

// obstacles lists the reasons against a recovery. The first that applies is reported.
var obstacles = []struct {
	describe  func(*decision) string // returns "" if the obstacle does not apply
	in        checks
	temporary bool // a stored order waits for its end, and is not withdrawn
}{
	{describe: (*decision).leaderObstacle, in: always},
	{describe: (*decision).unsettled, in: always, temporary: true},
	{describe: (*decision).cutOffObstacle, in: confirming},
	{describe: (*decision).majorityObstacle, in: deciding | rechecking},
	{describe: (*decision).unreachableObstacle, in: deciding | rechecking},
	{describe: (*decision).unidentifiedObstacle, in: always},
	{describe: (*decision).doubtObstacle, in: deciding | rechecking, temporary: true},
	{describe: (*decision).dataObstacle, in: deciding},
	{describe: (*decision).superseded, in: rechecking},
	{describe: (*decision).lossObstacle, in: deciding | rechecking},
}

// firstObstacle returns "" if the check finds none.
func (d *decision) firstObstacle(check checks) (text string, temporary bool) {
	for _, o := range obstacles {
		if o.in&check == 0 {
			continue
		}
		if text := o.describe(d); text != "" {
			return text, o.temporary
		}
	}
	return "", false
}

// leaderObstacle describes a server that is serving under a leader, or returns "" if there is none.
func (d *decision) leaderObstacle() string {
	for i := range d.states {
		s := &d.states[i]
		if !s.hasLeader() || s.Syncing {
			continue
		}
		where := ""
		if at := s.answeredAt(); at != "" {
			where = " (reported by " + at + ")"
		}
		switch leader := d.state(s.Leader); {
		case d.otherEnsemble(s):
			return fmt.Sprintf("Server %d serves another ensemble, %v, at the address of a member%s: stop it first", s.ID, s.Ensemble, where)
		case s.Leader != 0 && (leader == nil || leader.queryErr != nil):
			return fmt.Sprintf("There is nothing to recover: server %d is the ensemble's leader%s. If that server is lost, try again once the "+
				"others have noticed it, which can take syncLimit", s.Leader, where)
		case s.Leader != 0:
			return fmt.Sprintf("There is nothing to recover: server %d is the ensemble's leader%s", s.Leader, where)
		}
		return fmt.Sprintf("There is nothing to recover: the server at %s serves clients (%s)", s.answeredAt(), s.State)
	}
	return ""
}

// unsettled describes a server that is changing roles, so that its data and leader are not known yet. It returns "" if there is none.
func (d *decision) unsettled() string {
	for i := range d.states {
		switch s := &d.states[i]; {
		case s.Syncing:
			return fmt.Sprintf("Server %d has just elected server %d: try again in a moment", s.ID, s.Leader)
		case s.State == Leaving && slices.Contains(temporaryExclusions, s.Excluded) && !d.otherEnsemble(s):
			return fmt.Sprintf("Server %d has just lost its leader: try again in a moment", s.ID)
		}
	}
	return ""
}

const majorityPresent = "There is nothing to recover: a majority of the ensemble is available and can elect a leader by itself. "

func (d *decision) majorityObstacle() string {
	if !d.quorum(mayVote) {
		return ""
	}
	return majorityPresent + d.electionAdvice()
}

// dataObstacle explains why no server's data can be chosen, or returns "" if d.best can be used.
func (d *decision) dataObstacle() string {
	if d.best == nil && slices.ContainsFunc(d.states, func(s State) bool { return s.Excluded == cluster.ExcludedDamaged }) {
		return "No server can load the ensemble's data, but the damaged servers still have their files. Run troupe status for the errors, and " +
			"follow \"No intact copy\" in troupe help disaster-recovery"
	}
	if d.best == nil {
		return "None of the surviving servers has the ensemble's data. Restore from a backup instead"
	}
	for i := range d.states {
		s := &d.states[i]
		related := !d.otherEnsemble(s) || s.Excluded == cluster.ExcludedOlderEnsemble // a recovery changes the id if no survivor knows it
		if related && !d.empty(s) && !d.best.Mark.Continues(s.Mark) {
			return fmt.Sprintf("Servers %d and %d were recovered separately, and each may have writes that the other lacks: decide which server's "+
				"data to keep, then stop the other server and leave it out of the command", d.best.ID, s.ID)
		}
	}
	return ""
}

// electionAdvice explains what prevents a majority from electing a leader.
func (d *decision) electionAdvice() string {
	var apart []string
	for i := range d.states {
		s := &d.states[i]
		for j := range d.states {
			o := &d.states[j]
			if s.State == Looking && o.State == Looking && s.ID < o.ID && !s.Contacts[o.ID].Up && !o.Contacts[s.ID].Up {
				apart = append(apart, fmt.Sprintf("%d and %d", s.ID, o.ID))
			}
		}
		if s.partial && s == d.state(s.ID) && d.isMember(s) {
			return unreachableRemedy(s)
		}
	}
	if slices.ContainsFunc(d.states, func(s State) bool { return s.State == Stopped }) {
		return "Start these servers"
	}
	if len(apart) > 0 {
		return "There is no connection between the election ports of servers " + strings.Join(apart, ", ") +
			"; check firewalls, host names, certificates and the servers' logs"
	}
	return "They may have only just connected: try again in a moment, or check their logs"
}
