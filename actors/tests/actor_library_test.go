package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

// A scenario is a list of steps for one actor, the driver. The first step runs when the driver starts, and each further step when it
// receives its next message. The message after the last step ends the scenario, by which time all other actors must be idle.
type scenario func(tr *trace) []step

type step = func(ctx actor.Context)

// trace records the events of each actor. The order between different actors is up to the scheduler, so it is not compared.
type trace struct {
	mu     sync.Mutex
	events map[string][]string
	done   chan map[string][]string
}

func (tr *trace) add(label string, what ...any) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.events[label] = append(tr.events[label], strings.TrimSpace(fmt.Sprintln(what...)))
}

var generatedName = regexp.MustCompile(`^.*/driver[^/]*/?|\$[^/]*`)

// describe formats a message without the parts of names that the actor system generates.
func describe(msg any) string {
	switch msg := msg.(type) {
	case *actor.PID:
		return "<" + generatedName.ReplaceAllString(msg.GetId(), "") + ">"
	case *actor.Terminated:
		return fmt.Sprint("Terminated ", describe(msg.Who), " ", msg.Why)
	case string, int, error:
		return fmt.Sprint(msg)
	}
	return fmt.Sprintf("%T", msg)
}

// echo returns an actor that records its messages, panics on "crash", and responds to other strings that have a sender.
func (tr *trace) echo(label string) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		tr.add(label, describe(ctx.Message()))
		if text, ok := ctx.Message().(string); ok && text == "crash" {
			panic(text)
		} else if ok && ctx.Sender() != nil {
			ctx.Respond("re " + text)
		}
	}
}

func (tr *trace) spawn(ctx actor.Context, name string, props *actor.Props) *actor.PID {
	pid, err := ctx.SpawnNamed(props, name)
	tr.add("spawn "+name, describe(pid), err)
	return pid
}

// newRun returns the root actor that runs a scenario, and the channel that receives the trace.
func newRun(s scenario) (actor.ReceiveFunc, chan map[string][]string) {
	tr := &trace{events: map[string][]string{}, done: make(chan map[string][]string, 1)}
	steps, ended := s(tr), false
	driver := func(ctx actor.Context) {
		if t, ok := ctx.Message().(*actor.Terminated); ended || ok && strings.HasSuffix(t.Who.Id, "/router") {
			return // the library sends this message and the router's own Terminated concurrently
		}
		if tr.add("driver", describe(ctx.Message())); len(steps) > 0 {
			next := steps[0]
			steps = steps[1:]
			next(ctx)
			return
		}
		ended = true
		tr.mu.Lock()
		defer tr.mu.Unlock()
		tr.done <- maps.Clone(tr.events)
	}
	return func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			ctx.SpawnPrefix(actor.PropsFromFunc(driver), "driver")
		}
	}, tr.done
}

func await[T any](t *testing.T, c chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(time.Minute):
		t.Fatal("timed out")
	}
	return v
}

// familyEvents is a family.Owner that reports the family's failure or exit.
type familyEvents chan error

func (familyEvents) Panicked(family.Panic)        {}
func (familyEvents) Observed(string, any, bool)   {}
func (familyEvents) Dropped(any)                  {}
func (e familyEvents) Failed(err error, _ []byte) { e <- err }
func (e familyEvents) Exited()                    { e <- nil }

// startFamily runs an actor as a real server does, on goroutines. The test fails if the family leaves an actor or a message behind.
func startFamily(t *testing.T, log zerolog.Logger, root actor.Actor) *family.Family {
	loops, stop := engine.NewLoops(0)
	events := make(familyEvents, 2)
	f := family.New(engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: loops, Log: log}), "stage.test", events)
	f.Start(root)
	t.Cleanup(func() {
		defer stop()
		f.Stop()
		if err := await(t, events); err != nil {
			t.Error(err)
		}
	})
	return f
}

