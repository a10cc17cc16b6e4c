package zab

import (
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
// cluster/internal/roster/roll.go has the argument. Scenarios: leader/roll_call*.

// rollCallGap is the number of epochs that a roll call skips after the last transaction. The directories that are gone may have used
// later epochs, and clients may have seen their zxids.
const rollCallGap = 100

// promisedRollCall reports whether a voter whose directory is not admitted has accepted a later epoch, as it does in a roll call that
// fails. A much later epoch does not count, because it may belong to a recovery.
func (l *Leader) promisedRollCall(s *learnerState) bool {
	if !s.isNew || s.observer || !l.voter(s.id) || s.accepted <= l.epoch || s.accepted-l.epoch >= 10*rollCallGap {
		return false
	}
	return s.credentials.Empty || roster.HasHistory(s.credentials, l.roster.current)
}

// rollCall is a roll call in progress.
type rollCall struct {
	leader  *Leader
	entered bool // the roster has an entry for each voter's directory
}

// checkPromises reports whether all voters have promised the epoch and may be admitted. It ends the term if they may not.
func (c *rollCall) checkPromises() bool {
	l := c.leader
	if !l.everyVoter(func(s *learnerState) bool { return s.phase >= learnerPromised }) {
		return false
	}
	roll := roster.Roll{
		Roster: l.roster.current, Members: l.lists.located(), Rules: l.rules,
		Present: map[messages.ServerID]*messages.Credentials{l.self: &l.roster.Credentials},
	}
	l.each(func(s *learnerState) {
		roll.Present[s.id] = s.credentials
		// No voter had accepted this epoch before, so a promise that does not count indicates lost data.
		if !s.fresh {
			roll.Incomplete = append(roll.Incomplete, s.id)
		}
	})
	if obstacle := roll.Obstacle(); obstacle != "" {
		l.end("%s; see troupe recover", obstacle)
		return false
	}
	return true
}

// admitVoters takes the next of the steps 2 and 3, and reports whether the roll call is complete.
func (c *rollCall) admitVoters() bool {
	l, r := c.leader, &c.leader.roster
	if !l.everyVoter(func(s *learnerState) bool { return s.phase >= learnerSynced }) {
		return false
	}
	if !c.entered {
		c.entered = true
		c.eachNewDirectory(r.enter)
	}
	r.publish()
	stored := func(s *learnerState) bool { return s.saved == r.published.Serial }
	if r.saved != r.published.Serial || !l.everyVoter(stored) {
		return false
	}
	c.eachNewDirectory(r.admit)
	return true
}

// eachNewDirectory calls f for each voter whose present directory is not admitted in the roster.
func (c *rollCall) eachNewDirectory(f func(messages.ServerID, messages.DirectoryID)) {
	l := c.leader
	all := []*messages.Credentials{&l.roster.Credentials}
	l.each(func(s *learnerState) { all = append(all, s.credentials) })
	for _, present := range all {
		if !l.voter(present.Server) {
			continue
		}
		entry, _ := roster.Entry(l.roster.current, present.Server)
		if entry.Directory != present.Directory || !entry.Admitted {
			f(present.Server, present.Directory)
		}
	}
}

// continueRollCall takes the roll call's next step after the promises, and reports whether the roll call is complete.
func (e *establishment) continueRollCall() bool {
	if !e.roll.admitVoters() {
		return false
	}
	e.roll = nil
	return true
}

// endIfVoterLeft ends a roll call that has chosen its epoch if a voter disconnects. That voter could return with another directory.
func (e *establishment) endIfVoterLeft(server messages.ServerID) {
	l := e.leader
	if e.step > awaitingEpochs && l.voter(server) && l.learners[server] != nil {
		l.end("server %d has disconnected, and the new data directories can be admitted only while every voter is present", server)
	}
}
