package session

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// expireBatch is how many sessions one message to prep ends. So ten thousand sessions that expire together don't hold up
// other writes.
const expireBatch = 256

// due tells a bucket that its deadline has passed. The clients of these sessions were silent until then.
type due struct{ sessions []messages.SessionID }

// expired is a bucket's request to its tracker to end these sessions.
type expired struct{ sessions []messages.SessionID }

// bucketActor ends the sessions of one deadline. The Wheel knows which they are. A bucket has an actor because it can fail
// on its own; a session has none, because ten thousand actors would cost memory and gain nothing.
type bucketActor struct{ env *stage.Env }

// Receive implements actor.Actor.
func (a *bucketActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case due:
		a.env.Metrics.StaleSessionsExpired.Add(int64(len(m.sessions)))
		if len(m.sessions) > 0 {
			ctx.Send(ctx.Parent(), expired(m))
		}
		ctx.Stop(ctx.Self())
	default:
		a.env.Unexpected(ctx, &a.env.Log)
	}
}

// endSessions asks prep to close sessions that have expired. Prep rejects those that have ended already.
func endSessions(env *stage.Env, ids []messages.SessionID) {
	for part := range slices.Chunk(ids, expireBatch) {
		requests := make([]messages.Request, len(part))
		for i, id := range part {
			requests[i] = messages.Request{Session: id, Op: messages.OpCloseSession}
		}
		env.System.Root.Send(env.Writes, &messages.Requests{Items: requests})
	}
}
