package stagetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The manual page custom-builds shows this test.
func TestRepeatedWriteKeepsItsKey(t *testing.T) {
	var keys []string
	slow := custom.Spec{ID: "slow", Place: custom.BeforePrep, New: func(env *custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			if batch[0].Path() == "/order" {
				keys = append(keys, batch[0].RequestKey())
			}
			env.After(time.Second, func() []custom.Item { return batch })
			return nil
		}), nil
	}}
	e := stagetest.NewEnsemble(t, stagetest.Options{}, slow)
	client := e.Followers()[0].Connect()
	client.Ask(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{stagetest.CreateOp("/order", "")}))
	e.Await("the stage holds the write", func() bool { return len(keys) == 1 })
	e.Kill(e.Leader())
	e.Await("the reply arrives", func() bool { return len(client.Take()) == 1 })
	if len(keys) != 2 || keys[0] != keys[1] {
		t.Errorf("got %q, want one key twice", keys)
	}
}

// recordedTest is a test whose result is given, and whose log is recorded.
type recordedTest struct {
	testing.TB
	failed bool
	log    string
}

func (r *recordedTest) Failed() bool    { return r.failed }
func (r *recordedTest) Log(args ...any) { r.log += fmt.Sprint(args...) }

func TestOnlyAFailedTestShowsThePanic(t *testing.T) {
	broken := stage("broken", custom.BeforeRequest, function(func([]custom.Item) []custom.Item { panic("planted") }))
	for _, failed := range []bool{false, true} {
		r := &recordedTest{failed: failed}
		t.Run(fmt.Sprint(failed), func(t *testing.T) {
			r.TB = t
			stagetest.New(r, stagetest.Options{}, broken).Connect().Create("/app", "")
		})
		if (strings.Contains(r.log, "planted") && strings.Contains(r.log, "verdict_test.go:")) != failed {
			t.Errorf("failed: %v, log: %s", failed, r.log)
		}
	}
}

func TestMistakesOfAChildFailTheSuite(t *testing.T) {
	for name, work := range map[string]func(custom.Item){
		"late rejection": func(i custom.Item) { i.Refuse(messages.ErrNoAuth) },
		"panic":          func(custom.Item) { panic("planted") },
	} {
		spec := custom.Spec{ID: "rule", Place: custom.BeforePrep, Actor: func(env *custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					env.Release(batch.Items...)
					if len(ctx.Children()) == 0 {
						ctx.Send(ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
							if item, ok := ctx.Message().(custom.Item); ok {
								work(item)
							}
						})), batch.Items[0])
					}
				}
			}), nil
		}}
		if failed := stagetest.Check(stagetest.Options{}, spec); failed["order"] == nil {
			t.Errorf("%s: got only %v", name, failed)
		}
	}
}

func TestAnActorThatEditsARequestHasFailed(t *testing.T) {
	spec := custom.Spec{ID: "rule", Place: custom.BeforeRequest, Actor: func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if batch, ok := ctx.Message().(*custom.Batch); ok {
				clear(batch.Items[0].Request().Body)
				env.Release(batch.Items...)
			}
		}), nil
	}}
	s := stagetest.New(t, stagetest.Options{}, spec)
	code := s.Connect().Create("/app", "")
	if status, _ := s.Status(spec.ID); code != messages.ErrOK || status.LastMistakeMs == 0 {
		t.Errorf("got %v and %+v", code, status)
	}
}

func TestAWarningIsShownOnceAndFailsNoTest(t *testing.T) {
	spec := stage("logger", custom.BeforePrep, function(func(batch []custom.Item) []custom.Item {
		_ = batch[0].Zxid()
		return batch
	}))
	r := &recordedTest{}
	t.Run("server", func(t *testing.T) {
		r.TB = t
		stagetest.New(r, stagetest.Options{}, spec).Connect().Create("/app", "")
	})
	if strings.Count(r.log, "Item.Zxid is always 0") != 1 {
		t.Errorf("the test's log is %q", r.log)
	}
	spec.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/dns/*.example.com"}} }
	stagetest.Run(t, stagetest.Options{}, spec)
}
