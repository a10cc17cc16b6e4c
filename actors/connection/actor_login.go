package connection

import (
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
)

// lastMissingLogin holds the latest refusal of a client that had not logged in.
type lastMissingLogin struct{ atomic.Value }

func lastMissingLoginOf(rt *engine.Runtime) *lastMissingLogin {
	return engine.Shared(rt, func() *lastMissingLogin { return &lastMissingLogin{} })
}

// MissingLoginSince returns the address of the last client that was refused for having no login. It returns "" if there has been none
// since a monotonic time in microseconds.
func MissingLoginSince(rt *engine.Runtime, us int64) string {
	if last, ok := lastMissingLoginOf(rt).Load().(rejection); ok && last.us >= us {
		return last.host
	}
	return ""
}

func (a *connActor) reportMissingLogin(log *zerolog.Logger, e missingLogin) {
	a.rt.Metrics.LoginMissing.Inc()
	a.rt.Metrics.BadFrames.Inc()
	lastMissingLoginOf(a.rt).Store(rejection{host: a.core.identities[0].ID, us: a.rt.Clock.MonoUs()})
	engine.Limited(a.rt).On(log, zerolog.InfoLevel, e.advice).Stringer("session", a.core.session).Strs("identities", a.identityNames()).
		Bool("tls", a.core.logins.encrypted).Msg("connection closed: " + a.core.closeReason + "; " + e.advice)
}
