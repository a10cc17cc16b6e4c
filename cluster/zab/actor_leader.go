package zab

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/proposal"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

type (
	// leaderLook is the leader's timer.
	leaderLook struct{}
	// PipelineReady tells the leader, or the learner, whom this server's pipeline consists of.
	PipelineReady struct{ Links stage.Links }
	// fromLearner is a learner's message that doesn't name the server itself, as its handler passes it on.
	fromLearner struct {
		server  messages.ServerID
		msg     any
		handler *actor.PID
	}
	// Drain asks a leader, and through it each handler, to end when the learners have read all that was sent; each handler
	// answers with learnerGone.
	Drain struct {
		timeout time.Duration // how long a handler waits for its learner, if that is longer than half of TransferLimit
	}
	// learnerGone tells that a handler's link is down.
	learnerGone struct {
		server  messages.ServerID
		handler *actor.PID
		reason  string
		failed  bool // the handler or its link has panicked
	}
)

// leaderActor is the shell of Leader and the parent of the learners' handlers. It shares the loop of the stages.
type leaderActor struct {
	engine.PrivateChildren
	env        *Environment
	peer       *actor.PID
	generation int
	core       *Leader
	start      LeaderStart
	links      *stage.Links // nil until the pipeline is there
	handlers   map[messages.ServerID]*actor.PID
	runs       map[messages.ServerID]uint64 // whose incarnations those are
	spawned    int
	waiting    []LeaderSend // until the pipeline is there
	timer      engine.Timer
	resting    bool // timer is set for longer than checkInterval
	log        zerolog.Logger
	transfer   TransferLeadership
	draining   bool // this actor stops when its last handler is gone
	stopping   bool // the handlers are stopped together with this actor
	acks       serverSummaries
	nowUs      int64          // when the current message arrived
	trips      [256]roundTrip // by server id
	packedMsg  any            // the message that packed holds
	packed     []byte
}

// LeaderStart is the state that a leader begins with.
type LeaderStart struct {
	Members           LeaderMembers
	Accepted, Current uint32
	Last              messages.Zxid
	// PassedOver lists the servers that the election has rejected as leaders. A newer history on one of them does not end the term.
	PassedOver []messages.ServerID
	// InPlace is the pipeline if it has kept running since the last role, and otherwise nil. Its tree may end before Last.
	InPlace *stage.Links
	// Moves belongs to the leader actor until it has terminated. If it is nil, the actor starts with an empty list, as after a restart.
	Moves *MoveList
}

