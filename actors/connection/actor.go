package connection

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/relay"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// chunkRead, streamEnded and restWritten come from the transport.
type (
	chunkRead     struct{ bytes []byte }
	streamEnded   struct{ err error }
	restWritten   struct{ err error }
	handshakeLate struct{} // the time for the handshake is over
	closeLate     struct{} // so is the time in which a client could read what was left for it
)

// connActor is the mailbox of Conn. It never blocks: it tries to write once, the transport writes what a socket doesn't take
// at once, and more output waits until that is done.
type connActor struct {
	engine.PrivateChildren
	rt        *engine.Runtime
	core      *Conn
	transport engine.Transport
	links     stage.Links
	stats     *engine.ConnStats
	id        messages.ConnID

	operators *operatorPort
	relay     *relay.Conn // nil unless this is an operator connection that has completed its login
	revoked   atomic.Bool // the stored user of this operator connection has been removed
	relayed   bool        // the pending output includes a relay.Output

	suspended   *suspension // nil unless the server has lost its leader
	awaitsLease bool        // the lease has lapsed, and leaseChanged will follow
	readUs      int64       // when input was last read, in monotonic microseconds; 0 if the mailbox has been empty since
	pending     any         // the message of the handshake that waits for a leader or the lease, or nil

	handshake engine.Timer
	stranger  *sessionlessConn
	upToDate  func() bool // tells whether all messages to this actor have been read
	step      runningStep
	unwatch   []func() bool // see watchUser
	counted   int64         // this connection's share of the server's outstanding requests
	known     int           // identities that the statistics have
	out       Unwritten     // the output in hand
	writing   bool          // it waits, for others' turn or for the client …
	rest      []byte        // … to whom the transport writes this
	taken     bool          // the client has taken something since closeLate was scheduled
	limits    limitLink
	budgets   *budgets
	large     int64 // this connection's share of the budget for requests …
	limited   int64 // … of the limit for large ones …
	receiving int64 // … of the budget for incomplete requests …
	holds     bool  // … and whether it has a share of the budget for output
	paused    bool
	resuming  bool // an empty chunkRead is in the mailbox; see resumeInput
	leaving   bool // the connection ends as soon as its output is written
	stopping  bool

	// What the transport has read and this actor hasn't handled yet. A transport that is too far ahead pauses itself: this
	// actor pauses it only when the mailbox is empty, which is too late for a busy client.
	ahead atomic.Int64 // bytes
	held  atomic.Bool  // the transport has paused itself; flow resumes it
}

// closeGrace is how long a client may take for the next restSize bytes of a connection that ends. Without a limit, a client
// that doesn't read would hold the connection for ever.
const closeGrace = 10 * time.Second

// readAhead is how many bytes of one connection may wait in its mailbox: two reads of the transport.
const readAhead = 128 << 10

func newConnActor(rt *engine.Runtime, links stage.Links, o stage.ConnOptions, reg *auth.Registry, id messages.ConnID, t engine.Transport,
) *connActor {
	a := &connActor{
		PrivateChildren: engine.PrivateChildren{Runtime: rt},
		rt:              rt, links: links, transport: t, id: id, budgets: budgetsOf(rt),
		core:  NewConn(id, t.Remote(), o, reg, links.LastZxid),
		stats: &engine.ConnStats{Remote: t.Remote(), Established: rt.Clock.WallMs(), Secure: engine.IsSecure(t), Via: via(t)},
	}
	a.core.admitSession, a.core.admitLarge = a.admitSession, a.admitLarge
	a.core.adoptIdentities(t)
	_, a.stats.InProcess = t.(trustedTransport)
	return a
}

