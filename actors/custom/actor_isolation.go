package custom

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// maxCauses is the number of consecutive items that may pass unchecked because each made the stage panic. The stage then counts as broken.
const maxCauses = 8

// isolates reports whether the wrapper searches for the item that caused a panic. The search ends when it has made no progress for the
// stage's limit, because a broken stage that starts slowly would hold up its items indefinitely.
func (a *wrapperActor) isolates() bool {
	w := &a.core
	if w.watch.causes >= maxCauses && w.policy == messages.ErrOK && a.stage.Class != engine.Ordered {
		return false
	}
	return !a.resumes() && (w.held() > 0 || w.watch.late != 0) && w.delayedFor(a.env.Clock.MonoUs()) < w.limit
}

// resumes reports whether the stage is a Resumer, which must not miss a transaction.
func (a *wrapperActor) resumes() bool {
	if a.stage.Place != stage.AfterCommit || a.core.state != stateUp { // a stage that is starting is not safe to read
		return false
	}
	_, ok := a.runner.user().(Resumer)
	return ok
}

// isolate replaces an instance that has panicked, without a pause. See wrapper_isolation.go.
//
// The class Ordered requires a pipeline restart after a failure. That would not help against a request that makes every instance panic:
// the request would be resubmitted or retried, and restart the next pipeline too. The restart is therefore postponed, and is dropped if an
// item makes a second instance panic.
func (a *wrapperActor) isolate(ctx actor.Context, err error, stack []byte) {
	a.stats.fail(err, a.env.Clock.WallMs())
	text := "stage " + a.stage.ID + " failed"
	if line := engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.ErrorLevel, text); line != nil {
		line.Stringer("place", a.stage.Place).Stringer("policy", a.stage.Policy).Int("held", a.core.held()).Bytes("stack", stack).
			Msgf("%s: %v", text, err)
	}
	code, ordered := a.core.policy, a.stage.Class == engine.Ordered
	if ordered && a.stage.Place != stage.AfterCommit {
		code = messages.ErrSystemError
	}
	a.unexplained = nil
	if found := a.core.isolate(a.env.Clock.MonoUs(), code, ordered); !found && ordered && a.stage.Place != stage.AfterCommit {
		a.unexplained = err
	}
	a.replaceInstance(ctx)
}

// replaceInstance ends the instance. The next one starts as soon as the calls into this one have returned.
func (a *wrapperActor) replaceInstance(ctx actor.Context) {
	a.place.fail()
	a.replacing = true
	a.runner.end(false)
	a.pass(ctx)
	a.publish()
}

// restartPipeline fails the wrapper, which is an ordered stage of the pipeline.
func (a *wrapperActor) restartPipeline(err error) {
	panic(fmt.Sprintf("stage %s failed, and its class (Ordered) requires a pipeline restart: %v", a.stage.ID, err))
}
