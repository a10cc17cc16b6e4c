package peer

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// attendance decides whether an election may lead to a roll call (zab/leader_roll_call.go). If so, servers with new directories take part
// in it. Their votes only start the term, and the leader checks the rule again with their promises.
type attendance struct {
	m *Machine

	credentials map[messages.ServerID]*messages.Credentials // from the last handshake that succeeded
	members     map[messages.ServerID]string                // the membership that each present server knows
	answering   bool                                        // the current search was started for a roll call
	failed      int                                         // consecutive roll calls that have left this server with a partial history
}

// maxFailedRollCalls ends a server's attempts. Only the leader learns that several histories are partial, and then ends its term.
const maxFailedRollCalls = 5

func (a *attendance) hasPartialHistory() bool {
	return !a.m.in.MayVote && roster.HasHistory(a.m.identity.credentials(), a.m.identity.known)
}

func (a *attendance) roleEnded() {
	if a.answering && a.hasPartialHistory() {
		a.failed++
	} else {
		a.failed = 0
	}
}

func newAttendance(m *Machine) attendance {
	return attendance{m: m, credentials: map[messages.ServerID]*messages.Credentials{}, members: map[messages.ServerID]string{}}
}

func (a *attendance) met(other *messages.Credentials) { a.credentials[other.Server] = other }

func (a *attendance) forgetPresent() { clear(a.members) }

// present records whether another server takes part in elections. It may wait.
func (a *attendance) present(e ServerPresent) {
	if e.Members != "" && a.members[e.ID] == "" { // a server that returns may let the next roll call succeed
		a.failed = 0
	}
	if e.Members == "" {
		delete(a.members, e.ID)
	} else {
		a.members[e.ID] = e.Members
	}
	a.m.members.adoptUnversioned(e.ID, e.Members)
	a.m.then(a.m.identity.logMissingFounders, a.changed)
}

// changed updates the reason why this server waits, and restarts its search if its vote has to change. It may wait.
func (a *attendance) changed() {
	m := a.m
	if s, ok := m.state.(*damaged); ok && s.mayRenew() {
		s.reload()
		return
	}
	if m.status.Candidacy == nil || !m.status.Candidacy.Abstains {
		return
	}
	m.identity.publish()
	m.status.show()
	if a.callsRoll() != a.answering {
		m.identity.standingChanged()
	}
}

// rollToAnswer is like roll. The servers that have acknowledged a proposed membership need a quorum of it, so a directory that is not
// admitted also answers a roll call for one of which it has only heard. That membership may have been abandoned, so it neither delays a
// roll call that is needed anyway, nor makes an admitted leader start one.
func (a *attendance) rollToAnswer() (roll *roster.Roll, differing []messages.ServerID) {
	id := &a.m.identity
	roll, differing = a.roll()
	heard := a.m.members.proposal().Rule
	if heard == nil || roll.Needed() || roster.StandingOf(id.credentials(), id.known) == roster.Voting {
		return roll, differing
	}
	return a.roll(heard)
}

// roll returns the present voters, including those of further rules. A server that lists other voters than this one is not among them, and
// is returned in differing.
func (a *attendance) roll(further ...quorum.Rule) (roll *roster.Roll, differing []messages.ServerID) {
	m := a.m
	current := a.m.members.Located()
	rules, _ := m.members.Rules() // an invalid membership stops the server elsewhere, and without rules no roll call is needed
	roll = &roster.Roll{
		Roster: m.identity.known, Members: current, Rules: append(rules, further...),
		Present: map[messages.ServerID]*messages.Credentials{m.config.Self: m.identity.credentials()},
	}
	for _, voter := range roll.Voters() {
		text, present := a.members[voter]
		if !present {
			continue
		}
		// Addresses are not compared, because each server may have a wildcard in its own line.
		if theirs, err := messages.ParseMembership(text); err != nil || !slices.Equal(theirs.Voters(), current.Voters()) {
			differing = append(differing, voter)
			continue
		}
		roll.Present[voter] = a.credentials[voter]
	}
	return roll, differing
}

// callsRoll reports whether the next term must and may start with a roll call.
func (a *attendance) callsRoll() bool {
	m, id := a.m, &a.m.identity
	if !id.known.Confirmed || m.following.active() || id.barred() || id.dataInDoubt() {
		return false
	}
	roll, _ := a.rollToAnswer()
	return slices.Contains(roll.Voters(), m.config.Self) && len(roll.Absent()) == 0 && roll.Needed() && roll.Obstacle() == ""
}