// Receive implements actor.Actor.
func (a *connActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case chunkRead:
		a.read(ctx, m.bytes)
	case *messages.Output:
		a.output(m)
	case *messages.SessionReady, *messages.SessionRefused:
		a.pending = m
		a.continueHandshake(ctx)
	case *messages.CloseConn:
		a.closeOnRequest(m)
	case stage.Relink, Suspend, *suspension:
		a.changeLeader(ctx)
	case leaseChanged:
		a.awaitsLease = false
	case delayEnded, keepAliveDue:
		a.receiveDelay(ctx)
	case handshakeLate:
		a.handshakeLate(ctx)
	case evictSessionless:
		a.evict()
	case closeLate:
		a.closeLate(ctx)
	case restWritten:
		a.restWritten(m.err)
	case *saslStep, saslTimedOut, userRemoved, *actor.Terminated:
		a.receiveStep(ctx)
	case outputTooLarge:
		a.abort(ctx, "the client is not reading, and its pending output uses too much memory", false)
	case streamEnded:
		a.streamEnded(ctx, m.err)
	case engine.Drained:
		a.drained(ctx)
	case relay.Output, relay.Consumed, relay.Closed:
		a.receiveRelay(ctx)
	case *actor.Stopping:
		a.abort(ctx, "closed by the server", true)
	default:
		a.rt.Unexpected(ctx, &a.rt.Log)
	}
}

func (a *connActor) read(ctx actor.Context, chunk []byte) {
	if len(chunk) == 0 {
		a.resumeInput(ctx)
		return
	}
	a.ahead.Add(-int64(len(chunk)))
	if a.revoked.Load() {
		return
	}
	if a.relay != nil {
		a.relay.Deliver(chunk)
		return
	}
	a.rt.Metrics.BytesReceived.Add(int64(len(chunk)))
	a.stats.BytesIn.Add(int64(len(chunk)))
	if a.core.phase == phaseFirstBytes {
		a.core.logins.encrypted = engine.IsEncrypted(a.transport)
		a.stats.Encrypted.Store(a.core.logins.encrypted)
		a.core.setCertificate(engine.PeerCertificate(a.transport))
	}
	a.readUs, a.core.leaderless = a.rt.Clock.MonoUs(), a.waitsForLeader()
	a.send(ctx, a.core.Bytes(chunk, a.readUs))
	a.becomeKnown()
	a.handOver(ctx)
}

func (a *connActor) relinked(ctx actor.Context, m stage.Relink) {
	if a.relay == nil { // an operator connection must not retain the pipeline
		a.links = m.Links
	}
	a.endSuspension()
	a.send(ctx, a.core.Relinked())
}

// streamEnded ends a connection that has failed. One whose client has closed its direction still takes answers.
func (a *connActor) streamEnded(ctx actor.Context, err error) {
	if a.core.phase != phaseClosed && !a.core.operator { // a probe or a client that has said goodbye may go
		a.rt.Metrics.ConnDropped.Inc()
	}
	if err == nil {
		a.core.leaderless = a.waitsForLeader()
		a.core.InputEnded()
		return
	}
	a.abort(ctx, err.Error(), true)
}

// abort closes the connection without writing its pending output.
func (a *connActor) abort(ctx actor.Context, reason string, quiet bool) {
	a.core.close(reason, quiet)
	a.finish(ctx)
}

func (a *connActor) start(ctx actor.Context) {
	self, root := ctx.Self(), a.rt.System.Root
	a.rt.Conns.Add(engine.ConnEntry{ID: a.id, PID: self, Stats: a.stats})
	a.awaitSession(ctx)
	a.startLimits(self)
	a.transport = a.rt.OnConnLoop(uint64(a.id), a.transport)
	a.core.split.Release = engine.ChunkReleaser(a.transport)
	a.transport.Start(func(chunk []byte, err error) {
		if len(chunk) > 0 {
			if a.ahead.Add(int64(len(chunk))) >= readAhead {
				// Keep this order: flow runs once more after the chunk, sees held, and resumes.
				a.transport.Pause(true)
				a.held.Store(true)
			}
			root.Send(self, chunkRead{chunk})
		} else {
			root.Send(self, streamEnded{err})
		}
	})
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
	a.counted -= n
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
	s.Outstanding.Store(a.counted)
}

