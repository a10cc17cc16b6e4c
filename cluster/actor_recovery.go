package cluster

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file lets an ensemble continue after it has permanently lost a majority of its servers. The survivor with the most recent
// history receives a recovery order and creates a new membership that consists of the survivors, with a version newer than any other.
// The other survivors learn of that membership as they would of any reconfiguration that they missed, and copy that server's data. The
// recovery therefore takes effect on a single disk at a single moment.

// Recover asks a server that is looking for a leader to execute a recovery order. The sender has checked that no former member has a
// leader. The peer actor calls Answer once, and Answer must not block.
type Recover struct {
	Order  *persistence.RecoveryOrder
	Answer func(error)
}

// ErrNotLooking is returned by a server that is not currently looking for a leader. A retry may succeed.
var ErrNotLooking = errors.New("this server has a leader or is still leaving its last role; try again")

// ErrOrderOutdated is returned by a server whose history or accepted epoch has changed since the order was created.
var ErrOrderOutdated = errors.New("the recovery order is outdated")

// recoverEnsemble executes a recovery order.
func (s *looking) recoverEnsemble(ctx actor.Context, m Recover) {
	last, mark := s.disk.Tree.LastZxid(), &m.Order.Mark
	if last != mark.LastZxid || s.epochs.current != mark.LastEpoch || s.epochs.accepted >= mark.Epoch {
		m.Answer(fmt.Errorf("%w: it expects zxid %v in epoch %d, but this server now has zxid %v in epoch %d and has accepted epoch %d; run "+
			"troupe recover again", ErrOrderOutdated, mark.LastZxid, mark.LastEpoch, last, s.epochs.current, s.epochs.accepted))
		return
	}
	if err := s.m.Store.OrderRecovery(m.Order); err != nil {
		m.Answer(err)
		return
	}
	err := s.runRecovery(s.disk)
	if err == nil {
		err = s.finishRecovery(s.disk)
	}
	if err != nil { // the next start completes the recovery
		s.closeLog(s.disk)
		s.state = &halted{s.peerActor}
		s.m.Failed(err)
		m.Answer(err)
		return
	}
	s.search(ctx, s.disk)
	m.Answer(nil)
}

// runRecovery executes the stored recovery order, or drops the order if it was created for a different history.
func (a *peerActor) runRecovery(disk *persistence.Recovered) error {
	done, err := a.m.Store.FinishRecovery(disk, a.members.Kept().Configured)
	if err == nil && done != nil {
		a.log.Warn().Uint32("epoch", done.Mark.Epoch).Stringer("zxid", done.Mark.LastZxid).Str("members", done.Members.String()).
			Msg("ensemble recovered from quorum loss; continuing with this server's data")
		a.members.Replace(done.Members)
		a.membersUnsent = true
		a.follow()
	}
	return err
}

// finishRecovery completes a recovery that a crash interrupted, reads both epochs, and records whether the ensemble was ever recovered.
// A stored order that has not been started waits for a Recover message, because the other members may have returned since it was
// written.
func (a *peerActor) finishRecovery(disk *persistence.Recovered) error {
	order, err := a.m.Store.StoredRecovery()
	if order != nil && order.Mark.LastZxid != disk.Tree.LastZxid() {
		err = a.runRecovery(disk)
	}
	if err == nil {
		err = a.readOrigin(disk)
	}
	if err == nil {
		err = a.epochs.read(a.m.Store, disk.Tree.LastZxid())
	}
	a.recoverMembers(disk.Tree)
	a.noteRecovery(disk)
	return err
}

// forgetReturning removes the data directories of the survivors that are not in the recovered membership from a roster. The roster had
// kept those survivors from voting. They now synchronize with the recovered history, and are then added back as members.
func (a *peerActor) forgetReturning(r messages.Roster, mark *messages.RecoveryMark) messages.Roster {
	for _, id := range mark.Survivors {
		if _, member := a.members.Current().Member(messages.ServerID(id)); !member {
			e, _ := roster.Entry(r, messages.ServerID(id))
			e.Directory, e.Admitted = 0, false
			r = roster.Write(r, e, mark.Epoch)
		}
	}
	return r
}

// noteRecovery reads the mark of the last recovery.
func (a *peerActor) noteRecovery(disk *persistence.Recovered) {
	mark, err := persistence.RecoveryMarkOf(disk.Tree)
	if err != nil {
		a.log.Error().Err(err).Msg("failed to read the recovery mark; members that were lost before the recovery will not be rejected")
	}
	a.recovery, a.status.Recovery = mark, mark
}

// leftBehindBackoff is how long a server waits after its leader has rejected it because its data predates a recovery. The delay is long
// because only an operator can fix the problem.
const leftBehindBackoff = 30 * time.Second

// backoffAfter returns the delay before the next election, after a role that ended before it had served clients.
func backoffAfter(reason string, last time.Duration) time.Duration {
	if strings.HasPrefix(reason, zab.LeftBehind) {
		return leftBehindBackoff
	}
	return nextBackoff(last)
}

// keepsMembers reports whether the stored membership survives a restart. If reconfiguration is disabled, the configuration file defines
// the membership. A recovered ensemble is the exception, because its configuration still lists the lost members.
func (a *peerActor) keepsMembers(m messages.Membership) bool {
	return a.m.Reconfig || m.Version.Epoch() >= messages.RecoveryGap
}
