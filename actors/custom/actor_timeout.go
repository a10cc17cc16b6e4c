package custom

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
)

// timeoutCounter is the stage's counter of the items that have missed their deadline.
const timeoutCounter = "items_timed_out"

// check handles the items that have missed their deadline, and ends an instance that is stuck. See wrapper_timeout.go.
func (a *wrapperActor) check(ctx actor.Context) {
	a.place.check()
	defer a.publish()
	if a.core.state == stateFailed || a.core.state == stateOff {
		return
	}
	a.step(ctx) // takes the latest releases into account
	now, busy := a.env.Clock.MonoUs(), a.core.busy
	t := a.core.expire(now, a.stage.Class != engine.Ordered && !a.resumes())
	if t.since == 0 {
		return
	}
	what := "it has been holding an item"
	if busy {
		what = "a call into it has not returned"
	}
	waited := time.Duration(now-t.since) * time.Microsecond
	cause := fmt.Sprintf("%s for %v, and the limit is %v (stage.%s.limit)", what, waited, a.stage.Limit, a.stage.ID)
	err := fmt.Errorf("the stage is stuck: %s", cause)
	if t.stuck {
		a.stats.Stuck.Inc()
		a.failed(ctx, err, nil, busy)
		return
	}
	a.stats.counter(timeoutCounter).Add(int64(t.items))
	text := "an item timed out in stage " + a.stage.ID
	if line := engine.Limited(a.env.Runtime).On(&a.env.Log, zerolog.ErrorLevel, text); line != nil {
		line.Stringer("place", a.stage.Place).Stringer("policy", a.stage.Policy).Int("items", t.items).Bool("restart", t.replace).
			Strs("last_messages", a.history.Lines()).Msgf("%s: %s", text, cause)
	}
	if !t.replace {
		a.pass(ctx)
		return
	}
	a.stats.Stuck.Inc()
	a.stats.fail(err, a.env.Clock.WallMs())
	a.replaceInstance(ctx)
}