func TestActorsBehaveAsInTheLibrary(t *testing.T) {
	quiet := actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })
	for name, s := range libraryScenarios() {
		t.Run(name, func(t *testing.T) {
			root, done := newRun(s)
			actor.NewActorSystem(quiet).Root.Spawn(actor.PropsFromFunc(root))
			want := await(t, done)
			compare := func(where string, got map[string][]string) {
				if !maps.EqualFunc(got, want, slices.Equal) {
					t.Errorf("the traces differ\n%s: %q\nlibrary: %q", where, got, want)
				}
			}

			root, done = newRun(s)
			startFamily(t, zerolog.Nop(), root)
			compare("on goroutines", await(t, done))

			for seed := range uint64(3) {
				root, done := newRun(s)
				server := stagetest.New(t, stagetest.Options{Seed: seed},
					receiver("test", custom.AfterCommit, func(_ *custom.Env, ctx actor.Context) { root(ctx) }))
				if server.Settle(); len(done) == 0 {
					t.Fatalf("seed %d: the server is idle, but the scenario has not ended", seed)
				}
				compare("in stagetest", <-done)
				expectStage(t, server, "test", "up", "")
				server.Stop()
			}
		})
	}
}

// The library's own receive timeout has a data race when it expires, so no scenario lets it.
func TestAReceiveTimeoutFromOnInitOrADecoratorUsesTheServersClock(t *testing.T) {
	set := func(ctx actor.Context) { ctx.SetReceiveTimeout(time.Hour) }
	for name, option := range map[string]actor.PropsOption{
		"OnInit": actor.WithOnInit(set),
		"decorator": actor.WithContextDecorator(func(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
			return func(ctx actor.Context) actor.Context { set(ctx); return next(ctx) }
		}),
	} {
		timeouts := 0
		s := stagetest.New(t, stagetest.Options{}, receiver("test", custom.AfterCommit, func(_ *custom.Env, ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*actor.ReceiveTimeout); ok {
						timeouts++
					}
				}, option))
			}
		}))
		s.Pass(59 * time.Minute)
		early := timeouts
		if s.Pass(2 * time.Minute); early != 0 || timeouts != 1 {
			t.Errorf("%s: %d timeouts before the hour and %d after it, want 0 and 1", name, early, timeouts)
		}
	}
}

func TestTheContextLogsAsTheStageWithoutDuplicateKeys(t *testing.T) {
	var out bytes.Buffer
	done := make(chan struct{})
	startFamily(t, zerolog.New(&out).Level(zerolog.InfoLevel), actor.ReceiveFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			ctx.Logger().Debug("hidden")
			ctx.Logger().With("level", 1).Info("shown", "message", "text", slog.Group("", "time", 2), "n", 3)
			close(done)
		}
	}))
	await(t, done)
	want := `{"level":"info","component":"stage.test","attr_level":1,"attr_message":"text","attr_time":2,"n":3,"message":"shown"}` + "\n"
	if out.String() != want {
		t.Errorf("the log is %s, want %s", &out, want)
	}
}

// brokenBatch is a message that panics when it is sent.
type brokenBatch struct{}

func (brokenBatch) GetMessages() []any { panic(errors.New("bug")) }

func TestABatchFromATimerOrAnotherStageCannotHurtTheServer(t *testing.T) {
	var env *custom.Env
	var self *actor.PID
	var got []string
	s := stagetest.New(t, stagetest.Options{}, receiver("test", custom.AfterCommit, func(e *custom.Env, ctx actor.Context) {
		env, self, got = e, ctx.Self(), append(got, describe(ctx.Message()))
	}))
	send := func(msg any) {
		if err := env.Send("test", msg); err != nil {
			t.Fatal(err)
		}
		s.Settle()
	}
	send(messageBatch{"a", "b"})
	if want := []string{"*actor.Started", "a", "b", "tests_test.messageBatch"}; !slices.Equal(got, want) {
		t.Errorf("received %q, want %q", got, want)
	}
	send(brokenBatch{})
	s.Pass(time.Second)
	expectStage(t, s, "test", "up", "panic: bug")
	env.SendAfter(time.Millisecond, self, brokenBatch{})
	s.Pass(time.Second)
	expectStage(t, s, "test", "up", "panic in a timer: bug")
}

func (familyEvents) Trace(engine.StepObserver, string, any) func() { return func() {} }
