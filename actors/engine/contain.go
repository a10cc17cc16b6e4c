package engine

import (
	"runtime/debug"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
)

// RequestPanicked counts and logs a panic that an actor of the given kind has confined to one request. It must be called from the deferred
// function that has recovered, so that the stack shows the cause. A client can repeat its request, so the log is rate limited.
//
// Server plumbing: stages do not use it.
func (rt *Runtime) RequestPanicked(kind string, r *messages.Request, reason any) {
	rt.panics.Add(1)
	rt.Metrics.Panics.Inc()
	text := "actor " + kind + " panicked on a request, and only that request fails"
	if line := Limited(rt).On(&rt.Log, zerolog.ErrorLevel, text); line != nil {
		line.Str("actor", kind).Stringer("session", r.Session).Stringer("op", r.Op).Bytes("stack", debug.Stack()).Msgf("%s: %v", text, reason)
	}
}
