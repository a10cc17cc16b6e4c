package tests_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// forwarder passes all items to one worker.
type forwarder struct {
	actor.SupervisorStrategy
	work func(custom.Item)
}

func (f forwarder) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if item, ok := ctx.Message().(custom.Item); ok {
				f.work(item)
			}
		}))
	case *custom.Batch:
		for _, item := range m.Items {
			ctx.Send(ctx.Children()[0], item)
		}
	}
}

func TestTheSupervisorDecidesAboutTheItemsInACrashedWorkersMailbox(t *testing.T) {
	for directive, want := range map[actor.Directive]messages.ErrCode{
		actor.ResumeDirective: messages.ErrOK, actor.RestartDirective: messages.ErrOK, actor.StopDirective: messages.ErrSystemError,
	} {
		strategy := actor.NewOneForOneStrategy(1, time.Hour, func(any) actor.Directive { return directive })
		s := stagetest.New(t, stagetest.Options{}, custom.Spec{ID: "test", Place: custom.BeforePrep,
			Actor: func(env *custom.Env) (actor.Actor, error) {
				return forwarder{strategy, func(item custom.Item) {
					if item.Path() == "/crash" {
						panic("bug")
					}
					env.Release(item)
				}}, nil
			}})
		c := s.Connect()
		startCreates(s, c, "/crash", "/queued")
		expectReplies(t, s, c, messages.ErrSystemError, want)
		expectStage(t, s, "test", "up", "")
	}
}

type resumingForwarder struct {
	forwarder
	position *messages.Zxid
}

func (r resumingForwarder) ResumeAfter() messages.Zxid { return *r.position }

func TestAResumerGetsTheTransactionOfACrashedWorkerAgain(t *testing.T) {
	var position messages.Zxid
	var seen []string
	s := stagetest.New(t, stagetest.Options{}, custom.Spec{ID: "test", Place: custom.AfterCommit,
		Actor: func(env *custom.Env) (actor.Actor, error) {
			return resumingForwarder{forwarder{actor.DefaultSupervisorStrategy(), func(item custom.Item) {
				if item.Path() == "/a" {
					if seen = append(seen, item.Path()); len(seen) == 1 {
						panic("bug")
					}
				}
				position = item.Zxid()
				env.Release(item)
			}}, &position}, nil
		}})
	s.Connect().Create("/a", "")
	s.Pass(time.Second)
	if !slices.Equal(seen, []string{"/a", "/a"}) {
		t.Errorf("the worker received %q, want /a twice", seen)
	}
}

func TestAFunctionStageCanReleaseAndSend(t *testing.T) {
	var got []any
	s := stagetest.New(t, stagetest.Options{}, custom.Spec{ID: "function", Place: custom.BeforePrep,
		New: func(env *custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
				if err := env.Send("actor", batch[0].Path()); err != nil {
					t.Error(err)
				}
				env.Release(batch...)
				return nil
			}), nil
		}}, receiver("actor", custom.AfterCommit, func(_ *custom.Env, ctx actor.Context) { got = append(got, ctx.Message()) }))
	if code := s.Connect().Create("/a", ""); code != messages.ErrOK || !slices.Contains(got, "/a") {
		t.Errorf("create returns %v, and the actor received %v", code, got)
	}
}
