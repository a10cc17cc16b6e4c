package connection

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// connActor is the mailbox of Conn. It connects that logic with its socket, the stages and the server's budgets.
type connActor struct {
	engine.PrivateChildren
	rt     *engine.Runtime
	core   *Conn
	socket socket
	links  stage.Links
	stats  *engine.ConnStats
	id     messages.ConnID

	operators *operatorPort
	successor *operatorActor // receives all messages after an operator's login; nil before

	handshake engine.Timer // sends handshakeLate
	stranger  *sessionlessConn
	upToDate  func() bool // tells whether all messages to this actor have been read
	readUs    int64       // when input was last read, in monotonic microseconds; 0 if the mailbox has been empty since
	resuming  bool        // an empty chunkRead is in the mailbox; see resumeInput
	step      runningStep
	users     userWatch
	known     int // identities that the statistics have
	limits    limitLink
	budgets   *budgets
	share     share
	quiet     bool // the last result of isQuiet

	liveness      liveness
	livenessTimer engine.Timer // nil unless the connection is throttled
	reportedFull  bool         // the connection has logged that its queue is full

	lease      sessionLease
	renewals   *session.Renewals
	leaseTimer engine.Timer // nil if no check of the lease is scheduled

	catchUpTimer engine.Timer // sends catchUpDue; nil if none is scheduled
}

func newConnActor(rt *engine.Runtime, links stage.Links, o stage.ConnOptions, reg *auth.Registry, id messages.ConnID, t engine.Transport,
) *connActor {
	a := &connActor{
		PrivateChildren: engine.PrivateChildren{Runtime: rt},
		rt:              rt, links: links, id: id, budgets: budgetsOf(rt),
		renewals: session.RenewalsOf(rt),
		core:     NewConn(id, t.Remote(), o, reg, links.LastZxid),
		stats:    &engine.ConnStats{Remote: t.Remote(), Established: rt.Clock.WallMs(), Secure: engine.IsSecure(t), Via: via(t)},
	}
	a.socket = socket{rt: rt, transport: t, id: id, lastWriter: &a.budgets.lastWriter}
	a.core.inTurns, a.core.errors = true, &rt.Metrics.Errors
	a.core.admitSession, a.core.admitLarge = a.admitSession, a.admitLarge
	a.core.balancer = a
	a.core.leaderEpoch = links.LeaderEpoch
	a.core.adoptIdentities(t)
	_, a.stats.InProcess = t.(trustedTransport)
	return a
}

// Receive implements actor.Actor.
func (a *connActor) Receive(ctx actor.Context) {
	if a.successor != nil {
		a.successor.Receive(ctx)
		return
	}
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case chunkRead:
		a.read(ctx, m.bytes)
	case *messages.Output:
		a.output(m)
	case *messages.SessionReady, *messages.SessionRefused:
		a.core.wait.step = m
		a.continueHandshake(ctx)
	case *messages.CloseConn:
		if !a.core.operator { // an operator connection does not depend on the pipeline
			a.core.noticeRejection(m.Rejection)
			a.core.close(m.Why, m.Reason, true)
		}
	case stage.Relink, Suspend, *suspension:
		a.changeLeader(ctx)
	case leaseChanged, leaseDue, messages.SessionTouch:
		a.receiveLease(ctx)
	case livenessDue:
		a.checkLiveness(ctx)
	case delayEnded, keepAliveDue:
		a.receiveDelay(ctx)
	case *messages.Connect: // the request processor has lowered the timeout
		a.limitReattach(m.Timeout)
	case handshakeLate:
		a.handshakeLate()
	case catchUpDue: // drained follows, and continues the handshake
		a.catchUpTimer = nil
	case evictSessionless:
		a.evict()
	case closeLate:
		if !a.socket.extendGrace() {
			a.finish(ctx)
		}
	case restWritten:
		a.socket.restWritten()
		a.core.closeIfWriteFailed(m.err)
	case *saslStep, saslTimedOut, userRemoved, *actor.Terminated:
		a.receiveStep(ctx)
	case outputTooLarge:
		a.core.closeForLimit(m.reason, false)
		a.finish(ctx)
	case streamEnded:
		a.streamEnded(ctx, m.err)
	case engine.Continue: // drained follows, and forwards the requests that have waited for the output
	case engine.Drained:
		a.drained(ctx)
	case *actor.Stopping:
		a.abort(ctx, messages.EndStopped, "closed by the server")
	default:
		a.rt.Unexpected(ctx, &a.rt.Log)
	}
}

