package zab

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/internal/detector"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

type (
	// learnerLook is the learner's timer, learnerRedial the pause before it dials again.
	learnerLook   struct{}
	learnerRedial struct{}
	// LearnerActive tells the peer that the learner is up to date: the pipeline may run on this state.
	LearnerActive struct {
		Generation int
		Epoch      uint32
		State      *persistence.Recovered
		Link       *actor.PID
		// Reconnects is true if the leader accepts messages.Reconnect.
		Reconnects bool
		// Committed is the change of members in its history that the leader was not sure of; Version 0: there is none.
		Committed messages.Membership
		// Lagging is true if the data is already too old to serve. LearnerLags reports when that changes.
		Lagging bool
		// Unapplied is the end of the leader's history that the tree of a running pipeline lacks.
		Unapplied []messages.Proposal
	}
)

// redialPause is the time between two attempts to connect to an elected leader.
const redialPause = 25 * time.Millisecond

// learnerActor is the follower or observer: the shell of Learner. Discovery and synchronisation happen in this one
// thread, disk included, in the order that Zab demands (ZOOKEEPER-3911, -4643, -4646, -4785): then it passes
// proposals to the log and commits to the commit stage. It has a goroutine of its own until it does no more than that.
type learnerActor struct {
	engine.PrivateChildren
	env        *Environment
	turns      *engine.MovingDispatcher
	peer       *actor.PID
	generation int
	leader     messages.ServerID
	observer   bool
	start      LearnerStart
	core       *Learner
	state      *persistence.Recovered // until the pipeline has it
	incoming   *persistence.Installation
	loading    *tree.Loader // replaces incoming while the disk is full
	log        zerolog.Logger

	link    *actor.PID // the one that is up
	dialled int
	links   *stage.Links // nil until the pipeline is there
	waiting []any        // what came before it was, or comes behind saving

	// In place.
	unacknowledged *messages.NewLeader // to be acknowledged when the log is quiet
	unappliedBytes int

	meter          learnerMeter
	reportedWaitMs int64

	saving    *messages.Propose   // holds a change of members, which the peer is to keep first
	proposed  messages.Membership // the change in the leader's history
	newLeader *messages.NewLeader // waits until the peer has kept the members that go with it

	began, heard  int64 // monotonic milliseconds
	syncBegan     int64 // … when the leader's epoch was known
	pongMoved     int64 // when the leader last showed that it hears this server
	readyAt       int64 // when PipelineReady arrived
	heardBeat     uint64
	timer         engine.Timer
	over          bool
	diskFull      bool
	contact       *detector.Contact // nil without a failure detector
	age           dataAge
	lagUnreported bool // see checkAge

	syncedInMemory bool // it has acknowledged a history that is not on its disk

	digests         learnerDigests
	featuresSent    bool // false while following ZooKeeper
	leaderSupported bool // according to the leader's latest list of features
	reconnects      bool // the leader accepts Reconnect
	standalone      learnerStandalone

	epochBegun uint32 // of ZooKeeper's next leader, until it is durable; 0: none
}

// LearnerStart is what a learner begins with.
type LearnerStart struct {
	InPlace           *stage.Links        // the pipeline goes on; its log ends at Last
	Unapplied         []messages.Proposal // the end of that log, which its tree lacks
	Last              messages.Zxid
	Accepted, Current uint32
	Config            messages.Zxid    // version of the current membership
	Proposed          messages.Zxid    // and of the proposed one
	Leader            link.Destination // where it takes learners
	State             *persistence.Recovered
	Features          messages.MemberFeatures // reported to a leader that requests them
	List              string                  // the members that this server requests, or ""; see member_list.go
	// Unstored is the membership that this server must store before it promises an epoch, or nil.
	Unstored *persistence.Memberships
	// Standalone is nil unless the history ends with standalone transactions that no quorum has.
	Standalone *persistence.StandaloneRun
	Differs    bool // this server does not vote, because its data has conflicted with the ensemble's
	// ZooKeeper makes the actor that stands for the leader of a ZooKeeper ensemble, instead of a link; nil: one of this server's own
	// ensemble leads. It is called before the learner changes State.
	ZooKeeper func(owner *actor.PID) *actor.Props
	// Linked, if not nil, is called with the link to the leader, so that the link can be closed while the learner is blocked on the disk.
	Linked func(link *actor.PID)
	// Moves belongs to the learner actor until it has terminated. If it is nil, the actor starts with an empty list, as after a restart.
	Moves *MoveList
}

