package cluster

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
	zkdata "github.com/troupekeeper/troupe/persistence/zookeeper"
)

// How a member follows a ZooKeeper ensemble, and how its own ensemble takes over. DESIGN.md has the reasons.

// FollowOptions say which ZooKeeper ensemble a server follows.
type FollowOptions struct {
	// ZooKeeper is whom to follow, and how. The peer actor fills in Runtime, Status and Sums.
	ZooKeeper zookeeper.Options
	// Leader makes the actor that speaks with it; nil: zookeeper.NewLeader does.
	Leader func(o zookeeper.Options, start zookeeper.Start, owner *actor.PID) *actor.Props
}

// follower is what the peer knows of the ZooKeeper ensemble that this server follows, or has followed.
type follower struct {
	mark     persistence.Following
	sums     *zookeeper.Sums // of the present role
	takeOver *zookeeper.TakeOver
	watch    followWatch
	watching bool
	renew    bool                        // the data are to be copied anew, because they differ
	renewals []int64                     // when that was last decided, monotonic milliseconds
	seekers  map[messages.ServerID]int64 // members that look for a leader of their own, and since when: monotonic milliseconds
	// awaited is a member that follows a ZooKeeper although this server is not configured to; 0: none is known.
	awaited messages.ServerID
}

type (
	// followLook is the time to look how the following stands.
	followLook struct{}
	// treeDiffers tells that this server's tree isn't ZooKeeper's.
	treeDiffers struct {
		generation int
		err        error
	}
	// takeOverRejected tells that the following goes on.
	takeOverRejected struct {
		generation int
		err        error
	}
)

// errNotFollowing is the answer to a TakeOver where there is nothing to take over from.
var errNotFollowing = errors.New("this server follows no ZooKeeper")

// follows tells whether this server's leader is ZooKeeper's.
func (a *peerActor) follows() bool {
	return a.m.Follow != nil && a.follower.mark.State != persistence.FollowingOver
}

// loadFollowing finds out how this server's data stand to a ZooKeeper.
func (a *peerActor) loadFollowing() (err error) {
	if a.follower.mark, err = a.m.Store.Following(); err != nil {
		return err
	}
	if a.follower.mark.State == persistence.FollowingOver {
		a.tookOver()
	}
	return a.loadAwaitedFollower()
}

// tookOver lets everybody know that this server's ensemble goes on with ZooKeeper's data. Its members count as of that moment, so that
// clients which follow /zookeeper/config don't go back.
func (a *peerActor) tookOver() {
	mark := &a.follower.mark
	a.members.CountSince(mark.Zxid + 1)
	a.untold = true
	a.m.Board.Following.Store(&zookeeper.Status{Phase: zookeeper.PhaseTakenOver, Epoch: mark.Epoch, Zxid: mark.Zxid})
}

// followZooKeeper begins, or goes on, to follow it with the state on disk.
func (a *peerActor) followZooKeeper(ctx actor.Context, disk *persistence.Recovered) {
	if a.giveUpFollowing(ctx) {
		a.closeLog(disk)
		return
	}
	if err := a.beginCopy(disk.Tree); err != nil {
		a.closeLog(disk)
		a.state = &halted{a}
		a.m.Failed(err)
		return
	}
	a.become(messages.Observing, 0)
	a.updateListeners(ctx)
	if a.untold {
		a.untold = false
		a.tellMembers(ctx)
	}
	if a.lookedAt = a.m.now(); a.lostAt == 0 {
		a.lostAt = a.lookedAt
	}
	a.watchFollowing(ctx)
	a.generation++
	a.show()
	a.settled(ctx)
	a.log.Info().Strs("servers", a.m.Follow.ZooKeeper.Servers).Uint8("id", uint8(a.m.Follow.ZooKeeper.Self)).
		Stringer("zxid", disk.Tree.LastZxid()).Msg("this server observes ZooKeeper until the ensemble takes over")
	a.joinRole(ctx, role{peerActor: a}, disk)
}

// beginCopy makes sure that the data are ZooKeeper's history and nothing else: its leader would cut off, or replace, what it doesn't know.
func (a *peerActor) beginCopy(t *tree.Tree) (err error) {
	if a.follower.mark.State == "" { // the recovery may have imported an older copy of ZooKeeper's data, and noted that
		a.follower.mark, err = a.m.Store.Following()
	}
	if err != nil || a.follower.mark.State == persistence.FollowingCopy {
		return err
	}
	if t.LastZxid() != 0 {
		return fmt.Errorf("this server has data of its own, up to transaction %v, and can't follow a ZooKeeper with them: remove "+
			"followZookeeper, or move %s away to begin with ZooKeeper's data", t.LastZxid(), a.m.Store.Dir().EpochDir)
	}
	a.follower.mark = persistence.Following{State: persistence.FollowingCopy}
	return a.m.Store.SetFollowing(a.follower.mark)
}

