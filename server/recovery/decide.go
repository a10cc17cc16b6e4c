package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Decide compares the states of an ensemble's servers and returns a report and a recovery order. The order is nil if recovery is
// unnecessary or impossible, and the report then gives the reason. A server without a state counts as lost. If several states have the
// same server id, Decide uses the most informative one, or the first in case of a tie. However, if any of these states reports a
// leader, there is no recovery. nowMs is the current time in Unix milliseconds. Decide is a pure function.
func Decide(states []State, nowMs int64) (Report, *persistence.RecoveryOrder) {
	d, err := compare(states)
	if err != nil {
		text := err.Error()
		return Report{Obstacle: strings.ToUpper(text[:1]) + text[1:]}, nil
	}
	obstacle := cmp.Or(d.leaderObstacle(), d.unsettled(), d.majorityObstacle(), d.unreachableObstacle(), d.unidentifiedObstacle(0),
		d.doubtObstacle(), d.dataObstacle())
	if d.report.Obstacle = obstacle; obstacle != "" {
		return d.report, nil
	}
	o, obstacle := d.order(nowMs)
	if d.report.Obstacle = obstacle; o == nil {
		return d.report, nil
	}
	d.report.Possible, d.report.DataOf, d.report.Epoch = true, d.best.ID, o.Mark.Epoch
	d.report.Missing = d.missing()
	if d.report.Missing != "" {
		d.report.Missing += d.unreadRecords()
	}
	for i := range d.report.Servers {
		s := &d.report.Servers[i]
		_, s.Stays = o.Members.Member(s.ID)
		s.Rejoins = !s.Stays && d.rejoins(s.ID)
	}
	return d.report, o
}

// decision holds the intermediate results of Decide.
type decision struct {
	states  []State             // this ensemble's servers, and any other server that responds at a member's address
	members messages.Membership // the newest membership that any server knows
	rules   []quorum.Rule       // the quorum rules that a leader election must satisfy
	written bool                // some server of this ensemble has a transaction
	best    *State
	report  Report
}

// compare finds the ensemble, its members, and the server with the newest data.
func compare(states []State) (*decision, error) {
	id, err := ensembleOf(states)
	if err != nil {
		return nil, err
	}
	d := &decision{report: Report{Ensemble: id}}
	for _, s := range states {
		if !s.at.Former || !d.otherEnsemble(&s) { // an address that no member uses may have been reassigned
			d.states = append(d.states, s)
			d.written = d.written || s.Last != 0 && !d.otherEnsemble(&s)
		}
	}
	if err := d.readMembers(); err != nil {
		return nil, err
	}
	d.findBest()
	d.describe()
	return d, nil
}

// ensembleOf returns the id of the ensemble to recover. The id is taken from the servers that the operator specified or, if those have
// no data, from the other servers. It is 0 if no server has an ensemble id.
func ensembleOf(states []State) (messages.EnsembleID, error) {
	for _, asked := range []bool{true, false} {
		var first *State
		for i := range states {
			switch s := &states[i]; {
			case s.Asked != asked || s.Ensemble == 0 || s.Last == 0 || s.at.Former || s.Excluded == cluster.ExcludedOlderEnsemble:
			case first == nil:
				first = s
			case s.Ensemble != first.Ensemble:
				return 0, fmt.Errorf("server %d has data from ensemble %v and server %d from ensemble %v: specify only servers of the ensemble to "+
					"recover",
					first.ID, first.Ensemble, s.ID, s.Ensemble)
			}
		}
		if first != nil {
			return first.Ensemble, nil
		}
	}
	return 0, nil
}

func (d *decision) otherEnsemble(s *State) bool {
	return s.Excluded == cluster.ExcludedOlderEnsemble || s.Ensemble != 0 && d.report.Ensemble != 0 && s.Ensemble != d.report.Ensemble
}

// foreign reports whether a server's data must not be mixed with the data being recovered.
func (d *decision) foreign(s *State) bool {
	if d.best == nil || !s.reportsData() {
		return d.otherEnsemble(s)
	}
	_, forked := d.best.Mark.ForkedFrom(s.Current, s.Last)
	return forked || d.otherEnsemble(s)
}

// readMembers determines the ensemble's membership.
func (d *decision) readMembers() error {
	var proposed messages.Membership
	for i := range d.states {
		s := &d.states[i]
		if s.Members == "" || d.otherEnsemble(s) {
			continue
		}
		m, err := messages.ParseMembership(s.Members)
		if err == nil && s.Proposed != "" {
			var p messages.Membership
			if p, err = messages.ParseMembership(s.Proposed); p.Version > proposed.Version {
				proposed = p
			}
		}
		if err != nil {
			return fmt.Errorf("failed to parse the membership reported by server %d: %w", s.ID, err)
		}
		if m.Version > d.members.Version || len(d.members.Members) == 0 {
			d.members = m
		}
	}
	for _, m := range []messages.Membership{d.members, proposed} {
		if m.Version < d.members.Version || len(m.Members) == 0 {
			continue
		}
		rule, err := quorum.RuleOf(m)
		if err != nil {
			return err
		}
		d.rules = append(d.rules, rule)
	}
	if d.report.Members = d.members.String(); len(d.rules) == 0 {
		return errors.New("no server reports the ensemble's membership")
	}
	return nil
}

