package cluster

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// How an ensemble goes on that has lost the majority of its servers for good. The server that knows most gets an order, and makes the
// survivors the members, with a version that is newer than any other. The others hear of these members as of any change that they have
// missed, and copy its data. So there is one disk on which the step is made, and one moment.

// Recover asks a server that looks for a leader to carry an order out. The sender has checked that no former member has a leader.
// Answer is called once, by the peer actor, and must not wait.
type Recover struct {
	Order  *persistence.RecoveryOrder
	Answer func(error)
}

// ErrNotLooking is the answer of a server that isn't looking for a leader just now. It may be a moment later.
var ErrNotLooking = errors.New("this server has a leader, or ends what it did with the last one: ask once more")

// ErrOrderOutdated is the answer of a server whose history or promises have changed since the order was made.
var ErrOrderOutdated = errors.New("the order is outdated")

// recoverEnsemble carries out the order.
func (s *looking) recoverEnsemble(ctx actor.Context, m Recover) {
	last, mark := s.disk.Tree.LastZxid(), &m.Order.Mark
	if last != mark.LastZxid || s.epochs.current != mark.LastEpoch || s.epochs.accepted >= mark.Epoch {
		m.Answer(fmt.Errorf("%w: it is for %v of epoch %d, but this server now has %v of epoch %d and has promised epoch %d; run troupe "+
			"recover again", ErrOrderOutdated, mark.LastZxid, mark.LastEpoch, last, s.epochs.current, s.epochs.accepted))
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
	if err != nil { // the next start finishes it
		s.closeLog(s.disk)
		s.state = &halted{s.peerActor}
		s.m.Failed(err)
		m.Answer(err)
		return
	}
	s.search(ctx, s.disk)
	m.Answer(nil)
}

// runRecovery carries out the stored order, or drops it if it belongs to another history.
func (a *peerActor) runRecovery(disk *persistence.Recovered) error {
	done, err := a.m.Store.FinishRecovery(disk, a.members.Kept().Configured)
	if err == nil && done != nil {
		a.log.Warn().Uint32("epoch", done.Mark.Epoch).Stringer("zxid", done.Mark.LastZxid).Str("members", done.Members.String()).
			Msg("the ensemble is recovered without its majority: it goes on with this server's data")
		a.members.Replace(done.Members)
		a.untold = true
		a.follow()
	}
	return err
}

// finishRecovery completes a recovery that a crash interrupted, reads both epochs, and notes whether the ensemble was ever recovered.
// A stored order that has not begun waits for a Recover message, because the other members may have returned since it was written.
func (a *peerActor) finishRecovery(disk *persistence.Recovered) error {
	order, err := a.m.Store.StoredRecovery()
	if order != nil && order.Mark.LastZxid != disk.Tree.LastZxid() {
		err = a.runRecovery(disk)
	}
	if err == nil {
		err = a.epochs.read(a.m.Store, disk.Tree.LastZxid())
	}
	a.recoverMembers(disk.Tree)
	a.noteRecovery(disk)
	return err
}

// noteRecovery reads the mark of the last recovery.
func (a *peerActor) noteRecovery(disk *persistence.Recovered) {
	mark, err := persistence.RecoveryMarkOf(disk.Tree)
	if err != nil {
		a.log.Error().Err(err).Msg("the mark of the ensemble's recovery can't be read: lost members are not kept out")
	}
	a.recovery, a.status.Recovery = mark, mark
}

// leftBehindPause is how long a server waits that its leader keeps out. Only a person can change that.
const leftBehindPause = 30 * time.Second

// pauseAfter is how long the next search waits after a role that ended before it served.
func pauseAfter(reason string, last time.Duration) time.Duration {
	if strings.HasPrefix(reason, zab.LeftBehind) {
		return leftBehindPause
	}
	return longerPause(last)
}

// keepsMembers tells whether members outlive a restart. Where they can't be changed by request, the configuration says who they are,
// unless the ensemble was recovered: then the configuration has lost members.
func (a *peerActor) keepsMembers(m messages.Membership) bool {
	return a.m.Reconfig || m.Version.Epoch() >= messages.RecoveryGap
}
