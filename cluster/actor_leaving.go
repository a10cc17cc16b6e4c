package cluster

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// leaving: everything of a role stops before the next one begins, because the log has one owner at a time and no message of an old
// leader may reach the next role (ZOOKEEPER-2845, -4203, -4712).
type leaving struct {
	*peerActor
	left  children
	disk  *persistence.Recovered // nil: the state on disk has to be recovered
	tree  *tree.Shared           // that it may be recovered with; nil: none
	delay time.Duration          // before the next search, in addition to the pause
	full  bool                   // the role has ended because the disk is full
}

// endRole closes the clients' connections and stops everything of the role. next has what is left of it.
func (a *peerActor) endRole(ctx actor.Context, reason string, next *leaving) {
	a.log.Warn().Stringer("state", a.status.State).Msg("leaving the role: " + reason)
	a.restoreInterrupted(reason)
	a.answerTakeOver(errors.New(reason))
	a.view.Store(nil)
	a.holdClients(ctx, "the server looks for a leader")
	a.admitLearners(ctx, nil)
	if a.status.State == messages.Observing {
		next.delay = a.m.observerDelay()
	}
	a.become(messages.Looking, 0)
	a.show()
	next.peerActor, next.left, next.full = a, a.stopChildren(ctx), endedByFullDisk(reason)
	if next.disk != nil && next.disk.Full != nil { // its tree may be ahead of its log
		a.closeLog(next.disk)
		next.disk = nil
	}
	a.state = next
	next.proceed(ctx)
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

// proceed begins the next search when the last of the role's actors has stopped.
func (s *leaving) proceed(ctx actor.Context) {
	if len(s.left) > 0 {
		return
	}
	disk, err := s.copyAnew(s.disk)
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
	if pause := s.pause + s.delay; pause > 0 {
		s.pauseFor(ctx, pause, s.disk)
		return
	}
	s.look(ctx, s.disk)
}

// children are actors that are to stop and haven't stopped yet, by name.
type children map[string]bool

func (c children) add(pid *actor.PID)    { c[pid.Id] = true }
func (c children) remove(pid *actor.PID) { delete(c, pid.Id) }

// stopChildren stops all children but the permanent ones, and returns them.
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
