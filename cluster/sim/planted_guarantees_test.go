package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// brokenGuarantees has at least one bug for each checker of package guarantees. Each bug intercepts the messages of the production actors.
var brokenGuarantees = []struct {
	name, guarantee string
	reason          string // part of the checker's report
	firstSeed       uint64 // the search starts here, at a seed that has shown the bug
	tune            func(*plan)
	bug             interceptor
}{
	{"the leader commits without a quorum", "G1", "", 2, withFaults("a server is isolated"), forgeAcks},
	{"a rejection does not wait for a quorum", "G1", "was rejected in a state", 2, withLinklessLeaders, rejectImmediately},
	{"a reconnect does not wait for earlier requests", "G2", "took effect after", 1, withFaults(), reattachImmediately},
	{"a follower answers a sync by itself", "G3", "lacks the state of", 1, withFaults("a server is isolated"), syncLocally},
	{"exists sets no watch", "G4", "had not fired", 47, withFaults(), forgetWatches},
	{"the leader ignores the activity on followers", "G5", "has a timeout of", 1, withFaults(), dropTouches},
	{"only clients that can prove their activity stay alive", "G5", "has a timeout of", 1, withFullAPI, dropForeignTouches},
}

// Each guarantee's checker finds a bug from what clients see, in a run that passes without the bug. Any change to the protocol's
// messages changes which seeds show a bug.
func TestPlantedBugsInGuarantees(t *testing.T) {
	slowtest.Mark(t)
	for _, c := range brokenGuarantees {
		t.Run(c.guarantee+"/"+c.name, func(t *testing.T) {
			for seed := c.firstSeed; seed < c.firstSeed+400; seed++ {
				o := Options{Seed: seed, tune: c.tune, bug: c.bug}
				r := Run(o)
				if r.Property != c.guarantee || !strings.Contains(r.Reason, c.reason) {
					continue
				}
				t.Logf("seed %d: %s", seed, r.Reason)
				o.bug = nil
				if r = Run(o); r.Property != "" {
					t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
				}
				return
			}
			t.Errorf("no seed violates %s", c.guarantee)
		})
	}
}

// withFaults returns a plan for three voters with only the named faults.
func withFaults(names ...string) func(*plan) {
	return func(p *plan) {
		p.voters, p.observers, p.clients, p.reconfig, p.linearizable, p.leaderRefuses = 3, 0, 6, false, false, false
		p.stepCost, p.diskDelay = 0, 10*time.Millisecond
		p.only(names...)
		p.faultEvery = 60
	}
}

// withLinklessLeaders makes a plan in which leaders lose their links, and still serve while the others have elected a successor.
func withLinklessLeaders(p *plan) {
	withFaults()(p)
	p.clients, p.delay, p.jitter, p.diskDelay, p.busy = 12, 0, 0, 0, 8
	p.triggerEvery, p.triggerMoments, p.triggerFaults = 30, []moment{writeTold}, []string{"the leader's links break"}
}

func withFullAPI(p *plan) {
	withFaults()(p)
	p.fullAPI, p.lastCounter = true, 0
}

func forgeAcks(a *recorder, ctx actor.Context) bool {
	if m, ok := ctx.Message().(*messages.Ack); ok && a.kind == "leader" && m.Server == a.s.id {
		ctx.Send(ctx.Self(), &messages.Ack{Server: a.s.id%3 + 1, Zxid: m.Zxid})
	}
	return false
}

func rejectImmediately(a *recorder, ctx actor.Context) bool {
	m, ok := ctx.Message().(*messages.RemoteCompletions)
	if !ok || a.kind != "leader" || m.Server != 0 || a.l.seen == nil {
		return false
	}
	ctx.Send(a.l.seen.Commit, &messages.Completions{Items: m.Items})
	return true
}

func reattachImmediately(a *recorder, ctx actor.Context) bool {
	m, ok := ctx.Message().(*messages.Revalidated)
	if v, isVerdict := ctx.Message().(*messages.ReconnectVerdict); isVerdict {
		m = &messages.Revalidated{Conn: v.Conn, Session: v.Session, Timeout: v.Timeout, Valid: v.Valid}
		ok = true
	}
	if !ok || a.kind != stage.NameRequest || !m.Valid {
		return false
	}
	i := slices.IndexFunc(a.s.w.clients, func(c *client) bool { return c.session == m.Session })
	if conn := a.l.rt.Conns.PID(m.Conn); conn != nil && i >= 0 {
		ctx.Send(conn, &messages.SessionReady{Conn: m.Conn, Session: m.Session, Timeout: m.Timeout, Password: a.s.w.clients[i].password})
	}
	return true
}

// eachRequest calls f for the requests that an actor of the given kind is about to receive.
func eachRequest(a *recorder, ctx actor.Context, kind string, f func(*messages.Request)) bool {
	if m, ok := ctx.Message().(*messages.Requests); ok && a.kind == kind {
		for i := range m.Items {
			f(&m.Items[i])
		}
	}
	return false
}

func syncLocally(a *recorder, ctx actor.Context) bool {
	return eachRequest(a, ctx, stage.NameCommit, func(r *messages.Request) {
		if r.Op == messages.OpSync {
			ctx.Send(ctx.Self(), &messages.Completions{Items: []messages.Completion{{Ticket: r.Ticket}}})
		}
	})
}

func forgetWatches(a *recorder, ctx actor.Context) bool {
	return eachRequest(a, ctx, stage.NameRequest, func(r *messages.Request) {
		if r.Op == messages.OpExists {
			r.Body = append(slices.Clone(r.Body[:len(r.Body)-1]), 0)
		}
	})
}

func dropTouches(a *recorder, ctx actor.Context) bool {
	_, ok := ctx.Message().(*messages.Touches)
	return ok && a.kind == stage.NameSessions
}

func dropForeignTouches(a *recorder, ctx actor.Context) bool {
	m, ok := ctx.Message().(*messages.Touch)
	return ok && slices.ContainsFunc(a.s.w.clients, func(c *client) bool { return c.session == m.Session && c.foreign })
}