// zooKeeper makes what stands for ZooKeeper's leader to the learner of the present role.
func (a *peerActor) zooKeeper(disk *persistence.Recovered) func(*actor.PID) *actor.Props {
	o, leader := a.m.Follow.ZooKeeper, a.m.Follow.Leader
	if leader == nil {
		leader = zookeeper.NewLeader
	}
	a.follower.sums = zookeeper.NewSums()
	o.Runtime, o.Status, o.Sums = a.m.rt, &a.m.Board.Following, a.follower.sums
	start := zookeeper.Start{Tree: disk.Tree, Epoch: a.epochs.accepted}
	return func(owner *actor.PID) *actor.Props { return leader(o, start, owner) }
}

// stagesFollowing is what the stages must know of ZooKeeper; nil: this server doesn't follow one. From here on each transaction is
// compared.
func (a *peerActor) stagesFollowing(ctx actor.Context, t *tree.Tree) (*stage.ZooKeeper, error) {
	if !a.follows() {
		return nil, nil
	}
	c := &comparison{own: zkdata.NewVerifier(t), sums: a.follower.sums}
	self, root, generation := ctx.Self(), a.m.rt.System.Root, a.generation
	return &stage.ZooKeeper{
		Server: a.m.Follow.ZooKeeper.Self, Compare: c,
		Differ: func(err error) { root.Send(self, treeDiffers{generation, err}) },
	}, c.begin(t.LastZxid())
}

// differ notes that this server's data are wrong. Nothing of them is used any more: they are copied anew, or, if that has helped too
// often, a person has to find out why; see giveUpFollowing.
func (a *peerActor) differ(err error) {
	var d differsError
	compared := errors.As(err, &d)
	a.follower.mark = persistence.Following{State: persistence.FollowingDiffers, Zxid: d.zxid, Reason: err.Error()}
	if err := a.m.Store.SetFollowing(a.follower.mark); err != nil {
		a.log.Error().Err(err).Msg("after a restart this server doesn't know that its data are wrong")
	}
	a.follower.renew = compared && a.follower.mayRenew(a.m.now())
}

// renewalsAnHour is how often data that differ are copied anew. ZooKeeper's own members may differ, which shows each time when another one
// leads; if it shows more often, the copies are no good.
const renewalsAnHour = 3

func (f *follower) mayRenew(now int64) bool {
	f.renewals = append(slices.DeleteFunc(f.renewals, func(at int64) bool { return now-at >= time.Hour.Milliseconds() }), now)
	return len(f.renewals) <= renewalsAnHour
}

// copyAnew drops data that differ from ZooKeeper's, if they are to be copied again. It returns the state on disk with which the role
// begins; disk is the present one, nil if it has to be read.
func (a *peerActor) copyAnew(disk *persistence.Recovered) (*persistence.Recovered, error) {
	if !a.follower.renew {
		return disk, nil
	}
	a.follower.renew = false
	a.log.Error().Msg(a.follower.mark.Reason + ": they are copied anew, and clients have to wait for that")
	if disk == nil {
		if disk = a.recover(nil); disk == nil {
			return nil, nil
		}
	}
	disk, err := a.m.Store.Clear(disk)
	if err != nil {
		return nil, err
	}
	a.follower.mark = persistence.Following{State: persistence.FollowingCopy}
	return disk, a.m.Store.SetFollowing(a.follower.mark)
}

// differing: this server can't follow ZooKeeper any more, and only a person can change that. It serves nobody, and tells why.
type differing struct {
	*peerActor
	reason string
}

// giveUpFollowing ends the search for a role if there can be none, and tells whether it did.
func (a *peerActor) giveUpFollowing(ctx actor.Context) bool {
	reason, st := "", a.m.Board.Following.Load()
	switch {
	case !a.follows():
	case a.follower.mark.State == persistence.FollowingDiffers:
		reason = fmt.Sprintf("%s: stop this server, move %s away and start it again, then it copies ZooKeeper's data anew",
			a.follower.mark.Reason, path.Clean(a.m.Store.Dir().EpochDir))
	case st != nil && st.Phase == zookeeper.PhaseStopped:
		reason = st.Reason
	}
	if reason == "" {
		return false
	}
	a.log.Error().Msg("this server doesn't follow ZooKeeper any more, and serves no clients: " + reason)
	a.m.Board.Following.Store(&zookeeper.Status{Phase: zookeeper.PhaseStopped, Reason: reason, Zxid: a.follower.mark.Zxid})
	a.become(messages.Observing, 0)
	a.updateListeners(ctx)
	a.show()
	a.settled(ctx)
	a.rejectClients(ctx, "", "this server's data are not ZooKeeper's")
	a.state = &differing{a, reason}
	return true
}

func (s *differing) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.Restarted:
		s.settled(ctx)
	case zookeeper.TakeOver:
		m.Done(errors.New(s.reason))
	default:
		s.outdated(ctx, msg)
	}
}