// NewLearnerActor makes the props of the learner. generation is that of the role: it stands in all that the peer is told.
func NewLearnerActor(env *Environment, peer *actor.PID, generation int, observer bool, s LearnerStart) *actor.Props {
	if s.Moves == nil {
		s.Moves = &MoveList{}
	}
	return env.Runtime.MovingProps("learner", func(d *engine.MovingDispatcher) actor.Actor {
		return &learnerActor{
			turns:           d,
			PrivateChildren: engine.PrivateChildren{Runtime: env.Runtime},
			env:             env, peer: peer, generation: generation, leader: s.Leader.ID, start: s, state: s.State,
			observer: observer || s.inMemory(),
			core:     NewLearner(env.Self.ID, s.Accepted, s.Current, s.Last),
			log:      env.Runtime.Log.With().Str("component", "learner").Uint8("leader", uint8(s.Leader.ID)).Logger(),
		}
	})
}

// Receive implements actor.Actor.
func (a *learnerActor) Receive(ctx actor.Context) {
	if a.over && !endsActor(ctx.Message()) {
		return
	}
	switch m := ctx.Message().(type) {
	case *messages.Propose, *messages.Offer, *messages.Commit, *messages.Inform, *messages.RemoteCompletions, *messages.Revalidated,
		*messages.ReconnectVerdict, *messages.TransferLeadership:
		a.heard = a.env.now()
		a.broadcast(ctx, m)
	case *messages.Ping:
		a.heard = a.env.now()
		if a.keepsLeader(ctx) {
			a.ping(ctx, m)
		}
	case *messages.LeaderInfo, *messages.HistoryCheck, *messages.Truncate, *messages.SnapBegin, *messages.SnapChunk, *messages.History,
		*messages.ProposedMembers, *messages.NewLeader, *messages.UpToDate:
		a.heard = a.env.now()
		if err := a.synchronise(ctx, m); err != nil {
			a.reportSync(err)
			a.fail(ctx, err)
		}
		a.heard = a.env.now() // with a large tree a step may outlast initLimit, while the leader's messages wait in the mailbox
	case PipelineReady:
		a.ready(ctx, m)
	case *MembersSaved:
		a.membersSaved(ctx)
	case *messages.Ack, zookeeper.EpochBegun: // the Ack comes from this server's log
		a.broadcast(ctx, m)
	case *actor.Started:
		a.begin(ctx)
	default:
		a.other(ctx, m)
	}
}

// endsActor tells whether a message is one that an actor at its end still needs.
func endsActor(msg any) bool {
	switch msg.(type) {
	case *actor.Stopping, *actor.Restarting, *actor.Stopped, *actor.Terminated:
		return true
	}
	return false
}

// other is what doesn't come from the leader.
func (a *learnerActor) other(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.RosterUpdate, *messages.RosterAck, *messages.DigestQuery, *messages.TreeDigest, stage.Digest,
		*messages.MemberFeatures:
		a.identity(ctx, m)
	case *messages.SessionMoves:
		a.sessionsMoved(ctx, a.start.Moves.merge(m, a.env.Self.ID))
	case stage.Tail:
		a.tailReported(ctx, m)
	case link.Up:
		a.linkUp(ctx, m)
	case link.Down:
		a.linkDown(ctx, m)
	case learnerRedial:
		a.dial(ctx)
	case learnerLook:
		a.look(ctx)
	case *messages.DiskSpace:
		a.diskSpace(ctx, m)
	case *messages.DiskWait:
		ctx.Send(a.peer, SharedDiskFault{Generation: a.generation, Shared: m.Shared})
	case stage.Quiet:
		if a.epochBegun != 0 {
			a.saveEpoch(ctx, persistence.AcceptedEpochFile)
		}
	case *EpochSaved:
		a.epochSaved(ctx, m)
	case *actor.Terminated:
		a.childEnded(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.stop()
	case *messages.KeepAlive:
	default:
		a.env.Runtime.Unexpected(ctx, &a.log)
	}
}