func (a *connActor) read(ctx actor.Context, chunk []byte) {
	if len(chunk) == 0 {
		a.resumeInput(ctx)
		return
	}
	a.socket.consumed(chunk)
	if a.users.revoked.Load() {
		return
	}
	a.rt.Metrics.BytesReceived.Add(int64(len(chunk)))
	a.stats.BytesIn.Add(int64(len(chunk)))
	if a.core.phase == phaseFirstBytes {
		a.core.logins.encrypted = engine.IsEncrypted(a.socket.transport)
		a.stats.Encrypted.Store(a.core.logins.encrypted)
		a.core.setCertificate(engine.PeerCertificate(a.socket.transport))
	}
	if a.core.observer != nil || a.rt.Metrics.NewConnObserver.Load() != nil {
		a.updateObserver()
	}
	a.readUs = a.rt.Clock.MonoUs()
	a.send(ctx, a.core.Bytes(chunk, a.readUs))
	a.becomeKnown()
	a.handOver()
}

// streamEnded ends a connection that has failed. One whose client has closed its direction still takes answers.
func (a *connActor) streamEnded(ctx actor.Context, err error) {
	if a.core.phase != phaseClosed && !a.core.operator { // a probe or a client that has said goodbye may go
		a.rt.Metrics.ConnDropped.Inc()
	}
	if err == nil {
		a.core.InputEnded()
		return
	}
	a.abort(ctx, messages.EndNetwork, err.Error())
}

// abort closes the connection without writing its pending output.
func (a *connActor) abort(ctx actor.Context, why messages.EndReason, reason string) {
	a.core.close(why, reason, true)
	a.finish(ctx)
}

func (a *connActor) start(ctx actor.Context) {
	a.socket.owner = ctx.Self()
	a.rt.Conns.Add(engine.ConnEntry{ID: a.id, PID: ctx.Self(), Stats: a.stats})
	a.awaitSession()
	a.startLimits()
	a.socket.transport = a.rt.OnConnLoop(uint64(a.id), a.socket.transport)
	a.core.split.Release = engine.ChunkReleaser(a.socket.transport)
	a.socket.transport.Start(a.socket.received)
}

func (a *connActor) noteAdmission(admitted bool, t *throttle) {
	m := a.rt.Metrics
	m.SetDropProbability(t.drop)
	if admitted {
		m.TokenDeficit.Observe(int64(t.deficit()), 1)
		return
	}
	m.ConnRejected.Inc()
	log := a.rt.Log.With().Str("component", "connection").Logger()
	engine.Limited(a.rt).On(&log, zerolog.WarnLevel, "connection throttled").Str("client", a.stats.Remote).
		Msg("connection throttled: too many clients are requesting a session (connection_throttle_tokens)")
}

func (a *connActor) output(m *messages.Output) {
	a.core.Output(m)
	if m.Replies == 0 {
		return
	}
	n := int64(m.Replies)
	a.rt.CountOutstanding(-n)
	a.share.outstanding -= n
	s := a.stats
	s.LastOp.Store(int32(m.Op))
	s.LastXid.Store(m.Xid)
	s.LastZxid.Store(uint64(m.Last))
	s.LastReply.Store(a.rt.Clock.WallMs())
	s.LastLatency.Store(m.Oldest)
	s.MaxLatency.Store(max(s.MaxLatency.Load(), m.Oldest))
	if mean := m.Latency / n; s.Replies.Load() == 0 || mean < s.MinLatency.Load() {
		s.MinLatency.Store(mean)
	}
	s.SumLatency.Add(m.Latency)
	s.Replies.Add(n)
	s.Sent.Add(n)
	s.Outstanding.Store(a.share.outstanding)
}

