package connection

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// Limiter decides when a client's request may enter the pipeline. It is called concurrently on the connections' loops, so it
// may hold locks briefly, but must not wait for I/O or for another actor.
//
// It returns nil if the request may proceed now. Otherwise it calls wake once, unless the Delay is canceled first. If the argument of wake
// is true, the request may then proceed; if it is false, the request must be presented again. A new session is presented as
// messages.OpCreateSession. Pings, closeSession, reattachments and the requests of in-process connections are not presented.
type Limiter func(ids []messages.Identity, op messages.OpCode, body []byte, wake func(granted bool)) *Delay

// Delay is the wait of one request for a Limiter.
type Delay struct {
	// Blocked means that the wait lasts until the limits change.
	Blocked bool
	// KeepAlive means that the client gets ping replies that it has not requested while it waits, so that it stays connected. The protocol
	// does not allow them, and some libraries take them for the reply to another request.
	KeepAlive bool
	// Cancel ends the wait. It returns false if it is too late to prevent the call of wake.
	Cancel func() bool
}

// SetLimiter makes all current and future connections of a server present their requests to l. nil removes the limiter.
func SetLimiter(rt *engine.Runtime, l Limiter) {
	if l == nil {
		budgetsOf(rt).limiter.Store(nil)
	} else {
		budgetsOf(rt).limiter.Store(&l)
	}
}

type (
	delayEnded   struct{ granted bool }
	keepAliveDue struct{}
)

// limitLink is the limitSource of a connection's actor, and the actor's state for waiting requests.
type limitLink struct {
	limiter *atomic.Pointer[Limiter]
	wake    func(granted bool)
	timer   engine.Timer // sends keepAliveDue; nil if it is not set
	bytes   int64        // this connection's share of budgets.delayed
	watched bool         // watchPeer has set a limit
}

func (l *limitLink) limiting() bool { return l.limiter.Load() != nil }

func (l *limitLink) admit(ids []messages.Identity, op messages.OpCode, body []byte) *Delay {
	if limiter := l.limiter.Load(); limiter != nil {
		return (*limiter)(ids, op, body, l.wake)
	}
	return nil
}

// startLimits subjects the connection to the server's limiter, unless the server itself has opened it.
func (a *connActor) startLimits() {
	if _, own := a.socket.transport.(trustedTransport); !own {
		a.limits = limitLink{limiter: &a.budgets.limiter, wake: func(granted bool) { a.socket.post(delayEnded{granted}) }}
		a.core.limits = &a.limits
	}
}

func (a *connActor) receiveDelay(ctx actor.Context) {
	now := a.rt.Clock.MonoUs()
	switch m := ctx.Message().(type) {
	case delayEnded:
		a.rt.Metrics.LimitWaits.Add(1)
		a.send(ctx, a.core.resume(m.granted, now))
	case keepAliveDue:
		a.limits.timer = nil
		if a.mayAnswer() {
			a.send(ctx, a.core.keepAlive(a.rt.Clock.WallMs()-max(a.stats.LastReply.Load(), a.stats.Established), now))
		}
	}
}

// accountDelays updates the connection's share of the memory for waiting requests, and schedules keepAlive. It reports whether the
// connection must stop reading.
func (a *connActor) accountDelays() (full bool) {
	l, d := &a.limits, &a.core.delays
	if d.bytes == 0 && l.bytes == 0 && d.probes == 0 {
		return false
	}
	total := a.budgets.delayed.Add(int64(d.bytes) - l.bytes)
	l.bytes = int64(d.bytes)
	if l.timer == nil {
		interval := time.Duration(a.core.timeout) * time.Millisecond / keepAlivesPerTimeout
		l.timer = a.socket.postAfter(interval, keepAliveDue{})
	}
	a.watchPeer(d.bytes > 0)
	return a.core.delaysFull(total)
}

// watchPeer makes the connection end if the client's host does not acknowledge a reply or TCP's keep-alive probes within the session
// timeout. A session that keepAlive touches has no other sign of life, and would keep the locks of a failed host until TCP gives up.
func (a *connActor) watchPeer(on bool) {
	if on == a.limits.watched {
		return
	}
	a.limits.watched = on
	var limit time.Duration
	if on {
		limit = time.Duration(a.core.timeout) * time.Millisecond
	}
	if t, ok := a.socket.transport.(interface{ LimitUnacked(time.Duration) }); ok {
		t.LimitUnacked(limit)
	}
}

// endDelays discards the waiting requests of a connection that has ended.
func (a *connActor) endDelays() {
	if a.limits.timer != nil {
		a.limits.timer.Stop()
	}
	a.core.cancelDelay()
	a.core.delays = delays{}
	a.budgets.delayed.Add(-a.limits.bytes)
}
