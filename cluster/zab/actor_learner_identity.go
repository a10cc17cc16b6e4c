package zab

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// This file is the learner's side of leader_roster.go, leader_features.go and leader_digest.go.

// learnerDigests holds the two digests of a comparison, which arrive in either order.
type learnerDigests struct {
	expected    bool // the leader sends its digest during synchronization, which ZooKeeper's does not
	own, leader *messages.TreeDigest
	newLeader   *messages.NewLeader // the learner acknowledges this message once the digests have matched
}

// identity handles the messages about the roster, the members' features and the tree digests.
func (a *learnerActor) identity(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.RosterUpdate:
		a.saveRoster(ctx, m)
	case *messages.RosterAck:
		ctx.Send(a.link, m)
	case *messages.MemberFeatures:
		if err := a.leaderFeatures(ctx, m); err != nil {
			a.fail(ctx, err)
			return
		}
	case *messages.DigestQuery:
		if a.links != nil && a.saving == nil { // otherwise commits are pending, and the comparison can wait for the next query
			ctx.Send(a.links.Commit, stage.DigestQuery{To: ctx.Self()})
		}
	case stage.Digest:
		a.digests.own = &messages.TreeDigest{Zxid: m.Zxid, Sum: m.Sum}
	case *messages.TreeDigest:
		a.digests.leader = m
	}
	if err := a.compareDigests(ctx); err != nil {
		a.fail(ctx, err)
	}
}

// leaderFeatures handles the leader's list of features, and replies to the first one.
func (a *learnerActor) leaderFeatures(ctx actor.Context, m *messages.MemberFeatures) error {
	if m.Own&leaderAccepts != leaderAccepts {
		return messages.UnsupportedRelease(a.leader, "")
	}
	a.leaderSupported = supported(roster.Features(m.Entries).Of(a.leader))
	a.reconnects = m.Own&messages.FeatureReconnects != 0
	if own := a.start.Features; !a.featuresSent {
		a.featuresSent = true
		ctx.Send(a.link, &own)
		if a.start.List != "" && m.Own&messages.FeatureMemberLists != 0 {
			ctx.Send(a.link, &messages.MemberList{Lines: a.start.List})
		}
	}
	ctx.Send(a.peer, &SaveFeatures{Generation: a.generation, Entries: m.Entries})
	return nil
}

// verifyTree compares the synchronized tree with the leader's before the learner adopts the leader's epoch. In place
// this check is skipped, because the pipeline owns the tree. The periodic comparison checks the tree instead.
func (a *learnerActor) verifyTree(ctx actor.Context, m *messages.NewLeader) error {
	if !a.digests.expected || a.start.InPlace != nil || a.last() != m.Last {
		return a.acceptHistory(ctx, m)
	}
	a.digests.own, a.digests.newLeader = &messages.TreeDigest{Zxid: m.Last, Sum: a.state.Tree.ReplicatedDigest()}, m
	return a.compareDigests(ctx)
}

func (a *learnerActor) compareDigests(ctx actor.Context) error {
	d := a.digests
	if d.own == nil || d.leader == nil || d.own.Zxid != d.leader.Zxid {
		return nil
	}
	a.digests = learnerDigests{}
	if d.own.Sum != d.leader.Sum {
		reason := fmt.Sprintf("tree digest mismatch at %v: server %d has %016x, and its leader, server %d, has %016x; %s",
			d.own.Zxid, a.env.Self.ID, d.own.Sum, a.leader, d.leader.Sum, digestRemedy)
		ctx.Send(a.link, &messages.DigestMismatch{Own: *d.own})
		ctx.Send(a.peer, &TreeDiffers{Generation: a.generation, Reason: reason})
		return errors.New(reason)
	}
	if d.newLeader != nil {
		return a.acceptHistory(ctx, d.newLeader)
	}
	return nil
}
