package peer

import (
	"fmt"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file lets an ensemble continue after it has permanently lost a majority of its servers. The survivor with the most recent
// history receives a recovery order and creates a new membership that consists of the survivors, with a version newer than any other.
// The other survivors learn of that membership as they would of any reconfiguration that they missed, and copy that server's data. The
// recovery therefore takes effect on a single disk at a single moment.

// recoverEnsemble executes a recovery order. It may wait.
func (s *looking) recoverEnsemble(e Recover) {
	if err := checkOrder(&e.Order.Mark, s.data.Tree.LastZxid(), s.epochs); err != nil {
		s.answer(e.Answer, err)
		return
	}
	s.identity.storeKnownEnsemble(func(err error) {
		if err != nil {
			s.answer(e.Answer, err)
			return
		}
		s.onDisk(WriteOrder{e.Order}, func(outcome Done) {
			if outcome.Err != nil {
				s.answer(e.Answer, outcome.Err)
				return
			}
			s.executeOrder(e.Answer)
		})
	})
}

// storeKnownEnsemble stores the roster that a server with a lost identity file has learned from others, and then calls done. After a crash
// during the recovery, the server would otherwise lead alone under a new ensemble id. It may wait.
func (id *identity) storeKnownEnsemble(done func(error)) {
	if id.Roster.Confirmed || !id.known.Confirmed {
		done(nil)
		return
	}
	next := id.Identity
	next.Roster = id.known
	id.store(next, done)
}

// checkOrder returns an error unless an order is meant for this history.
func checkOrder(mark *messages.RecoveryMark, last messages.Zxid, epochs Epochs) error {
	if last != mark.LastZxid || epochs.Current != mark.LastEpoch || epochs.Accepted >= mark.Epoch {
		return fmt.Errorf("%w: it expects zxid %v in epoch %d, but this server now has zxid %v in epoch %d and has accepted epoch "+
			"%d; run troupe recover again", ErrOrderOutdated, mark.LastZxid, mark.LastEpoch, last, epochs.Current, epochs.Accepted)
	}
	return nil
}

// executeOrder may wait.
func (s *looking) executeOrder(answer func(error)) {
	s.onDisk(ExecuteOrder{s.members.Kept().Configured}, func(outcome Done) {
		if outcome.Err != nil { // the next start completes the recovery
			s.halt(outcome.Err)
			s.answer(answer, outcome.Err)
			return
		}
		s.loaded(outcome)
		s.then(s.search.start, func() { s.answer(answer, nil) })
	})
}

// recovered takes over the membership of an order that has been executed. It may wait.
func (m *Machine) recovered(order *persistence.RecoveryOrder) {
	m.log(Warn, "ensemble recovered from quorum loss; continuing with this server's data",
		"epoch", order.Mark.Epoch, "zxid", order.Mark.LastZxid, "members", order.Members.String())
	m.members.Replace(order.Members)
	m.members.unannounced = true
	m.members.activate()
}

// noteRecovery reads the mark of the last recovery from the tree.
func (m *Machine) noteRecovery() {
	mark, err := persistence.RecoveryMarkOf(m.data.Tree)
	if err != nil {
		m.log(Error, "failed to read the recovery mark; members that were lost before the recovery will not be rejected", "error", err)
	}
	m.status.Recovery = mark
}

// admitAfterRecovery admits the directory of a server that has just executed a recovery order. It holds the ensemble's data, even if it
// was new or replaced before. It may wait.
func (id *identity) admitAfterRecovery() {
	m, mark := id.m, id.m.status.Recovery
	if mark == nil || mark.Epoch != m.epochs.Current || mark.Server != int(m.config.Self) {
		return
	}
	next := id.Identity
	if !next.Roster.Confirmed && id.known.Confirmed { // the identity file was lost
		next.Roster = id.known
	}
	next.Member, next.SupersededBy, next.OlderDisplaced = true, 0, false
	if e, _ := roster.Entry(next.Roster, m.config.Self); next.Roster.Confirmed && e.Version.Epoch() < mark.Epoch {
		e.Directory, e.Admitted = next.Directory, true
		next.Roster = forgetReturning(roster.Write(next.Roster, e, mark.Epoch), mark, m.members.Current())
	}
	id.tryStore(next)
}

// forgetReturning removes the data directories of the survivors that are not in the recovered membership from a roster. The roster had
// kept those survivors from voting. They now synchronize with the recovered history, and are then added back as members.
func forgetReturning(r messages.Roster, mark *messages.RecoveryMark, members messages.Membership) messages.Roster {
	for _, id := range mark.Survivors {
		if _, member := members.Member(messages.ServerID(id)); !member {
			e, _ := roster.Entry(r, messages.ServerID(id))
			e.Directory, e.Admitted = 0, false
			r = roster.Write(r, e, mark.Epoch)
		}
	}
	return r
}
