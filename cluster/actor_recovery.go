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

// Recover asks a server that looks for a leader to carry an order out. Answer is called once, by the peer actor, and must not wait.
type Recover struct {
	Order  *persistence.RecoveryOrder
	Answer func(error)
}

// ErrNotLooking is the answer of a server that isn't looking for a leader just now. It may be a moment later.
var ErrNotLooking = errors.New("this server has a leader, or ends what it did with the last one: ask once more")

// recoverEnsemble carries out the order.
func (s *looking) recoverEnsemble(ctx actor.Context, m Recover) {
	if last, mark := s.disk.Tree.LastZxid(), &m.Order.Mark; last != mark.LastZxid || s.epochs.current != mark.LastEpoch {
		m.Answer(fmt.Errorf("this server's data end at %v of epoch %d by now, and the order is for %v of epoch %d: ask once more",
			last, s.epochs.current, mark.LastZxid, mark.LastEpoch))
		return
	}
	if err := s.m.Store.OrderRecovery(m.Order); err != nil {
		m.Answer(err)
		return
	}
	if err := s.finishRecovery(s.disk); err != nil { // the next start finishes it
		s.closeLog(s.disk)
		s.state = &halted{s.peerActor}
		s.m.Failed(err)
		m.Answer(err)
		return
	}
	s.search(ctx, s.disk)
	m.Answer(nil)
}

// finishRecovery carries out an order if there is one, reads both epochs, and notes whether the ensemble was ever recovered.
func (a *peerActor) finishRecovery(disk *persistence.Recovered) error {
	done, err := a.m.Store.FinishRecovery(disk, a.members.Kept().Configured)
	if err == nil && done != nil {
		a.log.Warn().Uint32("epoch", done.Mark.Epoch).Stringer("zxid", done.Mark.LastZxid).Str("members", done.Members.String()).
			Msg("the ensemble is recovered without its majority: it goes on with this server's data")
		a.members.Replace(done.Members)
		a.untold = true
		a.follow()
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
