package sim

import (
	"math"
	"regexp"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Package guarantees finds each bug of a failover from what clients see, in a run that passes without the bug. Any change to the
// protocol's messages changes which seeds show a bug.
func TestPlantedBugsInFailover(t *testing.T) {
	slowtest.Mark(t)
	for _, c := range []struct {
		name      string
		report    string // a pattern for the guarantee and the reason
		firstSeed uint64 // the search starts here, at a seed that has shown the bug
		newBug    func() interceptor
	}{
		{"a write is resubmitted twice", `^G1: `, 2, resubmitTwice},
		{"a rejected write runs after a later one", `^G1: .* has a value that no write|^G2: .* took effect before`, 10, resubmitRejected},
		{"a ping is answered without a leader", `^F2: .* answered a ping`, 1, dropMessages[connection.Suspend]},
		{"a write of a moved session is resubmitted", `^G2: .* took effect after`, 2, dropMessages[stage.SessionsMoved]},
		{"a lost rejection is answered in an outdated state", `^G1: .* was rejected in a state that is older`, 19, answerLostOutcomesFirst},
	} {
		t.Run(c.name, func(t *testing.T) {
			report := regexp.MustCompile(c.report)
			for seed := c.firstSeed; seed < c.firstSeed+400; seed++ {
				r := Run(WithFailover(Options{Seed: seed, bug: c.newBug()}))
				if !report.MatchString(r.Property + ": " + r.Reason) {
					continue
				}
				t.Logf("seed %d: %s", seed, r.Reason)
				if r = Run(WithFailover(Options{Seed: seed})); r.Property != "" {
					t.Errorf("seed %d violates %s without the bug: %s", seed, r.Property, r.Reason)
				}
				return
			}
			t.Errorf("no seed has a violation that matches %q", c.report)
		})
	}
}

func dropMessages[T any]() interceptor {
	return func(_ *recorder, ctx actor.Context) bool {
		_, ok := ctx.Message().(T)
		return ok
	}
}

// errOutcomeLost is the code with which the commit processor marks a lost rejection. Its package is internal to the pipeline.
const errOutcomeLost messages.ErrCode = math.MinInt32

// answerLostOutcomesFirst moves a lost rejection before all transactions of its batch, if it is the first delivery of its session.
func answerLostOutcomesFirst() interceptor {
	return func(a *recorder, ctx actor.Context) bool {
		m, ok := ctx.Message().(*messages.Deliveries)
		if !ok || a.kind != stage.NameFinal {
			return false
		}
		for i, d := range m.Items {
			earlier := func(other messages.Delivery) bool { return other.Request.Session == d.Request.Session }
			if d.Refusal != nil && d.Refusal.Err == errOutcomeLost && !slices.ContainsFunc(m.Items[:i], earlier) {
				copy(m.Items[1:], m.Items[:i])
				m.Items[0] = d
			}
		}
		return false
	}
}

// resubmitTwice duplicates each write that an earlier leader has received too.
func resubmitTwice() interceptor {
	seen := map[messages.RequestID]bool{}
	return func(a *recorder, ctx actor.Context) bool {
		m, ok := ctx.Message().(*messages.Requests)
		if !ok || a.kind != stage.NamePrep {
			return false
		}
		var items []messages.Request
		for _, r := range m.Items {
			if items = append(items, r); seen[r.Ticket] && r.Op == messages.OpSetData {
				items = append(items, r)
			}
			seen[r.Ticket] = r.Ticket != 0
		}
		m.Items = items
		return false
	}
}

// resubmitRejected gives a new leader the writes whose rejections never reached their member, although later writes were committed.
func resubmitRejected() interceptor {
	type write struct {
		messages.Request
		prep *recorder
	}
	var unanswered []write
	return func(a *recorder, ctx actor.Context) bool {
		switch m := ctx.Message().(type) {
		case *messages.Completions:
			if a.kind == stage.NameCommit {
				unanswered = slices.DeleteFunc(unanswered, func(w write) bool {
					return slices.ContainsFunc(m.Items, func(c messages.Completion) bool { return c.Ticket == w.Ticket })
				})
			}
		case *messages.Requests:
			if a.kind != stage.NamePrep {
				break
			}
			received := m.Items
			unanswered = slices.DeleteFunc(unanswered, func(w write) bool {
				h := a.s.w.history
				if _, committed := h.xids[w.Session][w.Xid]; w.prep != a && !committed && h.lastXid[w.Session] > w.Xid {
					w.Ticket = 0
					m.Items = append([]messages.Request{w.Request}, m.Items...)
				}
				return w.prep != a
			})
			for _, r := range received {
				keepsXids := func(c *client) bool { return c.session == r.Session && !c.restartsXids }
				if r.Op == messages.OpSetData && slices.ContainsFunc(a.s.w.clients, keepsXids) {
					r.Body = slices.Clone(r.Body)
					unanswered = append(unanswered, write{r, a})
				}
			}
		}
		return false
	}
}
