package cluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// An excluded server keeps running and looks for a leader, so that status can reach it and troupe recover can use its data.
//
//	kind             votes                follows a leader              ends
//	new_directory    no                   yes                           when a quorum has admitted the directory
//	digest_mismatch  unless outvoted      retries every digestBackoff   when its tree matches a leader's
//	standalone_data  no                   retries every digestBackoff   by an operator, or when a leader continues its history
//	replaced         no                   no                            by an operator
//	older_ensemble   no                   no                            by an operator, or by itself if its tree is empty

// digestBackoff is the time before a server whose tree differs tries again, with a tree that is reloaded from disk.
const digestBackoff = 5 * time.Second

// exclusion returns why this server does not vote or serve, or nil.
func (a *peerActor) exclusion(c *messages.Credentials) *Exclusion {
	id := &a.identity
	standing := roster.StandingOf(c, id.known)
	switch {
	case id.SupersededBy != 0:
		return &Exclusion{ExcludedOlderEnsemble, fmt.Sprintf("server %d belongs to ensemble %v, but the older ensemble %v lists it as a "+
			"member. To join the older ensemble, stop this server and %s. To keep this server's data instead, stop the older ensemble's servers, "+
			"stop this server and remove %s", c.Server, id.Roster.Ensemble, id.SupersededBy, roster.ResetRemedy, a.identityFile())}
	case standing == roster.Replaced:
		return &Exclusion{ExcludedReplaced, roster.ReplacedError(c, id.known).Error()}
	case id.forked != "":
		return &Exclusion{ExcludedStandaloneData, a.standaloneReason(id.forked)}
	case id.differs != "":
		return &Exclusion{ExcludedDigest, id.differs}
	case standing == roster.New:
		return &Exclusion{ExcludedNewDirectory, fmt.Sprintf("the data directory of server %d is new to ensemble %v; the server can vote only "+
			"after a majority of the other members has elected a leader and admitted the directory. If that majority is lost permanently, see "+
			"troupe recover. If the only other member with data has been serving standalone, stop this server, %s, create an empty file named "+
			"initialize in dataDir, and start it again",
			c.Server, id.known.Ensemble, roster.ResetRemedy)}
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

// yieldToOlderEnsemble resets this server if an older ensemble lists it as a member and its own tree is empty, so that it joins the
// older ensemble as a new member. It returns the on-disk state to continue with.
func (a *peerActor) yieldToOlderEnsemble(disk *persistence.Recovered) (*persistence.Recovered, error) {
	id := &a.identity
	if id.SupersededBy == 0 || !disk.Disposable() {
		return disk, nil
	}
	a.log.Warn().Stringer("ensemble", id.SupersededBy).
		Msg("this server's own ensemble holds no nodes; discarding it to join the older ensemble")
	disk, err := a.m.Store.Clear(disk)
	if err != nil {
		return nil, err
	}
	for _, file := range []string{persistence.CurrentEpochFile, persistence.AcceptedEpochFile} {
		if err := a.epochs.save(a.m.Store, file, 0); err != nil {
			return disk, err
		}
	}
	id.known = messages.Roster{}
	return disk, a.storeIdentity(persistence.Identity{Directory: id.Directory, Renewal: id.Renewal})
}
