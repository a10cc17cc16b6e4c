package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// An excluded server keeps running and looks for a leader, so that status can reach it and troupe recover can use its data.
//
//	kind             votes                follows a leader              ends
//	new_directory    only in a roll call  yes                           when a quorum or a roll call has admitted the directory
//	digest_mismatch  unless outvoted      retries every digestBackoff   when its tree matches a leader's
//	standalone_data  no                   retries every digestBackoff   by an operator, or when a leader continues its history
//	replaced         no                   no                            by an operator
//	older_ensemble   no                   no                            see actor_older_ensemble.go

// digestBackoff is the time before a server whose tree differs tries again, with a tree that is reloaded from disk.
const digestBackoff = 5 * time.Second

// exclusion returns why this server does not vote or serve, or nil.
func (a *peerActor) exclusion(c *messages.Credentials) *Exclusion {
	id := &a.identity
	standing := roster.StandingOf(c, id.known)
	switch {
	case id.SupersededBy != 0:
		return a.olderEnsemble()
	case standing == roster.Replaced:
		return &Exclusion{Kind: ExcludedReplaced, Reason: roster.ReplacedError(c, id.known).Error()}
	case id.forked != "":
		return &Exclusion{Kind: ExcludedStandaloneData, Reason: a.standaloneReason(id.forked)}
	case id.differs != "":
		return &Exclusion{Kind: ExcludedDigest, Reason: id.differs}
	case standing == roster.New:
		return a.newDirectory()
	}
	return nil
}

func (a *peerActor) logExclusion(e *Exclusion) {
	if e.Kind == ExcludedNewDirectory {
		a.log.Warn().Msg(e.Reason)
		return
	}
	a.log.Error().Str("kind", string(e.Kind)).Msg("this server has stopped serving: " + e.Reason)
}

// mayVote reports whether this server is allowed to vote and to lead, based on its identity.
func (a *peerActor) mayVote() bool {
	id := &a.identity
	return id.SupersededBy == 0 && !id.outvoted && id.forked == "" && roster.StandingOf(a.credentials(), id.known) == roster.Voting
}

// barred reports whether this server may not even follow a leader.
func (a *peerActor) barred() bool {
	e := a.status.Excluded
	return e != nil && (e.Kind == ExcludedReplaced || e.Kind == ExcludedOlderEnsemble)
}

// standingChanged updates the current state after this server gains or loses its vote. States that are not handled here need no update,
// because they start a new election soon anyway.
func (a *peerActor) standingChanged(ctx actor.Context) {
	switch s := a.state.(type) {
	case *looking:
		a.look(ctx, s.disk)
	case *readOnly:
		s.end(ctx, "this server is not allowed to vote", nil)
		a.search(ctx, s.disk)
	case *endingReads:
		if s.next == nil {
			a.search(ctx, s.disk)
		}
	case *transferLooking:
		s.leave(ctx, "this server has gained or lost its vote", false)
	case interface {
		leave(ctx actor.Context, reason string, failed bool)
	}:
		if a.barred() || a.status.State == messages.Leading && !a.mayVote() {
			s.leave(ctx, a.status.Excluded.Reason, false)
		}
	}
}

// digestMismatch ends the role of a server whose tree differs from that of other members.
func (r *role) digestMismatch(ctx actor.Context, m *zab.TreeDiffers, leave leaveFunc) {
	r.m.rt.Metrics.OtherHistory.Inc()
	if id := &r.identity; m.Standalone || id.standalone != nil && !m.Outvoted {
		id.forked = m.Reason
	} else {
		id.differs, id.outvoted = m.Reason, id.outvoted || m.Outvoted
	}
	r.publishIdentity()
	leave(ctx, m.Reason, true)
	if !m.Outvoted { // no backoff if outvoted: the others must learn immediately that this leader is not a candidate
		r.backoff = digestBackoff
	}
}