// drained sends the requests on, writes, and decides about reading and ending, once for everything that has come.
func (a *connActor) drained(ctx actor.Context) {
	if a.socket.closed() {
		return
	}
	if len(a.core.identities) != a.known { // a connection only gains identities
		ids := a.core.identities // declared here, as each one that is stored takes memory of its own
		a.known = len(ids)
		a.stats.Identities.Store(&ids)
		a.watchUser()
		a.send(ctx, a.core.identitiesChanged(a.rt.Clock.MonoUs()))
	}
	a.continueHandshake(ctx)
	a.forward(ctx)
	if a.core.delays.abandoned {
		a.core.failAbandoned(a.rt.Clock.MonoUs())
		a.forward(ctx)
	}
	a.readUs = 0
	if a.core.cause.reason != "" {
		a.core.dropQueue()
	}
	backedUp := a.core.queue.held && a.backedUp()
	a.write(ctx)
	if a.socket.closed() { // the connection has left the budgets
		return
	}
	if backedUp && !a.backedUp() {
		ctx.Send(ctx.Self(), engine.Continue{})
	}
	a.flow(ctx)
	if _, _, closing := a.core.Closing(); closing && a.socket.drain() {
		a.finish(ctx)
	}
}

// write writes the pending output, and notifies the final stage if that waits for it.
func (a *connActor) write(ctx actor.Context) {
	if a.socket.out.state == writeIdle && !a.socket.out.resumed && a.core.out.isEmpty() {
		return
	}
	if a.socket.stuck() && a.core.out.size() > a.core.opts.OutputLimit && !a.readsItsReplies() {
		a.core.closeForLimit("the client is not reading, and too much output is pending", false)
		a.finish(ctx)
		return
	}
	wasStuck := a.socket.stuck()
	flushed, err := a.socket.write(a.takeOutput)
	if !flushed {
		if !wasStuck && a.socket.stuck() {
			a.stats.FullSince.Store(a.rt.Clock.WallMs())
		}
		a.core.closeIfWriteFailed(err)
		return
	}
	a.rt.Metrics.Timeline.Replied(a.id, a.stats.LastZxid.Load(), a.rt.Clock.MonoUs)
	a.core.out.events, a.core.overtaken = 0, 0
	if a.core.out.report {
		a.core.out.report = false
		a.tell(ctx, a.links.Final, &messages.OutputWritten{Conn: a.id})
	}
}

func (a *connActor) takeOutput(out *Unwritten) {
	if a.core.out.size() == 0 {
		return
	}
	*out = a.core.TakeOutput()
	a.rt.Metrics.BytesSent.Add(int64(out.Bytes))
	a.stats.BytesOut.Add(int64(out.Bytes))
}

// release frees the timers, the memory and the shares of the server's limits that a client's connection holds.
func (a *connActor) release() {
	if a.handshake != nil { // nil if the actor failed before it was started
		a.handshake.Stop()
	}
	if a.leaseTimer != nil {
		a.leaseTimer.Stop()
	}
	if a.catchUpTimer != nil {
		a.catchUpTimer.Stop()
	}
	if a.livenessTimer != nil {
		a.livenessTimer.Stop()
	}
	for _, stop := range a.core.logins.untrack {
		stop()
	}
	a.core.wait.end()
	a.endStep()
	a.stranger.leave()
	a.rt.Conns.Remove(a.id)
	a.leaveBudgets()
	a.endDelays()
	a.core.out = outputQueue{}
	a.core.dropInput()
	a.core.dropQueue()
	a.rt.CountOutstanding(-a.share.outstanding)
}

// tell sends to a stage, if there is one: a server without a pipeline still answers four-letter words.
func (a *connActor) tell(ctx actor.Context, stage *actor.PID, msg any) {
	if stage != nil {
		ctx.Send(stage, msg)
	}
}
