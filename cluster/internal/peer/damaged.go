package peer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// damaged is the state of a member that cannot load its files. It repairs itself as an operator would replace its disk:
//
//  1. It abstains, and changes none of the files. The cause may be transient or shared by all members, so it keeps trying to load them.
//  2. It waits until the others have elected a leader. That quorum does not include this server, so it has every committed transaction.
//  3. If it still cannot load its files, it moves its history aside and gives the directory a new id (persistence.Store.Repair).
//  4. It follows the leader as a new directory, which votes only after it has synchronized. Package roster explains why it is then safe to
//     have forgotten promises and acknowledgments.
//
// If too few members are intact to elect a leader, the files stay as they are, and the member reports the history that it can read. It
// keeps that history under a new id (persistence.Store.Salvage) if a recovery order chooses it, or if it has only lost a promise. An
// error of permissions or mounting is never repaired.
type damaged struct {
	*Machine
	leaderFound bool // the files are being tried for the last time
}

// reloadDue is the timer event to try the damaged files again.
type reloadDue struct{ state *damaged }

// reloadInterval is the time between two attempts to load damaged files.
const reloadInterval = 10 * time.Second

// loadFailed waits for a repair, or halts if no other server could provide the data. It may wait.
func (m *Machine) loadFailed(err error) {
	doubt, ok := errors.AsType[*persistence.Doubt](err)
	if !ok || m.following.active() || (!lostOnlyPromise(doubt) && !m.mayHaveOtherVoters()) {
		m.halt(err)
		return
	}
	previous, retried := m.state.(*damaged)
	leaderFound := retried && previous.leaderFound
	s := &damaged{Machine: m}
	m.state, m.identity.damage = s, doubt
	m.after(reloadInterval, reloadDue{s})
	m.dropData()
	m.then(func() {
		switch {
		case s.mayRenew(), leaderFound && lostOnlyPromise(doubt):
			s.repair(Salvage{Doubt: doubt, Renewal: m.config.Random()})
		case leaderFound && !doubt.NeedsOperator():
			s.repair(Repair{Cause: doubt, Renewal: m.config.Random()})
		default:
			s.seekLeader()
		}
	})
}

func lostOnlyPromise(d *persistence.Doubt) bool { return d.Reason == persistence.DoubtPromiseLost }

// mayRenew reports whether a member that has only lost a promise can use a new id without a leader: every voter is present for a roll
// call, or the operator lets the directory vote without admission. The new id hides the doubt from the roll call, so this server checks
// now that no acknowledged write can be missing.
func (s *damaged) mayRenew() bool {
	doubt := s.identity.damage
	if !lostOnlyPromise(doubt) || s.identity.barred() {
		return false
	}
	roll, _ := s.attendance.roll()
	if doubt.Unrecorded && s.mayHaveOtherVoters() {
		roll.Incomplete = []messages.ServerID{s.config.Self}
	}
	return s.identity.Trusted || (len(roll.Absent()) == 0 && roll.LostQuorum() == nil)
}

// salvageFor executes a recovery order after the files have been tried again. It may wait.
func (m *Machine) salvageFor(e Recover) {
	if s, ok := m.state.(*damaged); ok && m.identity.damage.Reason.HistoryLoads() {
		doubt := m.identity.damage
		if err := checkOrder(&e.Order.Mark, doubt.Last, Epochs{Accepted: doubt.Accepted, Current: doubt.Current}); err != nil {
			m.answer(e.Answer, err)
			return
		}
		s.repair(Salvage{Doubt: doubt, Renewal: m.config.Random()})
	}
	m.then(func() {
		if m.identity.damage != nil {
			m.answer(e.Answer, fmt.Errorf("this server cannot load its files: %w", m.identity.damage))
			return
		}
		m.state.handle(e)
	})
}

// fence gives up the vote, unless the files have changed since the recovery compared them: the operator may just have restored them. They
// are not read again for a repeated request, so that the retries of a recovery succeed even if loading takes long. It may wait.
func (s *damaged) fence(e Fence) {
	compared := s.identity.damage
	if s.in.MayVote {
		s.reload()
	}
	s.then(func() {
		if now := s.identity.damage; now == nil || now.Last != compared.Last || now.Reason.HidesFiles() {
			s.outdated(e)
			return
		}
		s.onDisk(WithdrawVote{}, func(outcome Done) { s.answer(e.Answer, outcome.Err) })
	})
}

