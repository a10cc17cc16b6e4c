package zab

import (
	"cmp"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// heldLimit is how many bytes of broadcast are kept for a learner that is being synchronised. If there are more, they are discarded.
// The learner still receives and stores the history, so that its next attempt needs only the log that was written meanwhile.
const heldLimit = 128 << 20

type (
	// syncPlanned is a sync sender's first message: the size of the leader's newest snapshot.
	syncPlanned struct{ snapshotBytes int64 }
	// wantSlot follows it: what its learner, whose history ends at last, has to be sent.
	wantSlot struct {
		kind syncKind
		last messages.Zxid
	}
	// syncEnded is its last one; without a reason everything was sent.
	syncEnded struct{ reason string }
)

// learnerHandlerActor keeps the leader's conversation with one learner, over one link. From the moment at which its
// learner's point of synchronisation is fixed it holds back what is broadcast, and lets it go behind UpToDate. Its class
// is Private: when it fails, the link breaks and the learner comes back.
//
// A learner thus receives no proposal before it is up to date, and never acknowledges one out of order.
type learnerHandlerActor struct {
	engine.PrivateChildren
	env     *Environment
	leader  *actor.PID
	link    *actor.PID
	server  messages.ServerID
	links   *stage.Links // of this server's pipeline
	sender  *actor.PID
	senders int  // how many there have been
	queued  bool // its learner waits for a slot: what is broadcast until then is of no use to it
	synced  bool // its learner has the history on disk
	up      bool
	held    []any
	bytes   int
	over    bool
	log     zerolog.Logger
}

func newLearnerHandler(env *Environment, leader *actor.PID, accepted link.Accepted, links *stage.Links) *actor.Props {
	return env.Runtime.SharedPropsFor("learnerhandler", accepted.Peer.From, func() actor.Actor {
		return &learnerHandlerActor{
			PrivateChildren: engine.PrivateChildren{Runtime: env.Runtime},
			env:             env, leader: leader, link: accepted.Link, server: accepted.Peer.From, links: links,
			log: env.Runtime.Log.With().Str("component", "learnerhandler").Uint8("server", uint8(accepted.Peer.From)).Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *learnerHandlerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.adopt(ctx)
	case *messages.Ack, *messages.Pong, *messages.Requests, *messages.Touches, *messages.Revalidate, *messages.Reconnect:
		a.fromLearner(ctx, m)
	case *messages.LearnerInfo, *messages.EpochAck, *messages.RosterAck, *messages.DigestMismatch, syncPlanned, wantSlot:
		a.toLeader(ctx, a.named(m))
	case *messages.MemberFeatures:
		a.features(ctx, m)
	case *messages.SessionMoves, *messages.DiskWait, *messages.MemberList:
		a.toLeader(ctx, m)
	case *messages.NewLeaderAck, *messages.Truncated, *messages.SnapCredit:
		a.syncProgress(ctx, m)
	case link.Packed, *messages.Offer, *messages.Commit, *messages.RemoteCompletions, *messages.Revalidated, *messages.TransferLeadership,
		*messages.DigestQuery, *messages.ReconnectVerdict:
		a.broadcast(ctx, m)
	case *messages.Ping, *messages.LeaderInfo, *messages.RosterUpdate, *messages.TreeDigest, featureList, movesForLearner, faultShared:
		ctx.Send(a.link, forLink(m))
	case *BeginSync:
		a.beginSync(ctx, m)
	case *SyncSlot:
		a.slot(ctx, m)
	case *LearnerReady:
		a.ready(ctx, m)
	case PipelineReady:
		a.links = &m.Links
	case *DropLearner:
		a.dropLearner(ctx, m)
	case syncEnded:
		a.sent(ctx, m)
	case Drain:
		a.drain(max(m.timeout, TransferLimit/2))
	case link.Up, link.Down, *actor.Terminated:
		a.linkEvent(ctx, m)
	case *actor.Stopping, *actor.Restarting:
		a.sender = nil // it stops with its parent, which is no failure
		ctx.Send(a.link, link.Close{Reason: "the leader has dropped the learner"})
	default:
		a.env.Runtime.Unexpected(ctx, &a.log)
	}
}

// features passes on a learner's features, or drops a learner of an unsupported release. The leader then ignores the promise that follows.
func (a *learnerHandlerActor) features(ctx actor.Context, m *messages.MemberFeatures) {
	if !supported(m.Own) {
		a.drop(ctx, messages.UnsupportedRelease(a.server, "").Error())
		return
	}
	a.toLeader(ctx, m)
}

// syncProgress handles a learner's replies during synchronization.
func (a *learnerHandlerActor) syncProgress(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.NewLeaderAck:
		a.synced = true
		if !a.dropIfOverflowed(ctx) {
			a.toLeader(ctx, m)
		}
	case *messages.Truncated:
		a.toSender(ctx, m)
	case *messages.SnapCredit:
		a.toSender(ctx, m)
		a.toLeader(ctx, m)
	}
}

// forLink returns the form in which a message from the leader is sent to the learner.
func forLink(msg any) any {
	switch m := msg.(type) {
	case featureList:
		return &messages.MemberFeatures{Own: leaderAccepts | messages.FeatureMemberLists | messages.FeatureReconnects, Entries: m}
	case movesForLearner:
		return m.SessionMoves
	case faultShared:
		return &messages.DiskWait{Shared: m.shared}
	}
	return msg
}

// linkEvent handles the end of the link or of the sync sender. A link that has come up needs no action.
func (a *learnerHandlerActor) linkEvent(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case link.Down:
		a.end(ctx, m.Reason, m.Stopped)
	case *actor.Terminated:
		a.childGone(ctx, m.Who)
	}
}

func (a *learnerHandlerActor) adopt(ctx actor.Context) {
	ctx.Watch(a.link) // it may be gone by now, and say nothing
	key, metrics := strconv.Itoa(int(a.server)), a.env.Runtime.Metrics
	queue := &link.Queue{Length: metrics.LearnerPackets.Of(key), Time: metrics.LearnerPacketTime.Of(key)}
	ctx.Send(a.link, link.Adopt{Owner: ctx.Self(), Queue: queue})
}

// named sees that nobody speaks in another server's name: the link knows whose it is.
func (a *learnerHandlerActor) named(msg any) any {
	if m, ok := msg.(*messages.LearnerInfo); ok {
		m.Server = a.server
	}
	return msg
}

// fromLearner is what a learner sends while it serves clients.
func (a *learnerHandlerActor) fromLearner(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.Ack:
		m.Server = a.server
		ctx.Send(a.leader, m)
	case *messages.Pong:
		m.Server = a.server
		ctx.Send(a.leader, m)
	case *messages.Requests:
		for i := range m.Items {
			m.Items[i].Origin = a.server
		}
		m.Sent = a.env.Runtime.Clock.MonoUs()
		switch {
		case !a.mayForward(ctx):
		case a.links.ChecksWrites():
			ctx.Send(a.leader, stage.MemberRequests{Requests: m, To: a.links.Writes})
		default:
			ctx.Send(a.links.Writes, m)
		}
	case *messages.Touches:
		if a.mayForward(ctx) {
			ctx.Send(a.links.Sessions, m)
		}
	case *messages.Revalidate:
		m.Server = a.server
		ctx.Send(a.leader, m)
	case *messages.Reconnect:
		ctx.Send(a.leader,
			&messages.Revalidate{Server: a.server, Conn: m.Conn, Session: m.Session, Timeout: m.Timeout, Password: m.Password, Ticket: m.Ticket})
	}
}