// state returns the most informative state of a server, or nil if there is none.
func (d *decision) state(id messages.ServerID) (found *State) {
	rank := func(s *State) int {
		switch {
		case s.earlier, s.partial, d.otherEnsemble(s):
			return 1
		case s.queryErr != nil:
			return 0
		case s.unseen:
			return 2
		}
		return 3
	}
	for i := range d.states {
		if s := &d.states[i]; s.ID == id && (found == nil || rank(s) > rank(found)) {
			found = s
		}
	}
	return found
}

// empty reports whether a server has no history that loads.
func (d *decision) empty(s *State) bool {
	if s.Abstains {
		return s.Last == 0 || s.Doubt == nil || !s.Doubt.Usable
	}
	return d.written && s.reportsData() && s.Last == 0 && s.Leader == 0 && s.State != Leaving
}

// survives reports whether a server has data with which the ensemble can continue.
func (d *decision) survives(s *State) bool {
	return s != nil && s.queryErr == nil && !s.partial && !d.empty(s) && !d.foreign(s)
}

// mayVote reports whether a server could help to elect a leader. If its data is unknown, it is assumed to be intact.
func (d *decision) mayVote(s *State) bool {
	return s.earlier || s.partial || (d.survives(s) && votes(s) && !d.leftBehind(s))
}

// findBest chooses the server with the best data among current and former members. A server with a digest mismatch is the last resort.
func (d *decision) findBest() {
	var candidates []*State
	for i := range d.states {
		candidates = append(candidates, &d.states[i])
	}
	// The comparison with a partial history is not transitive. The best complete history is therefore found first, and rules out all
	// that are older, even if they have a higher zxid than the newest partial one.
	slices.SortStableFunc(candidates, func(a, b *State) int { return prefer(a, b, (*State).incomplete) })
	var best, complete *State
	for _, s := range candidates {
		if s != d.state(s.ID) || !d.survives(s) || s.unseen {
			continue
		}
		if complete != nil && intact(complete) && compareHistories(s, complete) < 0 {
			continue
		}
		if best == nil || cmp.Or(prefer(s, best, intact), compareHistories(s, best), compareStandalone(s, best),
			prefer(s, best, undoubted), prefer(s, best, d.isMember)) > 0 {
			best = s
		}
		if !best.incomplete() {
			complete = best
		}
	}
	d.best = best
}

func undoubted(s *State) bool { return !s.Abstains }

func votes(s *State) bool { return !s.Abstains && s.Excluded == "" }

func intact(s *State) bool {
	return s.Excluded != cluster.ExcludedDigest && s.Excluded != cluster.ExcludedStandaloneData
}

func (d *decision) isMember(s *State) bool {
	_, ok := d.members.Member(s.ID)
	return ok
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

// quorum reports whether the servers that satisfy the given predicate are enough to elect a leader.
func (d *decision) quorum(holds func(*State) bool) bool {
	for _, rule := range d.rules {
		if !rule.Quorum(func(id messages.ServerID) bool { s := d.state(id); return s != nil && holds(s) }) {
			return false
		}
	}
	return true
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
		switch {
		case d.otherEnsemble(s):
			return fmt.Sprintf("Server %d serves another ensemble, %v, at the address of a member%s: stop it first", s.ID, s.Ensemble, where)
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
	if !d.quorum(d.mayVote) {
		return ""
	}
	return majorityPresent + d.electionAdvice()
}

// dataObstacle explains why no server's data can be chosen, or returns "" if d.best can be used.
func (d *decision) dataObstacle() string {
	for i := range d.states {
		if s := &d.states[i]; s.earlier && !s.at.Former {
			return fmt.Sprintf("Server %d runs an early 0.1 build, which cannot report the state of its data: stop it, and start this release "+
				"with its data",
				s.ID)
		}
	}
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

// missing describes the writes that may exist only on the lost servers, or returns "" if no such writes are possible.
func (d *decision) missing() string {
	lost := func(id messages.ServerID) bool { s := d.state(id); return !d.survives(s) || s.incomplete() }
	var gone []string
	for _, m := range d.members.Members {
		if lost(m.ID) && m.Role == messages.Participant {
			gone = append(gone, strconv.Itoa(int(m.ID)))
		}
	}
	for _, rule := range d.rules {
		if !rule.Quorum(lost) {
			continue
		}
		after := d.best.Last.String()
		if t := timeOf(d.best.LastMs); t != nil {
			after += " at " + t.Format(time.RFC3339)
		}
		return fmt.Sprintf("writes after %s, if servers %s acknowledged any that reached none of the survivors", after, strings.Join(gone, ", "))
	}
	return ""
}
