package stagetest

import (
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

type (
	query  struct{ item custom.Item }
	answer struct{ item custom.Item }
)

// fakeTest is a test whose result is given, and whose log is recorded.
type fakeTest struct {
	testing.TB
	failed bool
	log    strings.Builder
}

func (f *fakeTest) Failed() bool    { return f.failed }
func (f *fakeTest) Log(args ...any) { fmt.Fprintln(&f.log, args...) }

var timeOfDay = regexp.MustCompile(`"?\d\d:\d\d:\d\d\.\d{3} `)

// outputOf returns the output of a test, with "@" in place of each time, and without the quotes between entries.
func outputOf(t *testing.T, failed bool, test func(testing.TB)) string {
	f := &fakeTest{failed: failed}
	t.Run("inner", func(t *testing.T) {
		f.TB = t
		test(f)
	})
	t.Log(f.log.String())
	return strings.ReplaceAll(timeOfDay.ReplaceAllString(f.log.String(), "@"), "\",\n", "\n")
}

func expectOutput(t *testing.T, output string, want, unwanted []string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(output, text) {
			t.Errorf("the output lacks %q", text)
		}
	}
	for _, text := range append(unwanted, "secret") {
		if strings.Contains(output, text) {
			t.Errorf("the output contains %q", text)
		}
	}
}

// lookupStage returns a stage that passes each item to send, and releases the item of the last query when an answer arrives.
func lookupStage(send func(ctx actor.Context, child *actor.PID, q query), reply func(query) any) custom.Spec {
	work := func(ctx actor.Context) {
		if q, ok := ctx.Message().(query); ok {
			ctx.Respond(reply(q))
		}
	}
	return custom.Spec{ID: "mine", Place: custom.BeforePrep, Policy: custom.Refuse,
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/secret"}} },
		Actor: func(env *custom.Env) (actor.Actor, error) {
			var child *actor.PID
			var waiter custom.Item
			return actor.ReceiveFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *actor.Started:
					child, _ = ctx.SpawnNamed(actor.PropsFromFunc(work), "lookup")
				case string:
					ctx.Stop(child)
				case *custom.Batch:
					for _, item := range m.Items {
						waiter = item
						send(ctx, child, query{item})
					}
				case answer:
					env.Release(waiter)
				}
			}), nil
		}}
}

func request(ctx actor.Context, child *actor.PID, q query) { ctx.Request(child, q) }

func byValue(q query) any { return answer(q) }

// writeConcurrently sends n writes at the same time, and lets the stage's limit pass.
func writeConcurrently(s *Server, n int) {
	c := s.Connect()
	for i := range n {
		c.Ask(messages.OpCreate, createBody(fmt.Sprint("/secret/", i), "secret"))
	}
	s.Pass(custom.DefaultLimit + 2*time.Second)
}

// stoppedChild stops its child when it starts.
func stoppedChild() custom.Spec {
	spec := lookupStage(request, byValue)
	create := spec.Actor
	spec.Actor = func(env *custom.Env) (actor.Actor, error) {
		if err := env.Send(spec.ID, "stop"); err != nil {
			return nil, err
		}
		return create(env)
	}
	return spec
}

func TestTheOutputDistinguishesTheCausesOfATimeout(t *testing.T) {
	const (
		ignored   = "@server ignored release items=1"
		wrongType = "@actor *stagetest.answer"
		dropped   = "@actor/lookup stagetest.query dropped items=1"
		warning   = `/actor/lookup","message_type":"stagetest.query","items":1`
	)
	for name, test := range map[string]struct {
		stage          custom.Spec
		want, unwanted []string
	}{
		"overwritten waiter": {lookupStage(request, byValue),
			[]string{"@actor *custom.Batch items=2\n", "@server release items=1\n", ignored}, []string{wrongType, "dropped"}},
		"wrong type": {lookupStage(request, func(q query) any { return &answer{q.item} }),
			[]string{wrongType}, []string{"release", "dropped"}},
		"stopped child": {stoppedChild(),
			[]string{"@actor/lookup *actor.Stopped\n", dropped, warning}, []string{"release", "answer"}},
	} {
		t.Run(name, func(t *testing.T) {
			output := outputOf(t, true, func(t testing.TB) { writeConcurrently(New(t, Options{}, test.stage), 2) })
			atTimeout, atEnd, _ := strings.Cut(output, "last messages of stage mine on server 0:\n")
			expectOutput(t, atTimeout, append(test.want, "an item timed out", "\"last_messages\":[\n@"), test.unwanted)
			expectOutput(t, atEnd, test.want[:1], test.unwanted)
		})
	}
}

