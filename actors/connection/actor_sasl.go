package connection

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// saslStepTimeout limits the duration of one step of a SASL exchange. It is shorter than the minimum session timeout of two ticks, so
// the session does not expire during the step.
const saslStepTimeout = 3 * time.Second

// saslTimedOut signals that a step has exceeded saslStepTimeout.
type saslTimedOut struct{ step *saslStep }

// saslActor runs one slow step of a SASL exchange, so that the step does not block a connection loop. The connection stops the actor.
type saslActor struct{ step *saslStep }

// Receive implements actor.Actor.
func (a *saslActor) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*actor.Started); ok {
		a.step.run()
		ctx.Send(ctx.Parent(), a.step)
	}
}

// runningStep is the step that a connection is waiting for. The zero value means none.
type runningStep struct {
	step    *saslStep
	pid     *actor.PID
	timeout engine.Timer
}

func (a *connActor) startStep(ctx actor.Context, step *saslStep) {
	a.step = runningStep{
		step:    step,
		pid:     ctx.Spawn(a.rt.PinnedProps("sasl", func() actor.Actor { return &saslActor{step} })),
		timeout: a.socket.postAfter(saslStepTimeout, saslTimedOut{step}),
	}
}

func (a *connActor) receiveStep(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *saslStep:
		ctx.Stop(a.step.pid)
		a.endStep()
		a.send(ctx, a.core.resumeSASL(m, a.rt.Clock.MonoUs()))
		a.handOver()
	case saslTimedOut:
		if m.step == a.step.step {
			a.core.close(messages.EndLoginFailed, "SASL step timed out after "+saslStepTimeout.String(), false)
		}
	case userRemoved:
		a.abort(ctx, messages.EndUserRemoved, "its user was removed")
	case *actor.Terminated:
		if a.step.pid != nil && a.step.pid.Equal(m.Who) {
			a.core.close(messages.EndLoginFailed, "SASL step failed", false)
			a.finish(ctx)
		}
	}
}

func (a *connActor) endStep() {
	if a.step.timeout != nil {
		a.step.timeout.Stop()
	}
	a.step = runningStep{}
}

// userRemoved signals that the stored user who logged in on this connection no longer exists.
type userRemoved struct{}

// operatorGrace lets an admin who removes its own user receive the response. Further input is discarded.
const operatorGrace = 5 * time.Second

// watchUser arranges for the connection to close when one of its stored users is removed.
func (a *connActor) watchUser() {
	if len(a.core.logins.unwatched) == 0 {
		return
	}
	onRemoval := func() { a.socket.post(userRemoved{}) }
	if a.core.operator {
		onRemoval = func() {
			a.users.revoked.Store(true)
			a.socket.postAfter(operatorGrace, userRemoved{})
		}
	}
	for _, watch := range a.core.logins.unwatched {
		a.users.stops = append(a.users.stops, watch(onRemoval))
	}
	a.core.logins.unwatched = nil
}

// userWatch watches the stored users who have logged in on a connection.
type userWatch struct {
	stops   []func() bool
	revoked atomic.Bool // the user of an operator connection has been removed
}

func (w *userWatch) stop() {
	for _, stop := range w.stops {
		stop()
	}
}

// lastMissingLogin holds the latest refusal of a client that had not logged in.
type lastMissingLogin struct{ atomic.Value }

func lastMissingLoginOf(rt *engine.Runtime) *lastMissingLogin {
	return engine.Shared(rt, func() *lastMissingLogin { return &lastMissingLogin{} })
}

// MissingLoginSince returns the address of the last client that was refused for a wrong or missing login. It returns "" if there has been
// none since a monotonic time in microseconds.
func MissingLoginSince(rt *engine.Runtime, us int64) string {
	if last, ok := lastMissingLoginOf(rt).Load().(rejection); ok && last.us >= us {
		return last.host
	}
	return ""
}

// reportRefusal counts and logs the end of a connection whose login was wrong or missing. It reports whether that is the case.
func (a *connActor) reportRefusal(reason string) bool {
	c := a.core
	failed := c.authFailed || (c.logins.wrongPassword && !c.allowed())
	if failed {
		a.rt.Metrics.AuthFailed.Inc()
	} else if !c.logins.missing && c.cause.why != messages.EndLoginUnfinished {
		return false
	}
	if !c.operator && (failed || c.logins.missing) { // an operator's command prints the error itself
		a.rt.Metrics.LoginMissing.Inc()
		lastMissingLoginOf(a.rt).Store(rejection{host: auth.PeerIdentity(c.peer).ID, us: a.rt.Clock.MonoUs()})
	}
	cause := reason
	if !c.authFailed {
		cause = c.loginAdvice()
		reason += "; " + cause
	}
	log := a.rt.Log.With().Str("component", "connection").Stringer("conn", a.id).Str("client", a.stats.Remote).Logger()
	engine.Limited(a.rt).On(&log, zerolog.InfoLevel, cause).Stringer("session", c.session).Strs("identities", a.identityNames()).
		Stringer("reason", c.cause.why).Bool("tls", c.logins.encrypted).Msg("connection closed: " + reason)
	return true
}