// mayForward reports whether the learner may send its clients' requests to the pipeline. One that does so before UpToDate is dropped.
func (a *learnerHandlerActor) mayForward(ctx actor.Context) bool {
	if !a.up || a.links == nil {
		a.drop(ctx, "it forwarded client requests before it was up to date")
		return false
	}
	return true
}

func (a *learnerHandlerActor) broadcast(ctx actor.Context, msg any) {
	switch {
	case a.up:
		ctx.Send(a.link, msg)
		return
	case a.queued:
		return
	}
	a.held = append(a.held, msg)
	if p, ok := msg.(link.Packed); ok && a.bytes <= a.maxHeld() {
		a.bytes += len(p.Frames)
	}
	if a.bytes > a.maxHeld() {
		a.held = nil
		if a.synced {
			a.dropIfOverflowed(ctx)
		}
	}
}

func (a *learnerHandlerActor) maxHeld() int { return cmp.Or(a.env.Limits.HeldBytes, heldLimit) }

// dropIfOverflowed drops the learner if broadcast was discarded, because the learner would miss those transactions.
func (a *learnerHandlerActor) dropIfOverflowed(ctx actor.Context) bool {
	overflowed := a.bytes > a.maxHeld()
	if overflowed && !a.over {
		a.drop(ctx, "too many proposals accumulated during its synchronization; it will reconnect and catch up from the log")
	}
	return overflowed
}

