package zab

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// ready lets what has come since UpToDate through to the pipeline.
func (a *learnerActor) ready(ctx actor.Context, m PipelineReady) {
	a.links = &m.Links
	a.turns.MoveToShared() // the disk is the log's from now on
	a.pongMoved = a.env.now()
	a.readyAt = a.pongMoved
	waiting := a.waiting
	a.waiting = nil
	for _, msg := range waiting {
		a.broadcast(ctx, msg)
	}
}

// broadcast passes on what the leader has decided. What contradicts what came before ends the role: the next
// synchronisation finds out what is right.
func (a *learnerActor) broadcast(ctx actor.Context, msg any) {
	if a.links == nil || a.saving != nil {
		a.waiting = append(a.waiting, msg)
		return
	}
	var committed []messages.Proposal
	var err error
	switch m := msg.(type) {
	case *messages.Propose:
		if err = a.saveFirst(ctx, m); err == nil && a.saving == nil {
			err = a.propose(ctx, m)
		}
	case *messages.Commit:
		a.meter.commits.reach(uint64(m.Zxid), a.heard, &a.env.pace().commit)
		committed, err = a.core.Commit(m.Zxid)
	case *messages.Offer:
		committed, err = a.core.offer(m.Zxid)
	case *messages.Ack:
		committed, err = a.core.acknowledged(m.Zxid)
	case *messages.Inform:
		err = a.inform(ctx, m)
	case *messages.RemoteCompletions:
		if a.followerCommit() { // no heartbeat may have preceded the answer to a sync
			ctx.Send(a.links.Touches(), session.TakeTouches{})
		}
		ctx.Send(a.links.Commit, &messages.Completions{Items: mergeCarriers(m.Items)})
	case *messages.Revalidated, stage.SessionsMoved:
		ctx.Send(a.links.Request, m)
	case *messages.ReconnectVerdict:
		ctx.Send(a.links.Request, m)
		ctx.Send(a.links.Commit, m)
	case *messages.TransferLeadership:
		err = a.leadershipTransferred(ctx, m)
	case zookeeper.EpochBegun:
		a.beginEpoch(ctx, m)
	}
	if len(committed) > 0 {
		err = a.committed(ctx, committed)
	}
	if err != nil {
		a.fail(ctx, err)
	}
}

func (a *learnerActor) followerCommit() bool {
	return a.start.Features.Own&messages.FeatureFollowerCommit != 0
}

// leadershipTransferred is the leader's last message. If this server has all that it names, the pipeline waits for the next leader.
func (a *learnerActor) leadershipTransferred(ctx actor.Context, m *messages.TransferLeadership) error {
	if a.start.inMemory() {
		return errors.New("cannot take part in the leadership transfer: this server follows in memory only")
	}
	if err := a.core.CheckTransfer(m); err != nil {
		return err
	}
	a.over = true
	if a.start.ZooKeeper == nil { // ZooKeeper has stopped at a takeover, so the data is current however long that has taken
		a.env.expire(a.generation, a.age.currentAt)
	}
	ctx.Send(a.peer, &LeadershipTransferred{
		Generation: a.generation, To: m.To, Zxid: m.Zxid, Homes: m.Homes, Limit: a.env.pace().transferLimit(&a.env.Limits),
	})
	return nil
}

func (a *learnerActor) inform(ctx actor.Context, m *messages.Inform) error {
	if err := a.core.Inform(m.Items); err != nil {
		return err
	}
	a.writeDown(ctx, a.links, m.Items)
	return a.committed(ctx, m.Items)
}

// writeDown sends what is committed already to the log. An observer may be told to have none: it mustn't begin
// one either, because what it lacks on disk would be a gap. Who follows a ZooKeeper is to take over, and has one.
func (a *learnerActor) writeDown(ctx actor.Context, links *stage.Links, items []messages.Proposal) {
	if (!a.observer || a.env.ObserverLog || a.start.ZooKeeper != nil) && !a.start.inMemory() {
		ctx.Send(links.Sync, &messages.Proposals{Items: items, Sent: a.env.Runtime.Clock.MonoUs()})
	}
}

// reportDiskWait lets the leader compare this server's disk with the others' (leader_disks.go).
func (a *learnerActor) reportDiskWait(ctx actor.Context) {
	if ms := a.env.Runtime.DiskStall().Age.Milliseconds(); ms != a.reportedWaitMs {
		a.reportedWaitMs = ms
		ctx.Send(a.link, &messages.DiskWait{Ms: ms})
	}
}

// confirmSessions records a contact for this server's sessions (actors/connection/session_lease.go), because the leader has received a
// message that was sent at the given time. The confirmation comes with the next heartbeat, so half a tick of its age is no delay.
func (a *learnerActor) confirmSessions(sentAt int64) {
	if lease := &a.env.Runtime.Lease; a.contact != nil {
		at := min(a.env.now(), sentAt+a.env.Limits.Tick/2)
		lease.Confirm(max(lease.Confirmed(), at*1000))
	}
}

// ping answers the leader's heartbeat, and tells it whose clients are alive.
func (a *learnerActor) ping(ctx actor.Context, m *messages.Ping) {
	if m.Heard > a.heardBeat {
		a.heardBeat, a.pongMoved = m.Heard, a.env.now()
	}
	if a.link == nil {
		return
	}
	if a.start.ZooKeeper == nil {
		before := a.age.heardAt
		a.age.heartbeat(m, a.env.now())
		if a.age.heardAt != before {
			if a.links != nil && a.age.heardAt > a.readyAt {
				a.env.Runtime.Lease.ConfirmTouches(a.age.heardAt * 1000)
			}
			a.confirmSessions(a.age.heardAt)
		}
	}
	pong := &messages.Pong{Server: a.env.Self.ID, Beat: m.Beat, DiskFull: a.diskFull}
	if a.links == nil {
		ctx.Send(a.link, pong)
		return
	}
	// The Pong takes the same path as the touches, so a leader that confirms it has all earlier ones.
	ctx.Send(a.links.Touches(), session.TakeTouches{})
	ctx.Send(a.links.Touches(), pong)
	a.acknowledgeCommitted(ctx)
}