// NewLeaderActor makes the props of the leader. generation is that of the role: it stands in all that the peer is told.
func NewLeaderActor(env *Environment, peer *actor.PID, generation int, s LeaderStart) *actor.Props {
	if s.Moves == nil {
		s.Moves = &MoveList{}
	}
	return env.Runtime.SharedProps("leader", func() actor.Actor {
		return &leaderActor{
			PrivateChildren: engine.PrivateChildren{Runtime: env.Runtime}, env: env, peer: peer, generation: generation, start: s,
			handlers: map[messages.ServerID]*actor.PID{}, runs: map[messages.ServerID]uint64{},
			log: env.Runtime.Log.With().Str("component", "leader").Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *leaderActor) Receive(ctx actor.Context) {
	a.nowUs = a.env.Runtime.Clock.MonoUs()
	now := a.nowUs / 1000
	if a.resting {
		a.endRest(ctx, now)
	}
	switch m := ctx.Message().(type) {
	case *messages.Proposals:
		a.core.Propose(m.Items, now)
	case *messages.Ack:
		a.measureAck(m)
		a.core.Ack(m, now)
	case *messages.Pong:
		a.trips[m.Server].replied(m.Beat, a.nowUs)
		a.core.Pong(m, now)
		a.core.completeConfirmations()
	case *messages.RemoteCompletions:
		a.core.rejected(m, now)
	case *messages.SyncRequests:
		a.core.Syncs(m, now)
	case stage.MemberRequests:
		ctx.Send(a.links.Commit, m)
	case *messages.Revalidate:
		if a.links != nil {
			a.core.offers.revalidate(m)
		}
	case *messages.Revalidated:
		a.revalidated(ctx, m)
	case stage.PrepHeld:
		a.core.PrepHeld(m.Owners)
	default:
		a.other(ctx, now)
	}
	a.flush(ctx)
}

// other is what doesn't belong to the broadcast.
func (a *leaderActor) other(ctx actor.Context, now int64) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.begin(ctx, now)
	case fromLearner:
		a.fromLearner(m, now)
	case learnerGone:
		a.gone(ctx, m)
	case link.Accepted:
		a.accepted(ctx, m, now)
	case stage.Digest:
		a.core.digests.ownReported(messages.TreeDigest{Zxid: m.Zxid, Sum: m.Sum})
	case *EpochSaved, *MembersSaved, *messages.RosterAck:
		a.saved(ctx, m, now)
	case PipelineReady:
		a.ready(ctx, m)
		a.core.Serves(now)
	case TransferOver:
		a.core.TransferOver()
	case *messages.DiskSpace:
		if m.Full {
			a.core.DiskFull(now)
		} else {
			a.core.health.full = false
		}
	case DiskStalled:
		a.diskStalled(ctx, m)
	case TransferLeadership:
		a.transferLeadership(m, now)
	case ConfirmLeadership:
		a.core.confirm(m, now)
	case Finish:
		a.finish(m, now)
	case Drain:
		a.drain(ctx)
	case leaderLook:
		a.look(now)
		a.arm(ctx, max(a.core.rest(now), checkInterval))
	case *actor.Stopping, *actor.Restarting:
		a.stopping, a.resting = true, false
		if a.timer != nil { // else it has failed at its very start
			a.timer.Stop()
		}
	case *actor.Terminated:
		a.handlerEnded(ctx, m.Who)
	default:
		a.env.Runtime.Unexpected(ctx, &a.log)
	}
}

func (a *leaderActor) begin(ctx actor.Context, now int64) {
	a.env.Runtime.Lease.Confirm(0) // until this leader is established
	s := a.start
	a.core = NewLeader(a.env.Self.ID, a.env.Limits, s.Members, s.Accepted, s.Current, s.Last, now)
	a.core.passedOver, a.core.moves, a.core.pace = s.PassedOver, s.Moves, *a.env.pace()
	if s.InPlace != nil {
		a.core.startBehind(s.InPlace.LastZxid())
	}
	a.core.preference.backoffs = engine.Shared(a.env.Runtime, func() *preferBackoffs { return &preferBackoffs{} })
	a.core.health.resignations = a.recentResignations(now).count
	a.look(now)
	a.arm(ctx, checkInterval)
}

func (a *leaderActor) look(now int64) {
	a.tick(now)
	a.transferIfPreferred(now)
	if a.core.Active() {
		*a.env.pace() = a.core.pace
	}
	a.core.digests.compare(now)
	a.core.features.maintain()
	a.core.lists.tick(now)
	a.publishStatus()
}

// arm replaces the timer of the next check.
func (a *leaderActor) arm(ctx actor.Context, wait time.Duration) {
	if a.timer != nil {
		a.timer.Stop()
	}
	a.resting = wait > checkInterval
	self, root := ctx.Self(), a.env.Runtime.System.Root
	a.timer = a.env.Runtime.Clock.After(wait, func() { root.Send(self, leaderLook{}) })
}

// tellHandlers sends to all of them, always in the same order, so that a run can be played again.
func (a *leaderActor) tellHandlers(ctx actor.Context, msg any) {
	for _, server := range slices.Sorted(maps.Keys(a.handlers)) {
		ctx.Send(a.handlers[server], msg)
	}
}

func (a *leaderActor) fromLearner(w fromLearner, now int64) {
	if h := a.handlers[w.server]; h == nil || !h.Equal(w.handler) {
		return // the link was replaced, possibly by that of another data directory
	}
	a.core.Heard(w.server, now)
	switch m := w.msg.(type) {
	case *messages.LearnerInfo:
		a.core.LearnerInfo(m, now)
	case *messages.EpochAck:
		a.core.EpochAck(w.server, m, now)
	case *messages.NewLeaderAck:
		a.core.NewLeaderAck(w.server, m, now)
	case *messages.RosterAck:
		a.core.roster.stored(w.server, m, now)
	case *messages.MemberFeatures:
		a.core.features.reported(w.server, m)
	case *messages.MemberList:
		a.core.lists.reported(w.server, m)
	case *messages.SessionMoves:
		a.core.movesReported(w.server, m)
	case *messages.DiskWait:
		a.core.health.diskWaitReported(w.server, m)
	case *messages.DigestMismatch:
		a.core.digests.learnerDiffers(w.server, m.Own)
	case syncPlanned:
		a.core.syncPlanned(w.server, m.snapshotBytes)
	case *messages.SnapCredit:
		a.core.syncAdvanced(w.server, now)
	case wantSlot, syncEnded:
		a.slot(w.server, m)
	}
}

// saved goes on with what had to be durable first.
func (a *leaderActor) saved(ctx actor.Context, msg any, now int64) {
	switch m := msg.(type) {
	case *EpochSaved:
		a.core.EpochSaved(m, now)
	case *messages.RosterAck:
		a.core.roster.stored(a.env.Self.ID, m, now)
	case *MembersSaved:
		a.core.MembersSaved(m, now)
		if a.links != nil { // a change that waits has come through the pipeline
			ctx.Send(a.links.Proposal, proposal.MembersKept{Version: m.Version})
		}
	}
}

// accepted gives a learner's link its handler. One that is there already is of an older link, unless another process with
// this id was heard only just now.
func (a *leaderActor) accepted(ctx actor.Context, m link.Accepted, now int64) {
	server := m.Peer.From
	if _, ended := a.core.Ended(); ended { // the learner dials again, and may find this server's next term
		ctx.Send(m.Link, link.Close{Reason: fmt.Sprintf("server %d is not the leader", a.env.Self.ID)})
		return
	}
	if a.refuseWithoutToken(ctx, m) {
		return
	}
	if a.runs[server] != m.Peer.Incarnation && a.core.HeardWithin(server, now, a.env.Limits.Tick) {
		ctx.Send(m.Link, link.Close{Reason: fmt.Sprintf("a server with id %d is already following server %d: each server needs a unique id, "+
			"check the myid files", server, a.env.Self.ID)})
		return
	}
	if old := a.handlers[server]; old != nil {
		a.core.LearnerGone(server)
		ctx.Stop(old)
	}
	a.spawned++
	name := "learner" + strconv.Itoa(int(server)) + "-" + strconv.Itoa(a.spawned)
	pid, err := ctx.SpawnNamed(newLearnerHandler(a.env, ctx.Self(), m, a.links), name)
	if err != nil {
		a.log.Error().Err(err).Msg("failed to start a learner handler")
		ctx.Send(m.Link, link.Close{Reason: "the leader failed to start a learner handler"})
		return
	}
	a.handlers[server], a.runs[server] = pid, m.Peer.Incarnation
	a.core.roster.introduce(server, m.Credentials)
	a.core.remotes[server] = m.Remote
	if _, listed := a.core.members.Member(server); !listed {
		engine.Limited(a.env.Runtime).On(&a.log, zerolog.WarnLevel, "unlisted").Uint8("server", uint8(server)).Str("remote", m.Remote).
			Msg("a server that is not a member is following this leader and receives a copy of all data; to keep out unknown peers, see troupe " +
				"help security")
	}
}

func (a *leaderActor) gone(ctx actor.Context, m learnerGone) {
	if a.handlers[m.server] != m.handler && (a.handlers[m.server] == nil || a.handlers[m.server].Id != m.handler.Id) {
		return // a newer link has taken its place
	}
	if !a.draining {
		engine.Limited(a.env.Runtime).On(&a.log, zerolog.InfoLevel, "learner lost").Uint8("server", uint8(m.server)).
			Msg("learner lost: " + m.reason)
	}
	if m.failed && !a.stopping {
		a.renewEpoch(m.server)
	}
	delete(a.handlers, m.server)
	a.core.LearnerGone(m.server)
	ctx.Stop(m.handler)
	a.stopIfDrained(ctx)
}

// handlerEnded is for a handler that has failed, which can't say so itself: nobody must wait for its messages.
func (a *leaderActor) handlerEnded(ctx actor.Context, who *actor.PID) {
	for server, h := range a.handlers { // one of them at most: the order makes no difference
		if h.Equal(who) {
			a.gone(ctx, learnerGone{server: server, handler: who, reason: "its learner handler failed", failed: true})
			return
		}
	}
}

func (a *leaderActor) revalidated(ctx actor.Context, m *messages.Revalidated) {
	if m.Valid {
		a.core.sessionMoved(m.Session, m.Server)
		a.flush(ctx)
	}
	if !a.core.Active() {
		return // the move was not replicated, so the question goes to the next leader
	}
	if m.Server == 0 {
		ctx.Send(a.links.Request, m)
		return
	}
	switch handler := a.handlers[m.Server]; {
	case handler == nil:
	case m.Ticket != 0:
		ctx.Send(handler, &messages.ReconnectVerdict{Ticket: m.Ticket, Conn: m.Conn, Session: m.Session, Timeout: m.Timeout, Valid: m.Valid})
		a.startBarrier(ctx, m)
	default:
		m.After = a.core.committed
		ctx.Send(handler, m)
	}
}

// startBarrier sends the barrier of a learner's Reconnect to prep. The session tracker has already sent the change of owner there.
func (a *leaderActor) startBarrier(ctx actor.Context, m *messages.Revalidated) {
	answer := stage.HandshakeAnswer{Kind: stage.KindOf(m.Valid)}.Request(m.Conn, m.Session, m.Ticket)
	barrier := stage.Barrier(&answer)
	barrier.Origin = m.Server
	ctx.Send(a.links.Writes, &messages.Requests{Items: []messages.Request{barrier}, Sent: a.nowUs})
}

// ready begins to serve: what was held back for the pipeline goes out.
func (a *leaderActor) ready(ctx actor.Context, m PipelineReady) {
	a.links = &m.Links
	a.tellHandlers(ctx, m)
	waiting := a.waiting
	a.waiting = nil
	for _, s := range waiting {
		a.deliver(ctx, s)
	}
}