func (a *learnerActor) begin(ctx actor.Context) {
	a.began = a.env.now()
	if d := detector.Of(a.env.Runtime); d != nil && a.start.ZooKeeper == nil {
		a.contact = d.Contacts.Follow(a.leader, a.began)
	}
	a.dial(ctx)
	a.arm(ctx)
}

func (a *learnerActor) arm(ctx actor.Context) {
	self, root := ctx.Self(), a.env.Runtime.System.Root
	a.timer = a.env.Runtime.Clock.After(a.nextCheck(a.env.now()), func() { root.Send(self, learnerLook{}) })
}

func (a *learnerActor) dial(ctx actor.Context) {
	a.dialled++
	a.meter.dialedAt = a.env.now()
	if a.start.ZooKeeper != nil {
		a.spawnLink(ctx, a.start.ZooKeeper(ctx.Self()))
		return
	}
	a.spawnLink(ctx, link.New(a.env.Runtime, uint64(a.env.Self.ID), link.Dial{
		Network: a.env.Network, Address: a.start.Leader.At(uint64(a.dialled)), Timeout: a.env.dialTimeout(), Owner: ctx.Self(),
		Options: link.LearningOptions(), Gate: a.env.Self.Gate,
		Hello: messages.Hello{
			Protocol: messages.LinkProtocol, Purpose: messages.ForLearning, From: a.env.Self.ID, To: a.leader,
			Incarnation: a.env.Self.Incarnation | featuresFlag, Knock: true,
		},
	}))
}

func (a *learnerActor) spawnLink(ctx actor.Context, props *actor.Props) {
	if _, err := ctx.SpawnNamed(props, fmt.Sprintf("link-%d", a.dialled)); err != nil {
		a.end(ctx, "failed to start the link actor: "+err.Error())
	}
}

func (a *learnerActor) linkUp(ctx actor.Context, m link.Up) {
	a.link, a.digests.expected = m.Link, m.Credentials != nil
	a.heard, a.pongMoved = a.env.now(), a.env.now()
	a.meter.linkedAt = a.heard
	a.age.currentAt = a.heard // the leader decides later where the history that it sends will end
	if a.start.Linked != nil && a.start.ZooKeeper == nil {
		a.start.Linked(m.Link)
	}
	accepted, err := a.env.Store.TellsEpoch(a.start.Accepted, a.last())
	if err != nil {
		a.fail(ctx, err)
		return
	}
	ctx.Send(a.link, &messages.LearnerInfo{
		Server: a.env.Self.ID, Observer: a.observer, AcceptedEpoch: accepted, Config: a.start.Config,
	})
}

// linkDown tries again while the leader may not listen for learners yet; a link that was up and broke ends the role. Links to a leader
// have no silence limit, so only look detects that this server is cut off.
func (a *learnerActor) linkDown(ctx actor.Context, m link.Down) {
	if a.link != nil || a.env.now()-a.began > a.env.LeaderDial.Milliseconds() {
		cause := EndedOther
		if m.DialFailed {
			cause = EndedUnreachable
		}
		a.loseLeader(ctx, cause, "the link to the leader is down: "+m.Reason)
		return
	}
	self, root := ctx.Self(), a.env.Runtime.System.Root
	a.env.Runtime.Clock.After(redialPause, func() { root.Send(self, learnerRedial{}) })
}