// takeOver ends the following. The actor that speaks with ZooKeeper has the last word, as it knows what is still to come.
func (s *serving) takeOver(ctx actor.Context, m zookeeper.TakeOver) {
	to, _ := s.members.Current().Member(m.To)
	switch {
	case !s.follows() || m.To == 0:
		s.joinOthers(ctx, m, s.leave)
	case s.follower.takeOver != nil:
		m.Done(errors.New("this server is taking over already"))
	case to.ID == 0 || to.Role != messages.Participant:
		m.Done(fmt.Errorf("server %d has no vote in this ensemble, and can't lead it", m.To))
	default:
		s.follower.takeOver = &m
		self, root, generation := ctx.Self(), s.m.rt.System.Root, s.generation
		ctx.Send(s.base.Links.Leader, zookeeper.TakeOver{To: m.To, Zxid: m.Zxid, Done: func(err error) {
			root.Send(self, takeOverRejected{generation, err})
		}})
	}
}

// joinOthers is for a member that serves nobody. It was away, or behind, when the others took over, or all members were restarted when
// ZooKeeper had ended. It looks for a leader of its own ensemble with what it has on disk. leave ends the role.
func (a *peerActor) joinOthers(ctx actor.Context, m zookeeper.TakeOver, leave leaveFunc) {
	mark := &a.follower.mark
	switch {
	case mark.State == persistence.FollowingOver && (m.To == 0 || m.Zxid == mark.Zxid):
		m.Done(nil)
	case mark.State == persistence.FollowingOver:
		m.Done(fmt.Errorf("this server has taken over at %v already", mark.Zxid))
	case !a.follows() && m.Inherited:
		m.Done(a.inheritTakeOver(ctx, m.Zxid))
	case !a.follows():
		m.Done(errNotFollowing)
	case m.To != 0 && !a.alone(m.Zxid):
		m.Done(fmt.Errorf("this server doesn't serve with ZooKeeper's history up to %v", m.Zxid))
	case m.Zxid != 0 && a.lastFollowed() > m.Zxid:
		a.differ(beyondError{last: a.lastFollowed(), end: m.Zxid})
		m.Done(errors.New(a.follower.mark.Reason))
		leave(ctx, a.follower.mark.Reason, false)
	default:
		err := a.endFollowing(m.Zxid)
		if m.Done(err); err == nil {
			leave(ctx, "this server's ensemble has taken over from ZooKeeper", false)
		}
	}
}

// alone tells whether this server has ZooKeeper's history up to a zxid, and finds no leader who could add to it.
func (a *peerActor) alone(zxid messages.Zxid) bool {
	s := a.m.Board.Following.Load()
	return s != nil && s.Phase == zookeeper.PhaseLooking && s.Zxid == zxid
}

// lastFollowed is ZooKeeper's last transaction that this server has.
func (a *peerActor) lastFollowed() messages.Zxid {
	if st := a.m.Board.Following.Load(); st != nil {
		return st.Zxid
	}
	return 0
}

// endFollowing notes durably that ZooKeeper's history has ended. From then on this server looks for a leader of its own ensemble.
func (a *peerActor) endFollowing(zxid messages.Zxid) error {
	mark := persistence.Following{State: persistence.FollowingOver, Epoch: a.epochs.current, Zxid: zxid}
	if err := a.m.Store.SetFollowing(mark); err != nil {
		return err
	}
	a.follower.mark = mark
	a.tookOver()
	return nil
}

// answerTakeOver tells who has asked for it, if anybody did.
func (a *peerActor) answerTakeOver(err error) {
	if m := a.follower.takeOver; m != nil {
		a.follower.takeOver = nil
		m.Done(err)
	}
}

// endedAt lets the transfer of leadership begin in which this server's ensemble takes over: ZooKeeper's history ends at its zxid.
func (s *serving) endedAt(zxid messages.Zxid) error {
	if !s.follows() {
		return nil
	}
	err := s.endFollowing(zxid)
	s.answerTakeOver(err)
	s.base.ZooKeeper, s.base.Epoch = nil, s.epochs.current
	return err
}

// watchFollowing looks from time to time how the following goes.
func (a *peerActor) watchFollowing(ctx actor.Context) {
	if !a.follower.watching {
		a.follower.watching = true
		self, root := ctx.Self(), a.m.rt.System.Root
		a.m.rt.Clock.After(followLookMs*time.Millisecond, func() { root.Send(self, followLook{}) })
	}
}

func (a *peerActor) lookAfterFollowing(ctx actor.Context) {
	a.follower.watching = false
	if !a.follows() {
		return
	}
	if text := a.follower.watch.look(a.m.Board.Following.Load(), a.m.now()); text != "" {
		a.log.Warn().Msg(text)
	}
	a.watchFollowing(ctx)
}

// class implements state: a panic of what is left of the role changes nothing.
func (s *differing) class(string) (engine.FailureClass, bool) { return engine.Ordered, false }

// noLog tells whether this server keeps no log in its present state. Who follows ZooKeeper is to take over, and has one.
func (a *peerActor) noLog() bool { return !a.follows() && a.m.noLog(a.status.State) }

// leaderBeside warns of other members that have a leader while this server follows ZooKeeper's. They may have taken over, or found each
// other because they aren't configured to follow.
func (a *peerActor) leaderBeside(leader messages.ServerID) {
	a.log.Error().Uint8("leader", uint8(leader)).Msg("this server follows ZooKeeper, and other members of its ensemble have a leader of " +
		"their own: if they have taken over, this one joins them; if not, set followZookeeper on all members")
}