// drained sends the requests on, writes, and decides about reading and ending, once for everything that has come.
func (a *connActor) drained(ctx actor.Context) {
	if a.stopping {
		return
	}
	if len(a.core.identities) != a.known { // a connection only gains identities
		ids := a.core.identities // declared here, as each one that is stored takes memory of its own
		a.known = len(ids)
		a.stats.Identities.Store(&ids)
		a.watchUser(ctx)
		a.send(ctx, a.core.identitiesChanged(a.rt.Clock.MonoUs()))
	}
	a.continueHandshake(ctx)
	a.forward(ctx)
	if a.core.delays.abandoned {
		a.core.failAbandoned(a.rt.Clock.MonoUs())
		a.forward(ctx)
	}
	a.readUs, a.core.leaderless = 0, a.waitsForLeader()
	a.write(ctx)
	if a.stopping { // the connection has left the budgets
		return
	}
	a.flow(ctx)
	if _, _, closing := a.core.Closing(); closing {
		a.leave(ctx)
	}
}

// forward answers the requests that have been read, or sends them to the pipeline.
func (a *connActor) forward(ctx actor.Context) {
	if a.core.batch == nil || !a.mayAnswer(ctx) {
		return
	}
	batch := a.core.TakeRequests()
	n := int64(len(batch.Items))
	a.counted += n
	a.rt.CountOutstanding(n)
	a.rt.Metrics.PacketsReceived.Add(n)
	a.stats.Received.Add(n)
	a.stats.Outstanding.Store(a.counted)
	if !a.answerReads(batch) {
		ctx.Send(a.links.Entry(), batch)
	}
}

// leave ends the connection when its output is written, or when the client has taken nothing for closeGrace.
func (a *connActor) leave(ctx actor.Context) {
	switch {
	case !a.writing:
		a.finish(ctx)
	case !a.leaving:
		a.leaving = true
		a.handshake.Stop()
		a.awaitReader(ctx)
	}
}

func (a *connActor) awaitReader(ctx actor.Context) {
	a.taken = false
	self, root := ctx.Self(), a.rt.System.Root
	a.handshake = a.rt.Clock.After(closeGrace, func() { root.Send(self, closeLate{}) })
}

func (a *connActor) closeLate(ctx actor.Context) {
	if a.taken {
		a.awaitReader(ctx)
		return
	}
	a.finish(ctx)
}

// finish ends the connection. Its watches end with it, its session lives on. The connection leaves the ConnTable before it
// reports its end: final relies on that.
func (a *connActor) finish(ctx actor.Context) {
	if a.stopping {
		return
	}
	a.stopping = true
	a.transport.Close()
	if a.handshake != nil { // nil if the actor failed before it was started
		a.handshake.Stop()
	}
	a.endSuspension()
	a.endStep()
	a.unwatchUser()
	a.endRelay()
	a.stranger.leave()
	a.rt.Conns.Remove(a.id)
	a.leaveBudgets()
	a.endDelays()
	a.out = Unwritten{} // the socket lingers, and this actor with it
	a.core.dropOutput()
	a.core.dropInput()
	a.rt.CountOutstanding(-a.counted)
	closed := &messages.ConnClosed{Conn: a.id, Session: a.core.session}
	a.tell(ctx, a.links.Entry(), closed)
	a.tell(ctx, a.links.Final, closed)
	if a.core.authFailed || (a.core.logins.wrongPassword && !a.core.allowed()) {
		a.rt.Metrics.AuthFailed.Inc()
	}
	reason, quiet, _ := a.core.Closing()
	line := a.rt.Log.Debug().Str("component", "connection")
	if !quiet {
		a.rt.Metrics.BadFrames.Inc()
	}
	if !quiet || a.core.authFailed {
		log := a.rt.Log.With().Str("component", "connection").Logger()
		line = engine.Limited(a.rt).On(&log, zerolog.InfoLevel, reason)
	}
	line.Stringer("conn", a.id).Str("client", a.stats.Remote).
		Stringer("session", a.core.session).Msg("connection closed: " + reason)
	ctx.Stop(ctx.Self())
}

// tell sends to a stage, if there is one: a server without a pipeline still answers four-letter words.
func (a *connActor) tell(ctx actor.Context, stage *actor.PID, msg any) {
	if stage != nil {
		ctx.Send(stage, msg)
	}
}
