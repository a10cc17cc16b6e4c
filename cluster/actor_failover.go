package cluster

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
)

// A failover is a leadership transfer that the old leader has not prepared. It passes through the same states, with these differences:
//
//   - The clients are suspended (client_gate.go), because this server may be the one that is cut off.
//   - The log may end with proposals that the tree lacks, and requests may have reached the old leader. stage.CatchUp settles both.
//   - The election is an ordinary one, and is repeated if its winner fails too.
//
// In any other case the role ends with its pipeline, which is always correct.

// holdExpired is the timer message that ends a failover's search.
type holdExpired struct{ transfer *transfer }

const reasonHoldExpired = "no new leader was found within failover.holdClients"

// maxAttempts limits the elections of one failover. If roles keep failing, the cause may be in the pipeline or on disk.
const maxAttempts = 10

// roleEnded chooses between a failover and the end of the pipeline.
func (r *role) roleEnded(ctx actor.Context, m *zab.RoleEnded, loseLeader func(actor.Context, string), leave leaveFunc) {
	r.lastTerm.stalled = m.Stalled
	if m.Resumable {
		loseLeader(ctx, m.Reason)
	} else {
		leave(ctx, m.Reason, false)
	}
}

func (s *serving) loseLeader(ctx actor.Context, reason string) {
	t := &transfer{service: s.service, contactMs: s.m.now() - s.env.Limits.SyncLimit} // after a longer silence, the role would have ended
	if s.follows() || s.base.Recovery.Full != nil || s.restore != nil || !s.failOver(ctx, t, reason) {
		s.leave(ctx, reason, false)
	}
}

func (s *transferJoining) loseLeader(ctx actor.Context, reason string) {
	if s.active != nil { // the pipeline must finish catching up first
		s.active.lost = reason
	} else if !s.failOver(ctx, s.transfer, reason) {
		s.leave(ctx, reason, false)
	}
}

// failOver ends the role but keeps its clients. It returns false, and leaves the role running, if that is not possible.
func (r *role) failOver(ctx actor.Context, t *transfer, reason string) bool {
	if t.expired || t.attempts >= maxAttempts || r.status.Excluded != nil || !t.hold(ctx, r.peerActor) {
		return false
	}
	if t.base.Role == stage.RoleLeader {
		t.pipeline.Depose(ctx, t.base)
	}
	delay := r.withdrawRole(ctx, reason)
	if t.attempts++; t.attempts > 1 {
		r.backoff = backoffAfter(reason, r.backoff)
		delay += r.backoff
	}
	r.drain(ctx, t, delay)
	ctx.Stop(r.pid)
	return true
}

// hold suspends the clients, unless the leader or learner actor has done so, and gives up the planned successor. It returns false
// if failovers are disabled. A server that has no clients continues too, because the next leader may need a learner that joins in place.
func (t *transfer) hold(ctx actor.Context, a *peerActor) bool {
	if a.m.HoldClients <= 0 {
		return false
	}
	if !t.holding {
		// The view may belong to an earlier generation than the current role, which may still serve.
		if a.gate.suspend(t.pipeline.Generation, t.contactMs) {
			a.log.Info().Stringer("at_most", a.m.HoldClients).Msg("clients stay connected while this server looks for a new leader")
		}
		a.after(ctx, a.m.HoldClients, holdExpired{t})
	}
	t.holding, t.to = true, 0
	return true
}
