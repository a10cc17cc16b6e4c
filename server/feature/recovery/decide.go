package recovery

import (
	"errors"
	"fmt"
	"strings"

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
	return DecideAccepting(states, nowMs, "")
}

// DecideAccepting is like Decide, but may discard the transactions in loss, which is the Loss of an earlier report or "".
func DecideAccepting(states []State, nowMs int64, loss string) (Report, *persistence.RecoveryOrder) {
	d, err := compare(states)
	if err != nil {
		text := err.Error()
		return Report{Obstacle: strings.ToUpper(text[:1]) + text[1:]}, nil
	}
	d.acceptedLoss = loss
	if d.report.Obstacle, _ = d.firstObstacle(deciding); d.report.Obstacle != "" {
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
		s.Fenced = s.State != Stopped && d.needsFence(d.state(s.ID), d.best.ID)
	}
	return d.report, o
}

// decision holds the intermediate results of Decide.
type decision struct {
	states   []State             // this ensemble's servers, and any other server that responds at a member's address
	members  messages.Membership // the newest membership that any server knows
	rules    []quorum.Rule       // the quorum rules that a leader election must satisfy
	written  bool                // some server of this ensemble has a transaction
	best     *State
	complete *State // the newest history that is intact and has lost nothing, or nil
	report   Report

	acceptedLoss string                     // see Report.Loss
	rechecked    *persistence.RecoveryOrder // set by Recheck
	cutOff       *State                     // set by Confirm: a member with data that only the command reaches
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
	d.classify()
	d.describe()
	d.describeLoss()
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
		case s.partial, d.otherEnsemble(s):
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

func (d *decision) isMember(s *State) bool {
	_, ok := d.members.Member(s.ID)
	return ok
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
