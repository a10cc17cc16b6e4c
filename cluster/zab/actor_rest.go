package zab

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Leaders and learners rest, which means that they skip checks, while no limit can be reached before the next one. This saves an idle
// member most of its timers, and delays no timeout.

// maxRest is the longest time between two checks.
const maxRest = 2 * engine.WakeInterval

// rest returns how long the leader needs no Tick unless it receives a message.
func (l *Leader) rest(now int64) time.Duration {
	changing := l.lost != 0 || l.transfer.to != 0 || l.arrival.suspended || l.leaving.beat != 0
	writing := l.committed < l.proposed || l.durable < l.proposed || l.health.applied < l.committed
	if !l.Active() || changing || writing || l.health.full || l.health.waits.current > 0 {
		return 0
	}
	for _, s := range l.learners { // iteration order does not matter
		if s.phase != learnerUp || s.beat < l.syncs.beat || (!s.observer && s.acked < l.proposed) {
			return 0
		}
	}
	return min(time.Duration(l.nextPing()-now)*time.Millisecond, maxRest)
}

// endRest makes up for the skipped checks before a message is handled, so that the rest does not count against the limits that it starts.
func (a *leaderActor) endRest(ctx actor.Context, now int64) {
	switch ctx.Message().(type) {
	case leaderLook, engine.Drained, *actor.Stopping, *actor.Restarting:
	default:
		a.look(now)
		a.arm(ctx, checkInterval)
		a.flush(ctx)
	}
}

// nextCheck returns the time until the learner's next check. The failure detector ends the role no earlier than four ping intervals after
// the leader's last message, and a rest ends after three at the latest.
func (a *learnerActor) nextCheck(now int64) time.Duration {
	limits := &a.env.Limits
	deadline := min(a.heard+3*limits.pingInterval(), a.pongMoved+limits.SyncLimit, a.age.currentAt+limits.lagLimit())
	if a.links == nil || a.age.lagging || a.env.Runtime.DiskStall().Age > 0 || now+maxRest.Milliseconds() >= deadline {
		return checkInterval
	}
	return engine.Aligned(a.env.Runtime.Clock, maxRest)
}
