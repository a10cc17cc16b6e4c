package zab

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func TestLeaderRestsOnlyWhileNothingIsPending(t *testing.T) {
	for name, disturb := range map[string]func(*term){
		"a ping":      func(r *term) { r.l.beat(r.now) },
		"a proposal":  func(r *term) { r.propose(1, 1) },
		"a transfer":  func(r *term) { _ = r.l.TransferLeadership(2, r.now) },
		"a slow disk": func(r *term) { r.l.health.waits.record(1) },
		"a learner":   func(r *term) { r.connect(testLearner{LearnerInfo: messages.LearnerInfo{Server: 3}}) },
		"no quorum": func(r *term) {
			r.l.LearnerGone(2)
			r.tick(1)
		},
	} {
		r := newTerm(t)
		r.establish(2)
		r.tick(testLimits.Tick)
		r.l.Pong(&messages.Pong{Server: 2, Beat: r.l.syncs.beat}, r.now)
		if rest := r.l.rest(r.l.nextPing() - 100); rest != 100*time.Millisecond {
			t.Fatalf("an idle leader rests for %v, want until its next ping", rest)
		}
		disturb(r)
		if rest := r.l.rest(r.now); rest != 0 {
			t.Errorf("with %s, the leader rests for %v", name, rest)
		}
	}
}

func TestMessageEndsTheLeadersRest(t *testing.T) {
	r, clock := newTerm(t), actortest.NewClock()
	r.establish(2)
	clock.Advance(time.Duration(r.now)*time.Millisecond+maxRest, func() {})
	env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: clock}), Status: noStatus{}}
	a := &leaderActor{env: env, core: r.l, links: &stage.Links{}, resting: true}
	(&manualContext{actor: a}).deliver(&messages.Proposals{Items: proposals(r.l.Epoch(), 1, 1)})
	if moved := r.l.learners[2].moved; a.resting || moved != env.now() {
		t.Errorf("resting is %v, and the time for the acknowledgment counts from %d, want %d", a.resting, moved, env.now())
	}
}

func TestLearnerNeverRestsPastALimit(t *testing.T) {
	const leaderTimeout, never = 1000, 1 << 40
	limits := testLimits
	limits.PingInterval = leaderTimeout / 4
	for limit, a := range map[int64]*learnerActor{
		leaderTimeout:     {pongMoved: never, age: dataAge{currentAt: never}},
		limits.SyncLimit:  {heard: never, age: dataAge{currentAt: never}},
		limits.lagLimit(): {heard: never, pongMoved: never},
	} {
		a.env = &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Limits: limits}
		a.links = &stage.Links{}
		if wait := a.nextCheck(limits.PingInterval); wait <= checkInterval {
			t.Errorf("a healthy learner checks after %v", wait)
		}
		for now := range 2 * limit {
			if wait := a.nextCheck(now); wait > checkInterval && now+wait.Milliseconds() >= limit {
				t.Fatalf("at %d ms, the learner rests for %v, past its limit of %d ms", now, wait, limit)
			}
		}
	}
}
