package connection

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// livenessDue is the message of connActor.livenessTimer.
type livenessDue struct{}

// forward answers the queued requests or sends them to the pipeline, as far as flow control allows.
func (a *connActor) forward(ctx actor.Context) {
	c := a.core
	if c.batch == nil || !a.mayAnswer() {
		return
	}
	g := gate{scarce: a.budgets.replies.total.Load() > c.opts.OutputBudget}
	a.answerReads(g.scarce)
	if c.batch == nil {
		return
	}
	if !a.backedUp() {
		g.room = a.contention().room(c.flight.soleWriter)
		if a.liveness.silent {
			g.room = max(g.room, a.contention().forSilentClient().room(false))
		}
	}
	sizer, _ := a.links.Reads.(replySizer)
	copiesValues := a.links.Custom != nil && len(a.links.Custom.BeforeReply) > 1
	wasHeld := c.queue.held
	batch := c.takeAdmitted(g, sizer, g.scarce || copiesValues)
	if batch == nil {
		return
	}
	if wasHeld {
		restartLatency(batch.Items, a.rt.Clock.MonoUs())
	}
	a.countRequests(int64(len(batch.Items)))
	if c.observer != nil {
		a.observeStep(batch.Items, 0)
	}
	ctx.Send(a.links.Entry(), batch)
}

// restartLatency treats time in the queue like time in the socket. The request throttle would otherwise reject the requests as late.
func restartLatency(items []messages.Request, nowUs int64) {
	for i := range items {
		items[i].Received = nowUs
	}
}

func (a *connActor) countRequests(n int64) {
	a.share.outstanding += n
	a.rt.CountOutstanding(n)
	a.rt.Metrics.PacketsReceived.Add(n)
	a.stats.Received.Add(n)
	a.stats.Outstanding.Store(a.share.outstanding)
}

func (a *connActor) contention() contention {
	return contention{
		limit:  a.core.opts.OutstandingLimit,
		busy:   a.budgets.busy.Load() - a.share.busy,
		weight: a.budgets.weight.Load() - a.share.weight,
	}
}

func (a *connActor) pendingOutput() int { return a.socket.out.inHand.Bytes + a.core.out.size() }

// backedUp reports whether much output waits for the socket. Final would then only hold further requests.
func (a *connActor) backedUp() bool {
	if a.socket.out.state == writeIdle && !a.socket.out.resumed {
		return false
	}
	return (a.socket.stuck() && a.core.out.report) || a.pendingOutput() > a.core.opts.PendingOutput
}

// requestsFull reports whether the connection's unanswered requests use too much memory to read more. The queues of others never
// stop a connection that has few requests. A client that may be blocked in a send gets half of what the others leave of twice the budget,
// so one that never reads cannot take all of it.
func (a *connActor) requestsFull() bool {
	budget, unanswered := a.core.opts.RequestBudget, a.core.outstanding+int64(a.core.queued())
	excess := a.budgets.queued.Load() - budget
	if a.socket.stuck() {
		excess -= budget - a.share.queued
	}
	return (a.share.requests > 0 && a.budgets.requests.Load() > budget) ||
		(a.share.queued >= minQueueBytes && unanswered > fewRequests && excess > 0)
}

// isQuiet reports whether the connection contributes to no budget and has no reason to stop reading.
func (a *connActor) isQuiet() bool {
	c := a.core
	return c.phase == phaseServing && c.batch == nil && c.outstanding <= fewRequests && c.flight.weight <= fewRequests &&
		len(c.input.large) == 0 && c.delays.bytes == 0 && c.delays.probes == 0 && !c.intake.keeper && !c.backlogged() &&
		a.socket.out.state == writeIdle
}