// doubt describes a member whose history has just been loaded, but whose membership is lost.
func (ms *membership) doubt(epochs Epochs) *persistence.Doubt {
	doubt := persistence.Doubt{Err: ms.damage, Accepted: epochs.Accepted, Current: epochs.Current, Last: ms.m.data.Tree.LastZxid()}
	doubt.Mark, _ = persistence.RecoveryMarkOf(ms.m.data.Tree)
	doubt.Reason = persistence.DoubtRecordLost
	if disk.Denied(ms.damage) {
		doubt.Reason = persistence.DoubtInaccessible
	}
	return &doubt
}

// mayHaveOtherVoters uses the roster if the membership is lost, because the configuration of a founder may list only itself.
func (m *Machine) mayHaveOtherVoters() bool {
	lost := m.members.damage != nil || m.members.missing
	if lost && m.identity.mayHaveHadPeers() {
		return true
	}
	return slices.ContainsFunc(m.members.Current().Voters(), func(id messages.ServerID) bool { return id != m.config.Self })
}

// seekLeader may wait.
func (s *damaged) seekLeader() {
	s.search.prepare(0, func(start election.Start) { s.send(Election, start) })
}

func (s *damaged) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		s.seekLeader()
	case reloadDue:
		if e.state == s {
			s.reload()
		}
	case Recover:
		s.reload()
		s.then(func() { s.salvageFor(e) })
	case Fence:
		s.fence(e)
	case *messages.Elected:
		if !s.identity.barred() && !s.identity.damage.NeedsOperator() && e.Leader != s.config.Self && s.mayHaveHistory(e.Leader) {
			s.leaderFound = true
			s.reload()
		}
	default:
		s.outdated(event)
	}
}

// mayHaveHistory reports whether an election shows that the winner has the ensemble's data. Once every roster is lost, nothing keeps empty
// servers from electing each other.
func (s *damaged) mayHaveHistory(leader messages.ServerID) bool {
	c := s.attendance.credentials[leader]
	return c == nil || c.Member || s.identity.known.Confirmed || !s.identity.Member
}

// repair runs a Repair or a Salvage. It may wait.
func (s *damaged) repair(task Task) {
	s.onDisk(task, func(outcome Done) {
		switch {
		case errors.Is(outcome.Err, disk.ErrFull): // the timer leads to the next attempt
			s.log(Error, "failed to repair the damaged files; free some disk space", "error", outcome.Err)
		case outcome.Err != nil:
			s.halt(outcome.Err)
		case lostOnlyPromise(s.identity.damage):
			s.reload()
		default:
			s.members.damage = nil
			s.then(s.members.tryStore, s.reload)
		}
	})
}

// reload reads again what has been unreadable or has been repaired, and then looks for a leader if the data can be loaded. It may wait.
func (s *damaged) reload() {
	s.onDisk(ReadFiles{}, func(outcome Done) {
		if disk.Denied(outcome.Err) {
			doubt := *s.identity.damage
			doubt.Reason = persistence.DoubtInaccessible
			doubt.Err = outcome.Err
			outcome.Err = &doubt
		}
		if outcome.Err != nil {
			s.loadFailed(outcome.Err)
			return
		}
		files := outcome.Result.(Files)
		if s.members.damage != nil && files.MembersErr == nil && files.MembersFound {
			s.members.reload(files)
		}
		if files.Identity.Directory != s.identity.Directory {
			s.then(func() { s.identity.load(files.Identity) }, func() { s.send(Election, election.Reconnect{}) })
		}
		s.then(func() { s.load(nil, s.look) })
	})
}

// reload uses a stored membership that is readable again, unless other servers have reported a newer one meanwhile. It may wait.
func (ms *membership) reload(files Files) {
	learned := ms.Current()
	ms.load(files)
	ms.unannounced = true
	if ms.Commit(learned) {
		ms.tryStore()
	}
}

// damageReason returns the reason and the remedy for a server that waits for a repair.
func (id *identity) damageReason() string {
	if id.damage.NeedsOperator() {
		return fmt.Sprintf("server %d cannot load its files, and changes nothing until they are accessible: mount their volume, or correct "+
			"their owner and permissions. The error is: %v", id.m.config.Self, id.damage)
	}
	missing := ""
	if d := id.damage; d.Recorded > d.Last {
		missing = fmt.Sprintf(" Its log had reached %v, but it can read only up to %v.", d.Recorded, d.Last)
	}
	return fmt.Sprintf("server %d cannot load its files, and repairs them as soon as the other members have a leader.%s First mount or "+
		"restore the files. If they are permanently lost and too few members are intact, troupe recover --dry-run shows what a recovery "+
		"would discard; if none is, see \"No intact copy\" in troupe help disaster-recovery. The error is: %v",
		id.m.config.Self, missing, id.damage)
}