func (a *learnerHandlerActor) toLeader(ctx actor.Context, msg any) {
	ctx.Send(a.leader, fromLearner{server: a.server, msg: msg, handler: ctx.Self()})
}

// beginSync starts to send the learner what it lacks. What was proposed by now and isn't committed comes first of what is
// held for later.
func (a *learnerHandlerActor) beginSync(ctx actor.Context, m *BeginSync) {
	for part := range messages.Batches(m.Outstanding, (*messages.Proposal).Size) {
		a.held = append(a.held, &messages.Propose{Items: part})
	}
	a.queued = false
	a.senders++
	name := "sender-" + strconv.Itoa(a.senders)
	pid, err := ctx.SpawnNamed(newSyncSender(a.env, ctx.Self(), a.link, a.server, m), name)
	if err != nil {
		a.drop(ctx, "failed to start its sync sender: "+err.Error())
		return
	}
	a.sender = pid
}

// slot lets the sync sender begin. If there is no slot nothing is kept for the learner: another BeginSync will come.
func (a *learnerHandlerActor) slot(ctx actor.Context, m *SyncSlot) {
	if m.Granted {
		a.toSender(ctx, m)
		return
	}
	a.log.Info().Msg("learner is waiting to synchronize: concurrency limit reached (leader.maxConcurrentSnapSyncs, " +
		"leader.maxConcurrentDiffSyncs)")
	a.queued, a.held, a.bytes = true, nil, 0
	if a.sender != nil {
		ctx.Stop(a.sender)
		a.sender = nil
	}
}

func (a *learnerHandlerActor) toSender(ctx actor.Context, msg any) {
	if a.sender != nil {
		ctx.Send(a.sender, msg)
	}
}

func (a *learnerHandlerActor) sent(ctx actor.Context, m syncEnded) {
	if a.sender != nil {
		ctx.Stop(a.sender)
		a.sender = nil
	}
	if m.reason != "" {
		a.drop(ctx, m.reason)
		return
	}
	a.toLeader(ctx, m)
}

// childGone is about the sync sender or the link. The library tells of their end before their last messages have come.
func (a *learnerHandlerActor) childGone(ctx actor.Context, who *actor.PID) {
	if who.Equal(a.link) {
		ctx.Send(ctx.Self(), link.Down{Link: who, Reason: "the link closed before it could be adopted"})
	}
	if a.sender != nil && who.Id == a.sender.Id {
		a.sender = nil
		a.drop(ctx, "its sync sender failed")
	}
}

func (a *learnerHandlerActor) ready(ctx actor.Context, m *LearnerReady) {
	if a.dropIfOverflowed(ctx) {
		return
	}
	a.up = true
	ctx.Send(a.link, &messages.UpToDate{Epoch: m.Epoch})
	for _, msg := range a.held {
		ctx.Send(a.link, msg)
	}
	a.held = nil
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.InfoLevel, "up to date").Uint32("epoch", m.Epoch).Msg("learner is up to date")
}

func (a *learnerHandlerActor) dropLearner(ctx actor.Context, m *DropLearner) {
	if m.Foreign != 0 {
		ctx.Send(a.link, &messages.HistoryCheck{Zxid: m.Foreign}) // lets it say what is wrong
	}
	if m.LeftBehind {
		ctx.Send(a.link, &messages.LeaderInfo{}) // no leader begins epoch 0, and every release drops the link then
	}
	a.drop(ctx, m.Reason)
}

func (a *learnerHandlerActor) drop(ctx actor.Context, reason string) {
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.WarnLevel, reason).Msg("learner dropped: " + reason)
	ctx.Send(a.link, link.Close{Reason: reason})
	a.end(ctx, reason, false)
}

// drain waits until the learner has read everything and closes the link. If this side closed it, its last messages might be lost.
func (a *learnerHandlerActor) drain(timeout time.Duration) {
	root, conn := a.env.Runtime.System.Root, a.link
	a.env.Runtime.Clock.After(timeout, func() { root.Send(conn, link.Close{Reason: "the leader has transferred its leadership"}) })
}

// end tells the leader, which stops this actor.
func (a *learnerHandlerActor) end(ctx actor.Context, reason string, failed bool) {
	if !a.over {
		a.over = true
		ctx.Send(a.leader, learnerGone{server: a.server, handler: ctx.Self(), reason: reason, failed: failed})
	}
}