// mayLead reports whether this server's history counts in a roll call.
func (a *attendance) mayLead() bool {
	return a.m.in.MayVote && roster.HasHistory(a.m.identity.credentials(), a.m.identity.known)
}

// answer lets a server that would abstain take part in an election for a roll call. Without a history that counts, it supports any other
// candidate whose history is at least as new.
//
// A damaged server counts as absent, because it would give up its files for the winner, who has no quorum that could vouch for its history.
func (a *attendance) answer(start *election.Start) {
	damage := a.m.identity.damage
	start.Absent = (damage != nil && !lostOnlyPromise(damage)) || (a.failed >= maxFailedRollCalls && a.hasPartialHistory())
	start.RollCall = a.callsRoll()
	a.answering = start.Abstain && start.RollCall
	if !a.answering {
		return
	}
	if a.hasPartialHistory() {
		start.Readable = election.History{Epoch: start.Vote.Epoch, Last: start.Vote.Zxid, Partial: true}
		roll, _ := a.roll()
		roll.Incomplete = []messages.ServerID{a.m.config.Self}
		// The others do not know of this loss, and their futile terms would keep troupe recover waiting.
		if start.Absent || roll.Obstacle() != "" {
			start.Absent = true
			return
		}
	}
	a.m.log(Warn, "too few admitted data directories are left, but every voter is present: electing the server with the newest history")
	start.Abstain = false
	if !a.mayLead() {
		start.Vote.Epoch, start.Vote.Zxid = 0, 0
	}
}

// exclusion returns the exclusion of a server whose directory is not admitted, with the reason why it waits.
func (a *attendance) exclusion() *Exclusion {
	m, e := a.m, &Exclusion{Kind: ExcludedNewDirectory}
	isNew := fmt.Sprintf("the data directory of server %d is new to ensemble %v", m.config.Self, m.identity.known.Ensemble)
	roll, differing := a.rollToAnswer()
	absent := roll.Absent()
	switch {
	case m.status.State != messages.Looking || !roll.Needed() || (len(absent) == 0 && roll.Obstacle() == ""):
		e.Reason = isNew + "; the server votes once it has synchronized with a leader and the other members have admitted the directory"
	case len(differing) > 0:
		e.Reason = fmt.Sprintf("%s, and the voters differ in the membership of %s: give all members the same server.N lines and restart them",
			isNew, roster.Servers(differing))
	case len(absent) > 0 && !slices.ContainsFunc(absent, a.hasHadDirectory):
		e.Command = "troupe status --watch"
		e.Reason = fmt.Sprintf("%s, and so many voters are new that they can only be admitted together: start %s too. If that is "+
			"permanently impossible, run troupe recover", isNew, roster.Servers(absent))
	case len(absent) > 0:
		e.Reason = fmt.Sprintf("%s and cannot be admitted without %s, which may have newer data and must be running, connected and intact. "+
			"If that is permanently impossible, run troupe recover", isNew, roster.Servers(absent))
	default:
		e.Command = "troupe recover"
		e.Reason = fmt.Sprintf("%s: %s. Start those servers with their former data directories or, if those are permanently lost, run %s to "+
			"continue with the newest remaining data", isNew, roll.Obstacle(), e.Command)
	}
	return e
}

func (a *attendance) hasHadDirectory(id messages.ServerID) bool {
	entry, _ := roster.Entry(a.m.identity.known, id)
	return entry.Directory != 0
}

// indispensable reports whether no transaction can be committed without this server under the memberships that it knows. A roll call then
// knows that its history is complete.
func (id *identity) indispensable() bool {
	rules, _ := id.m.members.Rules()
	others := func(server messages.ServerID) bool { return server != id.m.config.Self }
	return len(rules) > 0 && !slices.ContainsFunc(rules, func(rule quorum.Rule) bool { return rule.Quorum(others) })
}

// noteIndispensable records a change of the result of indispensable after a reconfiguration. It may wait.
func (id *identity) noteIndispensable() {
	next := id.Identity
	next.Indispensable = id.m.status.State != messages.Looking && id.indispensable()
	if next.Indispensable != id.Indispensable {
		id.tryStore(next)
	}
}
