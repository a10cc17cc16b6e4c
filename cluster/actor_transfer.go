package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// This file changes the leader without disconnecting clients. On every server, the stages that clients depend on keep running, while
// the other stages and the leader or learner actor stop. After an election, the running stages are linked to the new role's stages.
//
// In a planned transfer the old leader has finished its work, and all servers vote for the successor that it has named. A transfer that
// fails or takes too long continues as a failover (actor_failover.go).

// transfer is a change of leader in progress on this server.
type transfer struct {
	service
	to     messages.ServerID           // the planned successor; 0 in a failover
	heir   messages.ServerID           // the server that has received the session owners; it stays set if the transfer times out
	zxid   messages.Zxid               // the end of this server's log
	tail   []messages.Proposal         // the part of the log that the tree lacks
	owners []messages.SessionOwnership // session owners to hand to the successor

	contactMs int64 // when this server last heard its leader, as far as the peer knows; in monotonic milliseconds

	holding  bool // the clients are suspended, and the timer for holdExpired is running
	expired  bool // that timer has fired
	attempts int  // roles that have ended since the clients were suspended
}

// transferTimeout is the timer message that ends the planned part of a leadership transfer.
type transferTimeout struct{ transfer *transfer }

const reasonTransferTimeout = "leadership transfer timed out: no new leader was established in time"

// transferDraining is the state in which the old role and its role-specific stages stop. The commit, final and sync stages then finish
// their pending work.
type transferDraining struct {
	*peerActor
	*transfer
	left    children
	delayed bool // the timer for drainDelayOver is running
}

// drainDelayOver is the timer message that ends the delay before the search.
type drainDelayOver struct{ state *transferDraining }

// beginTransfer handles the leader's last message, which names the successor. On the old leader the message comes from its own leader
// actor.
func (s *serving) beginTransfer(ctx actor.Context, m *zab.LeadershipTransferred) {
	s.log.Info().Uint8("to", uint8(m.To)).Stringer("zxid", m.Zxid).Msg("leadership transfer started; clients stay connected")
	s.status.Transfers++
	t := &transfer{service: s.service, to: m.To, heir: m.To, zxid: m.Zxid, owners: m.Homes, contactMs: s.m.now()}
	s.admitLearners(ctx, nil)
	s.drain(ctx, t, 0)
	if s.status.State == messages.Leading {
		ctx.Send(s.pid, zab.Drain{}) // the leader actor stops once the learners have read everything it sent
	} else {
		ctx.Stop(s.pid)
	}
	s.after(ctx, zab.TransferLimit, transferTimeout{t})
}

// drain stops the role-specific stages. The caller must make the leader or learner actor stop.
func (r *role) drain(ctx actor.Context, t *transfer, delay time.Duration) {
	next := &transferDraining{peerActor: r.peerActor, transfer: t, left: children{}, delayed: delay > 0}
	ctx.Send(t.pipeline.Links.Request, stage.HoldWrites{})
	for _, pid := range append(t.pipeline.Leave(ctx), r.pid) {
		next.left.add(pid)
	}
	if next.delayed {
		r.after(ctx, delay, drainDelayOver{next})
	}
	r.state = next
}

// after sends a message to the peer itself.
func (a *peerActor) after(ctx actor.Context, delay time.Duration, msg any) {
	self, root := ctx.Self(), a.m.rt.System.Root
	a.m.rt.Clock.After(delay, func() { root.Send(self, msg) })
}

func (s *transferDraining) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *actor.Terminated:
		if s.left[m.Who.Id] {
			s.left.remove(m.Who)
			s.proceed(ctx)
		}
	case drainDelayOver:
		if m.state == s {
			s.delayed = false
			s.proceed(ctx)
		}
	case stage.Quiet:
		ctx.Send(s.pipeline.Links.Sync, stage.QueryTail{To: ctx.Self()})
	case stage.Tail:
		s.drained(ctx, m)
	case election.Restarted:
		if s.status.State != messages.Looking {
			s.settled(ctx)
		}
	default:
		s.transfer.receive(ctx, msg, s.peerActor)
	}
}

func (s *transferDraining) class(child string) (engine.FailureClass, bool) {
	return s.pipeline.Class(child)
}

