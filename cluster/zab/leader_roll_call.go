package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// A term starts with a roll call if too few admitted directories are left for a quorum. Until the roll call is complete, every step needs
// every voter:
//
//  1. All voters promise the epoch. The leader yields to a newer history, and checks that the present directories may stand in for the
//     admitted ones.
//  2. All voters synchronize. Only then is the roster changed, because any quorum of its directories may elect the next leader.
//  3. All voters store the new entries, after which no present server accepts a former directory. The entries are then admitted.
//
// The section "Roll call" in cluster/DESIGN.md has the argument.

// rollCallGap is the number of epochs that a roll call skips after the last transaction. The directories that are gone may have used
// later epochs, and clients may have seen their zxids.
const rollCallGap = 100

// rollCall is the progress of a roll call.
type rollCall struct {
	open    bool
	entered bool // the roster has an entry for each voter's directory
}

// everyVoter reports whether every other voter is connected and has a property.
func (l *Leader) everyVoter(has func(*learnerState) bool) bool {
	for _, rule := range l.rules {
		for _, id := range rule.Voters() {
			if s := l.learners[id]; id != l.self && (s == nil || s.observer || !has(s)) {
				return false
			}
		}
	}
	return true
}

// standsIn reports whether a roll call counts the history of a learner whose directory is not admitted.
func (l *Leader) standsIn(s *learnerState) bool {
	return l.roll.open && roster.HasHistory(s.credentials, l.roster.current)
}

// rollPromised reports whether all voters have promised the epoch and may be admitted. It ends the term if they may not.
func (l *Leader) rollPromised() bool {
	if !l.everyVoter(func(s *learnerState) bool { return s.phase >= learnerPromised }) {
		return false
	}
	roll := roster.Roll{
		Roster: l.roster.current, Members: l.members, Rules: l.rules,
		Present: map[messages.ServerID]*messages.Credentials{l.self: &l.roster.Credentials},
	}
	l.each(func(s *learnerState) {
		// No voter had accepted this epoch before, so a promise that does not count indicates lost data.
		if roll.Present[s.id] = s.credentials; !s.fresh {
			roll.Incomplete = append(roll.Incomplete, s.id)
		}
	})
	obstacle := roll.Obstacle()
	if obstacle != "" {
		l.end("%s; see troupe recover", obstacle)
	}
	return obstacle == ""
}

// continueRollCall takes the next step after the promises, and reports whether the roll call is complete.
func (l *Leader) continueRollCall() bool {
	r := &l.roster
	if !l.everyVoter(func(s *learnerState) bool { return s.phase >= learnerSynced }) {
		return false
	}
	if !l.roll.entered {
		l.roll.entered = true
		l.eachVotersDirectory(l.enter)
	}
	l.publishRoster()
	stored := func(s *learnerState) bool { return s.credentials == nil || s.saved == r.published.Serial }
	if r.saved != r.published.Serial || !l.everyVoter(stored) {
		return false
	}
	l.eachVotersDirectory(l.admit)
	l.roll.open = false
	return true
}

// eachVotersDirectory calls f for each voter whose present directory is not admitted in the roster.
func (l *Leader) eachVotersDirectory(f func(messages.ServerID, messages.DirectoryID)) {
	all := []*messages.Credentials{&l.roster.Credentials}
	l.each(func(s *learnerState) { all = append(all, s.credentials) })
	for _, c := range slices.DeleteFunc(all, func(c *messages.Credentials) bool { return c == nil || !l.voter(c.Server) }) {
		if e, _ := roster.Entry(l.roster.current, c.Server); e.Directory != c.Directory || !e.Admitted {
			f(c.Server, c.Directory)
		}
	}
}

// endIfVoterLeft ends a roll call that has chosen its epoch if a voter disconnects. That voter could return with another directory.
func (l *Leader) endIfVoterLeft(server messages.ServerID) {
	if l.roll.open && l.phase > leaderDiscovers && l.voter(server) && l.learners[server] != nil {
		l.end("server %d has disconnected, and the new data directories can be admitted only while every voter is present", server)
	}
}