// look ends the role when the leader is silent, or doesn't hear this server (a leader that is deaf goes on sending).
func (a *learnerActor) look(ctx actor.Context) {
	now := a.env.now()
	a.arm(ctx)
	limit := a.env.Limits.SyncLimit
	if a.links == nil {
		limit = a.env.Limits.InitLimit
	}
	switch {
	case !a.keepsLeader(ctx):
	case a.link == nil, a.start.ZooKeeper != nil: // that actor looks for the next leader by itself
	case now-a.heard > limit:
		a.loseLeader(ctx, EndedCutOff, fmt.Sprintf("the leader has been silent for %d ms", now-a.heard))
	case a.links == nil && a.syncedInMemory && a.start.State.Full.Over(now*1000):
		// A new directory is not admitted from memory, so it gets no sync stage that would notice the free space.
		a.end(ctx, "disk space may be available again; resynchronizing with the leader")
	case a.links != nil && now-a.pongMoved > limit:
		a.loseLeader(ctx, EndedCutOff, fmt.Sprintf("the leader has received nothing from this server for %d ms", now-a.pongMoved))
	case a.links != nil:
		a.checkAge(ctx, now)
		a.reportDiskWait(ctx)
	}
}

// keepsLeader reports the leader's last message to the failure detector, and ends the role if the detector has abandoned the leader.
func (a *learnerActor) keepsLeader(ctx actor.Context) bool {
	if a.contact == nil || a.contact.Heard(a.heard) {
		return true
	}
	a.loseLeader(ctx, EndedCutOff, "the leader is silent, and a quorum has lost it too (failover.leaderTimeout)")
	return false
}

// checkAge reports when the data becomes too old to serve, or is recent enough again. If the leader hangs, the data may become too old
// just before syncLimit ends the role. The clients are therefore only suspended while the leader is silent.
func (a *learnerActor) checkAge(ctx actor.Context, now int64) {
	changed, silent := a.age.check(&a.env.Limits, a.links.LastZxid(), now), now-a.heard > a.env.Limits.Tick
	report := func(lagging bool) {
		a.env.setOutdated(a.generation, lagging)
		ctx.Send(a.peer, &LearnerLags{Generation: a.generation, Lagging: lagging})
	}
	if a.lagUnreported && (changed || !silent) {
		a.lagUnreported = false
		report(true)
	}
	if changed && a.age.lagging && silent {
		a.lagUnreported = true
		a.env.suspend(a.generation, a.lastContact())
	} else if changed {
		report(a.age.lagging)
	}
}

// lastContact returns when this server and the leader last heard each other.
func (a *learnerActor) lastContact() int64 { return max(min(a.heard, a.pongMoved), a.began) }

func (a *learnerActor) stop() {
	if a.timer != nil { // else it has failed at its very start
		a.timer.Stop()
	}
	if a.incoming != nil {
		a.incoming.Abort()
		a.incoming = nil
	}
	if a.state != nil { // the pipeline never got it
		if err := a.state.Log.Close(); err != nil {
			a.log.Warn().Err(err).Msg("failed to close the transaction log; the next start recovers whatever is on disk")
		}
		a.state = nil
	}
}

// end ends the role and its pipeline.
func (a *learnerActor) end(ctx actor.Context, reason string) {
	a.endRole(ctx, &RoleEnded{Reason: reason})
}

// fail ends the role and its pipeline because of an error.
func (a *learnerActor) fail(ctx actor.Context, err error) {
	a.endRole(ctx, &RoleEnded{Reason: err.Error(), Cause: causeOf(err), Rejoin: errors.Is(err, errNotInPlace)})
}

// loseLeader ends the role. Clients can wait for the next leader, unless this one has not reported where sessions have moved.
func (a *learnerActor) loseLeader(ctx actor.Context, cause EndCause, reason string) {
	resumable := a.start.Moves.last != 0 && a.start.ZooKeeper == nil && !a.start.inMemory()
	a.endRole(ctx, &RoleEnded{Reason: reason, Cause: cause, Resumable: resumable})
}

func (a *learnerActor) endRole(ctx actor.Context, m *RoleEnded) {
	if a.over {
		return
	}
	a.over = true
	if a.link != nil {
		ctx.Send(a.link, link.Close{Reason: m.Reason})
	}
	a.env.suspend(a.generation, a.lastContact())
	m.Generation = a.generation
	m.Stalled = a.links != nil && a.env.now()-a.pongMoved > max(a.env.Limits.SyncLimit/2, a.env.Limits.Tick)
	ctx.Send(a.peer, m)
}