// leave implements leaveFunc.
func (s *transferDraining) leave(ctx actor.Context, reason string, failed bool) {
	s.transfer.leave(ctx, s.peerActor, reason, failed)
}

// proceed lets the tree apply what is committed, once the old role can send nothing more.
func (s *transferDraining) proceed(ctx actor.Context) {
	if len(s.left) == 0 && !s.delayed {
		ctx.Send(s.pipeline.Links.Commit, stage.Quiesce{To: ctx.Self()})
	}
}

// drained starts the election.
func (s *transferDraining) drained(ctx actor.Context, m stage.Tail) {
	last := s.base.Tree.LastZxid()
	if n := len(m.Items); n > 0 {
		last = m.Items[n-1].Header.Zxid
	}
	if m.Err == nil && s.to == 0 { // a learner stores its promises itself, and may have ended before it reported them
		m.Err = s.epochs.read(s.m.Store, last)
	}
	switch {
	case m.Err != nil:
		s.leave(ctx, m.Err.Error(), false)
	case s.to != 0 && (last != s.zxid || len(m.Items) > 0):
		s.leave(ctx, fmt.Sprintf("the tree is at zxid %v, but leadership was transferred at %v", s.base.Tree.LastZxid(), s.zxid), true)
	case s.to == 0 && (s.members.Proposed().Version != 0 || slices.ContainsFunc(m.Items, isReconfig)):
		// The stored membership and the log may disagree, and only a recovery from disk reconciles them.
		s.leave(ctx, "a reconfiguration was in progress", true)
	default:
		s.zxid, s.tail = last, m.Items
		next := &transferLooking{s.peerActor, s.transfer}
		s.state = next
		next.electSuccessor(ctx)
	}
}

func isReconfig(p messages.Proposal) bool { return p.Header.Op == messages.OpReconfig }

// receive handles the messages that are common to the states without a role.
func (t *transfer) receive(ctx actor.Context, msg any, a *peerActor) {
	switch m := msg.(type) {
	case transferTimeout:
		switch {
		case m.transfer != t || t.to == 0:
		case !t.hold(ctx, a):
			t.leave(ctx, a, reasonTransferTimeout, false)
		default: // a slow disk may keep the old role from finishing, and the status must not show that role any longer
			a.withdrawRole(ctx, reasonTransferTimeout)
		}
	case holdExpired:
		if m.transfer == t {
			t.leave(ctx, a, reasonHoldExpired, false)
		}
	case Recover:
		a.postponed = append(a.postponed, m)
		t.leave(ctx, a, "an operator has requested a recovery", false)
	case childFailed:
		t.leave(ctx, a, m.String(), true)
	default:
		a.outdated(ctx, msg)
	}
}

// leave aborts the transfer and disconnects the clients.
func (t *transfer) leave(ctx actor.Context, a *peerActor, reason string, failed bool) {
	a.endRole(ctx, reason, &leaving{tree: t.tree(failed)})
}

// transferLooking is the state in which an election determines the successor.
type transferLooking struct {
	*peerActor
	*transfer
}

func (s *transferLooking) electSuccessor(ctx actor.Context) {
	start := s.beginSearch(ctx, s.zxid)
	if s.to != 0 {
		start.Over = s.status.Round
		ctx.Send(s.election, election.Designate{ID: s.to})
	}
	ctx.Send(s.election, start)
}

func (s *transferLooking) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case election.Restarted:
		s.electSuccessor(ctx)
	case *messages.Elected:
		s.elected(ctx, m)
	case readOnlyDue:
		if m.search == s.status.Looking && s.to == 0 {
			s.postponed = append(s.postponed, readOnlyDue{m.search + 1})
			s.leave(ctx, "no leader was found, and read-only mode is enabled", false)
		}
	default:
		planned := s.to != 0
		if s.transfer.receive(ctx, msg, s.peerActor); planned && s.to == 0 && s.state == state(s) {
			s.electSuccessor(ctx) // any leader will do now
		}
	}
}

func (s *transferLooking) class(child string) (engine.FailureClass, bool) {
	return s.pipeline.Class(child)
}

// leave implements leaveFunc.
func (s *transferLooking) leave(ctx actor.Context, reason string, failed bool) {
	s.transfer.leave(ctx, s.peerActor, reason, failed)
}