// flow pauses or resumes the client's input.
func (a *connActor) flow(ctx actor.Context) {
	c, wasQuiet := a.core, a.quiet
	a.quiet = a.isQuiet()
	if wasQuiet && a.quiet {
		a.socket.pause(false)
		return
	}
	a.account(ctx)
	p := pressure{
		mustWait: a.accountDelays() || c.inputWaits() || c.waitingInputFull(), full: a.requestsFull(),
		backedUp: a.backedUp(), soleWriter: c.flight.soleWriter,
		forwarded: c.outstanding, queued: int64(c.queued()), share: fewRequests,
	}
	listens := a.liveness.listening || c.holdsLease
	if !p.backedUp {
		c.overtaken = 0
	} else if a.socket.stuck() { // the client may be blocked in a send, and read no reply until that ends
		listens = true
		if p.full && !a.reportedFull && a.share.queued >= minQueueBytes && a.rt.Clock.WallMs()-a.stats.FullSince.Load() >= blockedMs {
			a.reportedFull = true
			a.notice(warning("request queue full while replies are unread; a client that does not read while it writes, such as Kazoo, " +
				"times out: send smaller batches, and look for other clients with unread replies in troupe top"))
		}
	}
	p.listening = listens && c.overtaken < maxOvertaken
	if p.forwarded+p.queued > fewRequests {
		p.share, p.unused = a.contention().share(), c.opts.OutstandingLimit-a.rt.Outstanding()
	}
	mode := p.intake()
	if mode != intakeRead && c.delays.queue.Len() > 0 {
		c.delays.stalled = true // see keepAlive
	}
	if throttled := mode != intakeRead; throttled != a.stats.Paused.Load() {
		a.stats.Paused.Store(throttled)
		if throttled {
			a.rt.Metrics.ThrottleWaits.Inc()
		}
	}
	if mode != intakeStop && c.backlogged() {
		a.decodeLater(ctx, listens)
	}
	a.socket.pause(mode != intakeRead || c.backlogged())
	if a.livenessTimer == nil && (mode != intakeRead || c.queue.held || a.socket.stuck()) {
		a.startLiveness()
	}
}

// decodeLater schedules resumeInput. If no share limits the connection, because it answers reads itself or listens, other sockets go first.
func (a *connActor) decodeLater(ctx actor.Context, listens bool) {
	if a.resuming {
		return
	}
	a.resuming = true
	yields := a.core.outstanding == 0 || listens
	if !yields || !engine.NextTurn(a.socket.transport, func() { a.socket.post(chunkRead{}) }) {
		ctx.Send(ctx.Self(), chunkRead{})
	}
}

// resumeInput decodes more of the input that has already arrived. The connection triggers it by sending itself an empty chunk.
func (a *connActor) resumeInput(ctx actor.Context) {
	a.resuming = false
	a.send(ctx, a.core.frames(a.rt.Clock.MonoUs()))
	a.core.closeIfAnswered()
}

func (a *connActor) startLiveness() {
	if a.core.session != 0 {
		a.socket.out.signs = signs{}
		now := a.rt.Clock.MonoUs()
		a.liveness = liveness{wroteAt: now, listenedAt: now, answered: a.core.flight.finished}
		a.scheduleLiveness()
	}
}

func (a *connActor) scheduleLiveness() {
	interval := time.Duration(readPauseUs(a.core.timeout)) * time.Microsecond / checksPerPause
	a.livenessTimer = a.socket.postAfter(max(interval, time.Millisecond), livenessDue{})
}

// checkLiveness continues until the connection has caught up. Waits for a leader and for a Limiter have their own rules for the session.
func (a *connActor) checkLiveness(ctx actor.Context) {
	c, now := a.core, a.rt.Clock.MonoUs()
	if a.socket.closed() {
		return
	}
	s := a.socket.out.signs
	a.socket.out.signs = signs{}
	s.inputAt, s.full = c.lastInput, a.requestsFull()
	s.answered, s.inFlight = c.flight.finished, c.flight.weight
	if a.liveness.check(s, readPauseUs(c.timeout), now) && !c.wait.active() && c.delays.queue.Len() == 0 && c.cause.reason == "" {
		a.send(ctx, c.touch(now))
	}
	if c.unanswered() || a.socket.out.state != writeIdle || a.socket.out.resumed {
		a.scheduleLiveness()
		return
	}
	a.liveness, a.livenessTimer = liveness{}, nil
}
