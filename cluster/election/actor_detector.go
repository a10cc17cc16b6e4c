package election

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/cluster/internal/detector"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// The election actor drives the failure detector, because it has the links to all members and never waits for the disk.

// detectorWake is the detector's timer message.
type detectorWake struct{}

// detectorDriver is the election actor's state for the detector.
type detectorDriver struct {
	*detector.Installation // nil if this server has no detector

	timer  engine.Timer
	wakeAt int64 // of timer
	// silent is an abandoned leader whose link has not timed out yet, or 0. The election treats it as unreachable, and so does not wait
	// for its vote.
	silent messages.ServerID

	renewals   *session.Renewals
	noRenewals map[messages.ServerID]bool // the servers whose last Hello lacked link.RenewalFlag
}

// senderOf returns the sender of a detector's message, or 0 for any other message.
func senderOf(msg any) messages.ServerID {
	switch m := msg.(type) {
	case *messages.Heartbeat:
		return m.From
	case *messages.HeartbeatAck:
		return m.From
	case *messages.Suspicion:
		return m.From
	case *messages.LeaseRenewal:
		return m.From
	}
	return 0
}

// beforeElection passes a message to the detector before the election handles it.
func (a *electionActor) beforeElection(ctx actor.Context) {
	d := a.detector.Core
	switch m := ctx.Message().(type) {
	case *actor.Started:
		d.ForgetLinks()
		a.detector.renewals.Election.Store(ctx.Self())
	case detectorWake:
		a.detector.wakeAt = 0
	case Start:
		d.SetRole(0, 0)
	case PeerUp:
		if a.begun {
			a.detector.noRenewals[m.ID] = m.Incarnation&link.RenewalFlag == 0
			d.LinkUp(m.ID, m.Incarnation, m.Incarnation&link.HeartbeatFlag != 0, a.now())
		}
	case PeerDown:
		if a.begun {
			a.linkEnded(m.ID, !m.TimedOut)
		}
	case *messages.Notification:
		a.received(ctx, m.From, m)
	case *messages.Heartbeat, *messages.HeartbeatAck, *messages.Suspicion:
		a.received(ctx, senderOf(m), m)
	}
}

// relayRenewal passes a message between this server's session tracker and another server's (actors/session/actor_renewal.go).
func (a *electionActor) relayRenewal(ctx actor.Context, m *messages.LeaseRenewal) {
	if m.From != 0 {
		if tracker := a.detector.renewals.Tracker.Load(); tracker != nil {
			ctx.Send(tracker, m)
		}
		return
	}
	to := m.GrantedTo
	if own := a.core.outbox.notification; to == 0 && own != nil && own.State != messages.Looking {
		to = own.Vote.Leader
	}
	if l, found := a.links[to]; found {
		m.From = a.o.Self.ID
		ctx.Send(l.pid, m)
	}
}

func (a *electionActor) linkEnded(id messages.ServerID, closed bool) {
	if a.detector.Installation != nil {
		a.detector.Core.LinkDown(id, closed)
	}
	if a.detector.silent == id {
		a.detector.silent = 0
	}
}

func (a *electionActor) received(ctx actor.Context, from messages.ServerID, msg any) {
	if !a.begun {
		return
	}
	a.detector.Core.Receive(from, msg, a.now())
	if a.detector.silent == from {
		a.detector.silent = 0
		a.do(ctx, a.core.LinkUp(from, a.now()))
	}
}

// afterElection lets the detector draw its conclusions from a message that the election has handled.
func (a *electionActor) afterElection(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Stopping, *actor.Stopped, *actor.Restarting:
		return
	}
	if len(a.core.servers.rules) == 0 {
		return // this actor has restarted, and the last lease stays in force until it knows the membership again
	}
	d, own := a.detector.Core, a.core.outbox.notification
	switch {
	case own == nil: // after a restart of this actor, the role is as before until the peer actor reports it
	case own.State == messages.Looking:
		d.SetRole(0, 0)
	default:
		d.SetRole(own.Vote.Leader, own.Round)
		a.detector.renewals.Unavailable.Store(a.detector.noRenewals[own.Vote.Leader])
	}
	known := detector.Ensemble{Rules: a.core.servers.rules, HasNextLeader: a.core.hasNextLeader, Superseded: a.core.hasSupersededLeader()}
	out := d.Update(known, a.now())
	a.detector.Publish(out.Lease, out.Status)
	for _, s := range out.Sends {
		if l, found := a.links[s.To]; found {
			ctx.Send(l.pid, s.Message)
		}
	}
	for _, event := range out.Events {
		a.detected(ctx, event)
	}
	a.wakeDetectorAt(ctx, out.WakeAt)
}

func (a *electionActor) detected(ctx actor.Context, event any) {
	switch e := event.(type) {
	case detector.Suspected:
		engine.Limited(a.rt).On(&a.log, zerolog.WarnLevel, "leader silent").Uint8("leader", uint8(e.Leader)).Int64("ms", e.SilentMs).
			Msg("the leader is silent; it is replaced if a quorum has lost it too")
	case detector.FalseAlarm:
		engine.Limited(a.rt).On(&a.log, zerolog.WarnLevel, "false alarm").Int64("silent_ms", e.SilentMs).Int64("timeout_ms", e.TimeoutMs).
			Msg("false alarm: heartbeats between the leader and its followers were only late; raising failover.leaderTimeout for a while")
	case detector.Abandoned:
		if a.core.servers.up[e.Leader] {
			a.detector.silent = e.Leader
			a.do(ctx, a.core.LinkDown(e.Leader, a.now()))
		}
	}
}

// wakeDetectorAt leaves a timer that fires early enough, because an early call is harmless.
func (a *electionActor) wakeDetectorAt(ctx actor.Context, at int64) {
	d := &a.detector
	if at == 0 || (d.wakeAt != 0 && d.wakeAt <= at) {
		return
	}
	d.stopTimer()
	self, root := ctx.Self(), a.rt.System.Root
	d.wakeAt = at
	d.timer = a.rt.Clock.After(time.Duration(max(at*1000-a.rt.Clock.MonoUs(), 0))*time.Microsecond, func() { root.Send(self, detectorWake{}) })
}

func (d *detectorDriver) stopTimer() {
	if d.timer != nil {
		d.timer.Stop()
	}
}

// hasNextLeader reports whether a server announces another leader than this server's, from a later round.
func (e *Election) hasNextLeader(id messages.ServerID) bool {
	n, own := e.servers.heard[id], e.outbox.notification
	return n != nil && own != nil && n.State != messages.Looking && n.Vote.Leader != own.Vote.Leader && n.Round > own.Round
}

// hasSupersededLeader reports whether this server's leader announces an earlier epoch than the one in this server's own vote.
func (e *Election) hasSupersededLeader() bool {
	own := e.outbox.notification
	if own == nil || own.State == messages.Looking {
		return false
	}
	leader := e.servers.heard[own.Vote.Leader]
	return leader != nil && leader.State == messages.Leading && leader.Vote.Epoch < e.settings.own.Epoch
}
