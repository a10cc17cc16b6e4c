package stagetest_test

import (
	"bytes"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

var places = []custom.Place{
	custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply,
}

func stage(id string, place custom.Place, f func(env *custom.Env) custom.Stage) custom.Spec {
	return custom.Spec{ID: id, Place: place, New: func(env *custom.Env) (custom.Stage, error) { return f(env), nil }}
}

func function(f custom.StageFunc) func(*custom.Env) custom.Stage {
	return func(*custom.Env) custom.Stage { return f }
}

func TestAStageThatDoesNothingPassesEverywhere(t *testing.T) {
	slowtest.Mark(t)
	for _, place := range places {
		t.Run(place.String(), func(t *testing.T) {
			stagetest.Run(t, stagetest.Options{}, stage("pass", place, function(func(b []custom.Item) []custom.Item { return b })))
		})
	}
}

func TestAStageThatRefusesPasses(t *testing.T) {
	slowtest.Mark(t)
	rule := function(func(b []custom.Item) []custom.Item {
		for i := range b {
			if b[i].Op() == messages.OpDelete {
				b[i].Refuse(messages.ErrNoAuth)
			}
		}
		return b
	})
	for _, place := range places[:3] {
		t.Run(place.String(), func(t *testing.T) { stagetest.Run(t, stagetest.Options{}, stage("rule", place, rule)) })
	}
}

// wrong are stages with one fault each.
var wrong = map[string]struct {
	make func(env *custom.Env) custom.Stage
	fail string // a part of the suite that must see it
}{
	"reorders": {function(func(b []custom.Item) []custom.Item {
		for i, j := 0, len(b)-1; i < j; i, j = i+1, j-1 {
			b[i], b[j] = b[j], b[i]
		}
		return b
	}), "order"},
	"drops": {function(func(b []custom.Item) []custom.Item {
		if len(b) > 3 {
			return append(b[:1:1], b[2:]...)
		}
		return b
	}), "order"},
	"rejects-a-copy": {function(func(b []custom.Item) []custom.Item {
		for _, item := range b {
			item.Refuse(messages.ErrNoAuth)
		}
		return b
	}), "forms"},
	"rejects-a-large-copy": {function(func(b []custom.Item) []custom.Item {
		for _, item := range b {
			if changes := item.Changes(); len(changes) > 0 && len(changes[0].Data) > 1024 {
				item.Refuse(messages.ErrBadArguments)
			}
		}
		return b
	}), "forms"},
	"duplicates": {function(func(b []custom.Item) []custom.Item { return append(b, b[len(b)-1]) }), "batching"},
	"panics": {function(func(b []custom.Item) []custom.Item {
		for i := range b {
			if list := b[i].Changes(); b[i].Op() == messages.OpMulti && len(list) == 0 {
				_ = list[0] // The stage assumes that a multi is valid and not empty.
			}
		}
		return b
	}), "input"},
	"hoards": {func(env *custom.Env) custom.Stage {
		var kept []custom.Item
		return custom.StageFunc(func(b []custom.Item) []custom.Item { // it waits for a hundred, however long that takes
			if kept = append(kept, b...); len(kept) < 100 {
				return nil
			}
			out := kept
			kept = nil
			return out
		})
	}, "batching"},
	"scribbles": {function(func(b []custom.Item) []custom.Item {
		for i := range b {
			body := b[i].Request().Body
			for k := bytes.Index(body, []byte("value")); k >= 0; k = -1 {
				body[k] = 'V'
			}
		}
		return b
	}), "data"},
	"shares": {func() func(env *custom.Env) custom.Stage {
		var first custom.Stage // a goroutine of the pipeline before, which has ended, should return the items
		return func(env *custom.Env) custom.Stage {
			if first == nil {
				first = &late{env: env}
			}
			return first
		}
	}(), "restart"},
}

// late returns everything a moment later.
type late struct {
	env  *custom.Env
	kept []custom.Item
}

func (l *late) Handle(b []custom.Item) []custom.Item {
	l.kept = append(l.kept, b...)
	l.env.Run(func() []custom.Item {
		out := l.kept
		l.kept = nil
		return out
	})
	return nil
}

func TestWrongStagesAreCaught(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, w := range wrong {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failed := stagetest.Check(stagetest.Options{}, stage(name, custom.BeforeRequest, w.make))
			if failed[w.fail] == nil {
				t.Errorf("the part %s sees nothing; others: %v", w.fail, failed)
			} else {
				t.Logf("%s: %v", w.fail, failed[w.fail])
			}
		})
	}
}

func TestAStageThatKeepsThingsForAMomentPasses(t *testing.T) {
	slowtest.Mark(t)
	for _, place := range places {
		t.Run(place.String(), func(t *testing.T) {
			stagetest.Run(t, stagetest.Options{}, stage("late", place, func(env *custom.Env) custom.Stage { return &late{env: env} }))
		})
	}
}

func TestAStageThatWorksOnItsOwnGoroutinesPasses(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, place := range []custom.Place{custom.BeforePrep, custom.AfterCommit} {
		t.Run(place.String(), func(t *testing.T) {
			stagetest.Run(t, stagetest.Options{}, custom.Spec{ID: "async", Place: place, Actor: func(env *custom.Env) (actor.Actor, error) {
				return async{env}, nil
			}})
		})
	}
}

// async releases each batch from a new goroutine.
type async struct{ env *custom.Env }

func (a async) Receive(ctx actor.Context) {
	if batch, ok := ctx.Message().(*custom.Batch); ok {
		go a.env.Release(batch.Items...)
	}
}
