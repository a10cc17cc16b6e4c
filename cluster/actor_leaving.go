package cluster

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// leaving is the state in which all actors of a role stop before the next role starts. The transaction log has one owner at a time, and
// no message from an old leader may reach the next role (ZOOKEEPER-2845, -4203, -4712).
type leaving struct {
	*peerActor
	left  children
	disk  *persistence.Recovered // nil if the state must be recovered from disk
	tree  *tree.Shared           // a tree that recovery may reuse, or nil
	delay time.Duration          // delay before the next search, in addition to the backoff
	full  bool                   // the role ended because the disk is full
	// rejoin is the election whose leader this server follows again without a search, or nil. That leader may be waiting for it, and
	// another election could pass over a longer history, such as a restore.
	rejoin *messages.Elected
}

// endRole closes the client connections and stops all actors of the role. The argument next holds the data that the role leaves behind
// for the next role.
func (a *peerActor) endRole(ctx actor.Context, reason string, next *leaving) {
	switch a.state.(type) {
	case *transferDraining, *transferLooking, *transferJoining:
		a.log.Warn().Msg("disconnecting the clients that were waiting for a new leader: " + reason)
	}
	next.delay = a.withdrawRole(ctx, reason)
	a.view.Store(nil)
	a.holdClients(ctx, reasonLooking)
	if next.tree != nil {
		a.m.Store.KeepLog()
	}
	next.peerActor, next.left, next.full = a, a.stopChildren(ctx), endedByFullDisk(reason)
	if next.disk != nil && next.disk.Full != nil { // the tree may contain transactions that are not in the log
		a.closeLog(next.disk)
		next.disk = nil
	}
	a.state = next
	next.proceed(ctx)
}

// withdrawRole announces that this server has no role, and returns the delay before its next search.
func (a *peerActor) withdrawRole(ctx actor.Context, reason string) (delay time.Duration) {
	if a.status.State != messages.Looking {
		a.log.Warn().Stringer("state", a.status.State).Msg("leaving the role: " + reason)
		a.recordEnd(reason)
	}
	a.restoreInterrupted(reason)
	a.answerTakeOver(errors.New(reason))
	a.admitLearners(ctx, nil)
	ctx.Send(a.stallGuard, roleStopping{})
	if a.status.State == messages.Observing {
		delay = a.m.observerDelay()
	}
	a.become(messages.Looking, 0)
	a.show()
	return delay
}

func (s *leaving) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Terminated:
		s.left.remove(m.Who)
		s.proceed(ctx)
	case *actor.Stopping:
		s.closeLog(s.disk)
	default:
		s.outdated(ctx, msg)
	}
}

// proceed starts the next search once all of the role's actors have stopped.
func (s *leaving) proceed(ctx actor.Context) {
	if len(s.left) > 0 {
		return
	}
	disk, err := s.discardForRecopy(s.disk)
	if err != nil {
		s.m.Failed(err)
		s.state = &halted{s.peerActor}
		return
	}
	if s.disk = disk; s.giveUpFollowing(ctx) {
		s.closeLog(s.disk)
		return
	}
	if s.disk == nil {
		if s.disk = s.recover(s.tree); s.disk == nil {
			return
		}
	}
	if s.full && !s.follows() {
		s.awaitSpace(ctx, s.disk)
	}
	if s.rejoin != nil && !s.barred() {
		s.join(ctx, s.rejoin, s.disk)
		return
	}
	if pause := s.backoff + s.delay; pause > 0 {
		s.pauseFor(ctx, pause, s.disk)
		return
	}
	s.look(ctx, s.disk)
}

// children is the set of actors, by name, that were asked to stop and have not stopped yet.
type children map[string]bool

func (c children) add(pid *actor.PID)    { c[pid.Id] = true }
func (c children) remove(pid *actor.PID) { delete(c, pid.Id) }

// stopChildren stops all children except the permanent ones, and returns the children that it stopped.
func (a *peerActor) stopChildren(ctx actor.Context) children {
	left := children{}
	for _, child := range ctx.Children() {
		if !a.permanent(child) {
			left.add(child)
			ctx.Stop(child)
		}
	}
	return left
}
