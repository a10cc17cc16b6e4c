package custom

import (
	"errors"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
)

// ReportFailure records a failure that the stage has handled itself, such as a failed request to an external service. The stage keeps
// running, and must still release its items. The error is logged at a limited rate, and appears in /commands/stages as last_failure, so it
// must not contain secrets. It counts in troupe_stage_failures_total, and repeated failures make troupe status degraded.
func (e *Env) ReportFailure(err error) {
	e.stats.fail(err, e.Clock.WallMs())
	text := "stage " + e.ID + " failed to process an item"
	engine.Limited(e.env.Runtime).On(&e.Log, zerolog.WarnLevel, text).Err(err).Msg(text)
}

// reportMistake records a call or a declaration of the stage that has no effect, unless err is nil. This is a failure that never makes the
// stage unstable, because that would stop a rolling restart although the stage serves as it always has. Any goroutine may call it.
//
// An error that wraps a warning is not a failure, and is logged only once.
func (a *wrapperActor) reportMistake(err error) {
	if err == nil {
		return
	}
	if w, ok := errors.AsType[warning](err); ok {
		if _, logged := a.stats.warned.LoadOrStore(w, true); !logged {
			a.env.Log.Warn().Str("advice", err.Error()).Msg("stage " + a.stage.ID + " has a rule or call that may have no effect")
		}
		return
	}
	a.stats.mistake(err, a.env.Clock.WallMs())
	text := "stage " + a.stage.ID + " has a rule or call without effect"
	engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.ErrorLevel, text).Err(err).Msg(text)
}
