package zookeeper

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

type (
	pollTick  struct{}
	writeDone struct {
		conn *connection
		err  error
	}
)

// leaderActor acts as the link to a leader for this server's learner, and as an observer for ZooKeeper's leader. It does the I/O for
// Observer: it finds the leader, owns the connection to it, and keeps time.
type leaderActor struct {
	engine.PrivateChildren
	opts  Options
	owner *actor.PID
	core  *Observer
	log   zerolog.Logger

	servers     []*server
	conn        *connection // the connection to the leader, or nil
	dialed      int
	output      []byte // queued until the transport has finished its current write
	writing     bool
	timer       engine.Timer
	ticks       int
	lastContact int64 // when the leader last sent something while this server was in sync, in monotonic microseconds
	stopped     bool
	previous    Status
}

// NewLeader returns the props of the actor that represents ZooKeeper's leader to a learner. The learner owns the actor and spawns it as
// a child. The learner immediately receives link.Up, followed by the messages that a leader sends to its observers, and replies as an
// observer does. The learner receives link.Down when the actor cannot continue; if the status is then PhaseStopped, retrying is
// pointless.
//
// A TakeOver is sent directly to the actor. If the actor rejects it, Done is called with the reason. Otherwise the learner receives
// messages.TransferLeadership as its last message, and the sender of the TakeOver calls Done once the takeover is durable.
func NewLeader(o Options, start Start, owner *actor.PID) *actor.Props {
	core := NewObserver(&o, start, func(id messages.ConnID) bool { return o.Runtime.Conns.PID(id) != nil })
	return o.Runtime.PinnedProps("zookeeper", func() actor.Actor {
		a := &leaderActor{
			PrivateChildren: engine.PrivateChildren{Runtime: o.Runtime}, opts: o, owner: owner, core: core,
			log: o.Runtime.Log.With().Str("component", "zookeeper").Logger(),
		}
		a.addServers(nil)
		return a
	})
}

// Receive implements actor.Actor.
func (a *leaderActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		ctx.Send(a.owner, link.Up{Link: ctx.Self(), Peer: messages.Hello{From: a.opts.Self}})
		a.lastContact = a.opts.Runtime.Clock.MonoUs()
		a.poll(ctx)
	case pollTick:
		a.poll(ctx)
	case leaderFound:
		a.leaderFound(ctx, m)
	case eventsReceived:
		a.eventsReceived(m)
	case writeDone:
		a.writeDone(ctx, m)
	case connClosed:
		a.connClosed(m.conn, m.err)
	case TakeOver:
		if err := a.core.TakeOver(&m); err != nil {
			m.Done(err)
		}
	case link.Close:
		a.end(ctx, m.Reason)
	case *actor.Stopping, *actor.Restarting:
		a.stop()
		return
	case *actor.Terminated:
		a.childGone(m.Who)
	default:
		a.fromLearner(ctx, m)
	}
	a.flush(ctx)
}

func (a *leaderActor) fromLearner(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.Requests:
		a.core.Requests(m)
	case *messages.Touches:
		a.core.Touches(m)
	case *messages.Pong:
		a.core.Pong(m)
	case *messages.Revalidate:
		a.core.Revalidate(m)
	case *messages.LearnerInfo:
		a.core.LearnerInfo(m)
	case *messages.EpochAck, *messages.SnapCredit, *messages.NewLeaderAck, EpochKept:
		a.core.Learner(m)
	default:
		a.opts.Runtime.Unexpected(ctx, &a.log)
	}
}

func (a *leaderActor) eventsReceived(m eventsReceived) {
	if m.conn != a.conn {
		return
	}
	for i := range m.events {
		a.core.Take(m.events[i])
	}
	if a.core.UpToDate() {
		a.serverOf(a.conn).failedSyncs = 0
	}
}

// flush carries out the core's output.
func (a *leaderActor) flush(ctx actor.Context) {
	out := a.core.Flush()
	for _, m := range out.Learner {
		ctx.Send(a.owner, m)
	}
	if a.conn != nil && len(out.Leader) > 0 {
		a.write(ctx, out.Leader)
	}
	if out.HangUp {
		a.disconnect(errors.New(out.Status.Reason))
	}
	if out.Reattach {
		a.reattach()
	}
	a.publishStatus(out.Status)
	switch {
	case out.End != "":
		a.end(ctx, out.End)
	case out.Status.Phase == PhaseTakenOver && !a.stopped:
		a.stop()
	}
}

// phaseTexts holds the log message for the start of each phase.
var phaseTexts = map[Phase]string{
	PhaseLooking: "looking for ZooKeeper's leader", PhaseCopying: "copying ZooKeeper's data", PhaseFollowing: "following ZooKeeper",
	PhaseTakenOver: "stopped following ZooKeeper: this ensemble is taking over",
}

// publishStatus publishes the status and logs its changes.
func (a *leaderActor) publishStatus(s Status) {
	was := a.previous
	if s == was {
		return
	}
	a.previous = s
	if a.opts.Status != nil {
		a.opts.Status.Store(&s)
	}
	if s.Members != was.Members {
		if m, err := messages.ParseMembership(s.Members); err == nil {
			a.addServers(m.Members)
		}
	}
	switch {
	case s.Phase == was.Phase && s.Reason == was.Reason:
	case s.Phase == PhaseStopped:
		a.log.Error().Stringer("zxid", s.Zxid).Msg("this server no longer follows ZooKeeper: " + s.Reason)
	case s.Phase != was.Phase:
		a.log.Info().Str("phase", string(s.Phase)).Str("leader_address", s.Leader).Uint32("epoch", s.Epoch).Stringer("zxid", s.Zxid).
			Str("reason", s.Reason).Msg(phaseTexts[s.Phase])
	default:
		engine.Limited(a.opts.Runtime).On(&a.log, zerolog.WarnLevel, "no leader of ZooKeeper").Msg(s.Reason)
	}
}

func (a *leaderActor) write(ctx actor.Context, b []byte) {
	if a.writing {
		a.output = append(a.output, b...)
		return
	}
	n, err := a.conn.transport.TryWrite(b)
	if err == nil && n == len(b) {
		return
	}
	a.writing = true
	if err != nil {
		return // see writeDone
	}
	self, root, conn := ctx.Self(), a.opts.Runtime.System.Root, a.conn
	conn.transport.WriteRest(b[n:], func(err error) { root.Send(self, writeDone{conn, err}) })
}

// writeDone handles the end of a write and starts writing the output that was queued in the meantime. After a write error nothing more
// is written, but the actor keeps reading until the connection reports that it is closed, because the remaining data may be the last
// transactions of an ensemble that has stopped.
func (a *leaderActor) writeDone(ctx actor.Context, m writeDone) {
	if m.conn != a.conn || m.err != nil {
		return
	}
	a.writing = false
	if out := a.output; len(out) > 0 {
		a.output = nil
		a.write(ctx, out)
	}
}

// end notifies the learner that no more messages will follow.
func (a *leaderActor) end(ctx actor.Context, reason string) {
	if !a.stopped {
		a.stop()
		ctx.Send(a.owner, link.Down{Link: ctx.Self(), Reason: reason})
	}
}

func (a *leaderActor) stop() {
	a.stopped = true
	if a.timer != nil {
		a.timer.Stop()
	}
	for _, s := range a.servers {
		if s.conn != nil {
			a.abandon(s, nil)
		}
	}
	a.conn = nil
}