func TestEveryRouteOfADroppedItemIsReported(t *testing.T) {
	for receiver, send := range map[string]func(actor.Context, *actor.PID, query){
		`stage\.mine[^"]*/actor/lookup"`: func(ctx actor.Context, child *actor.PID, q query) { // the message is already in the mailbox
			ctx.Request(child, q)
			ctx.Stop(child)
		},
		`\(no sender\)"`:     func(ctx actor.Context, child *actor.PID, q query) { ctx.Send(child, q) },
		`stage\.mine[^/"]*"`: func(ctx actor.Context, _ *actor.PID, q query) { ctx.Send(ctx.Parent(), &q) },
		`future`: func(ctx actor.Context, child *actor.PID, q query) {
			future := actor.NewFuture(ctx.ActorSystem(), 0)
			_ = future.Wait() // it expires in real time
			ctx.RequestWithCustomSender(child, q, future.PID())
		},
	} {
		output := outputOf(t, true, func(t testing.TB) { writeConcurrently(New(t, Options{}, lookupStage(send, byValue)), 1) })
		expectOutput(t, output, []string{" dropped items=1\n"}, []string{"times=2"})
		if !regexp.MustCompile(`"receiver":"` + receiver).MatchString(output) {
			t.Errorf("no warning names the receiver %s", receiver)
		}
	}
}

func TestAResponseToAFutureShowsItsType(t *testing.T) {
	reenter := func(ctx actor.Context, child *actor.PID, q query) {
		ctx.ReenterAfter(ctx.RequestFuture(child, q, time.Hour), func(any, error) {})
	}
	output := outputOf(t, true, func(t testing.TB) { writeConcurrently(New(t, Options{}, lookupStage(reenter, byValue)), 1) })
	expectOutput(t, output, []string{"@future", " stagetest.answer\n"}, []string{"dropped"})
}

func TestDroppedMessagesAreLoggedAtALimitedRateAndAreNoFailure(t *testing.T) {
	var log strings.Builder
	s := New(t, Options{Log: &log}, stoppedChild())
	c := s.Connect()
	for range 100 {
		c.Ask(messages.OpCreate, createBody("/secret", ""))
	}
	s.Settle()
	status, stats := s.Status("mine")
	if n := strings.Count(log.String(), `"receiver"`); n == 0 || n > 10 || stats.Failures.Load() != 0 || !healthy(status) {
		t.Errorf("%d lines, and the status is %+v", n, status)
	}
}

func TestAFunctionStageShowsItsCalls(t *testing.T) {
	spec := lookupStage(nil, nil)
	spec.Actor, spec.New = nil, func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func([]custom.Item) []custom.Item { return nil }), nil
	}
	var log strings.Builder
	output := outputOf(t, true, func(t testing.TB) {
		s := New(t, Options{Log: &log}, spec)
		writeConcurrently(s, 2)
		s.Pass(2 * custom.DefaultLimit)
	})
	want := []string{"Handle []custom.Item items=", "server Handle returned items=0"}
	expectOutput(t, output, want, nil)
	for _, event := range []string{"an item timed out", "the stage is stuck"} {
		line := regexp.MustCompile(".*" + event).FindString(log.String())
		expectOutput(t, line, append(want, `"last_messages":["`), nil)
	}
}

func TestDroppedMessagesDoNotDisplaceTheTimeout(t *testing.T) {
	output := outputOf(t, true, func(t testing.TB) { writeConcurrently(New(t, Options{}, stoppedChild()), 20) })
	expectOutput(t, output, []string{"dropped a message with items", "an item timed out"}, nil)
}

func TestOnlyFailedTestsShowTheLastMessagesOfEnsemblesAndChecks(t *testing.T) {
	stalled := new(atomic.Bool)
	stalled.Store(true) // the stage has no goroutines to wait for
	for want, test := range map[string]func(testing.TB){
		"last messages of stage mine on server ": func(t testing.TB) { writeConcurrently(NewEnsemble(t, Options{}, stoppedChild()).Leader(), 1) },
		"last messages of stage mine on server 0:": func(t testing.TB) {
			if runCheck(checks[0], Options{stalled: stalled}.loggingTo(t), stoppedChild()) == nil {
				t.Error("the check has passed")
			}
		},
	} {
		expectOutput(t, outputOf(t, true, test), []string{want, "@actor/lookup stagetest.query dropped"}, nil)
		if output := outputOf(t, false, test); output != "" {
			t.Errorf("a test that has passed shows %q", output)
		}
	}
}
