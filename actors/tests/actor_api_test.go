package tests_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/router"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// receiver describes a stage whose actor is one function.
func receiver(id string, place custom.Place, receive func(env *custom.Env, ctx actor.Context)) custom.Spec {
	return custom.Spec{ID: id, Place: place, Actor: func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) { receive(env, ctx) }), nil
	}}
}

// onCreate describes a stage that passes the creation of a node to f, and releases all other items.
func onCreate(f func(env *custom.Env, ctx actor.Context, item custom.Item)) custom.Spec {
	return receiver("test", custom.BeforePrep, func(env *custom.Env, ctx actor.Context) {
		if batch, ok := ctx.Message().(*custom.Batch); ok {
			for _, item := range batch.Items {
				if item.Op() == messages.OpCreate {
					f(env, ctx, item)
				} else {
					env.Release(item)
				}
			}
		}
	})
}

// startCreates sends requests without waiting for the replies.
func startCreates(s *stagetest.Server, c *stagetest.Client, paths ...string) {
	for _, path := range paths {
		r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}
		c.Ask(messages.OpCreate, r.Append(nil, messages.OpCreate))
	}
	s.Settle()
}

func expectReplies(t *testing.T, s *stagetest.Server, c *stagetest.Client, want ...messages.ErrCode) {
	t.Helper()
	s.Settle()
	var got []messages.ErrCode
	for _, r := range c.Take() {
		got = append(got, r.Err)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("replies %v, want %v", got, want)
	}
}

func expectStage(t *testing.T, s *stagetest.Server, id, state, failure string) {
	t.Helper()
	status, _ := s.Status(id)
	if status.State != state || !strings.Contains(status.LastFailure, failure) || failure == "" && status.LastFailure != "" {
		t.Fatalf("the stage is %s after the failure %q, want %s after %q", status.State, status.LastFailure, state, failure)
	}
}

func TestAPoolThatFinishesOutOfOrderConformsAtEachHookPoint(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	type later struct{ item custom.Item }
	places := []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply}
	for _, place := range places {
		spec := custom.Spec{ID: "pool", Place: place, Actor: func(env *custom.Env) (actor.Actor, error) {
			worker := actor.PropsFromFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case custom.Item:
					env.SendAfter(time.Duration(len(m.Path())%3)*time.Millisecond, ctx.Self(), later{m})
				case later:
					env.Release(m.item)
				}
			})
			next := 0
			return actor.ReceiveFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *actor.Started:
					for range 3 {
						ctx.Spawn(worker)
					}
				case *custom.Batch:
					for _, item := range slices.Backward(m.Items) {
						next++
						ctx.Send(ctx.Children()[next%3], item)
					}
				}
			}), nil
		}}
		t.Run(place.String(), func(t *testing.T) { stagetest.Run(t, stagetest.Options{}, spec) })
	}
}

func TestOnlyTheFirstReleaseOfTheCurrentInstanceCounts(t *testing.T) {
	var env *custom.Env
	var held []custom.Item
	s := stagetest.New(t, stagetest.Options{}, onCreate(func(e *custom.Env, _ actor.Context, item custom.Item) {
		env, held = e, append(held, item)
	}))
	startCreates(s, s.Connect(), "/old1", "/old2", "/old3")
	oldEnv, old := env, held
	if err := s.Rebuild(); err != nil {
		t.Fatal(err)
	}
	held = nil
	c := s.Connect()
	startCreates(s, c, "/a", "/a/b", "/c")
	env.Release(old...)
	oldEnv.Release(held...)
	env.Release(custom.Item{}, held[1], held[1])
	held[1].Refuse(messages.ErrNoAuth)
	held[2].Refuse(messages.ErrBadArguments)
	env.Release(held[2], held[1])
	expectReplies(t, s, c)
	env.Release(held...)
	expectReplies(t, s, c, messages.ErrOK, messages.ErrOK, messages.ErrBadArguments)
	expectStage(t, s, "test", "up", "after its release")
}

func TestTheLimitSettlesHeldItemsAndKeepsKnownResults(t *testing.T) {
	spec := onCreate(func(env *custom.Env, _ actor.Context, item custom.Item) {
		if item.Path() == "/bad" {
			item.Reject(messages.ErrNoAuth, "forbidden")
			env.Release(item)
		}
	})
	spec.Policy, spec.Limit = custom.PassOn, time.Second
	s := stagetest.New(t, stagetest.Options{}, spec)
	c := s.Connect()
	startCreates(s, c, "/forgotten", "/bad")
	expectReplies(t, s, c)
	s.Pass(2 * time.Second)
	expectReplies(t, s, c, messages.ErrOK, messages.ErrNoAuth)
	expectStage(t, s, "test", "up", "stuck")
}

func TestThePolicySettlesTheItemOfAWorkerThatPanics(t *testing.T) {
	type job struct {
		attempt int
		item    custom.Item
	}
	for name, wrap := range map[string]func(custom.Item) any{
		"item":    func(i custom.Item) any { return i },
		"pointer": func(i custom.Item) any { return &i },
		"slice":   func(i custom.Item) any { return []*custom.Item{nil, &i} },
		"batch":   func(i custom.Item) any { return &custom.Batch{Items: []custom.Item{i}} },
		"struct":  func(i custom.Item) any { return &job{1, i} },
	} {
		for policy, want := range map[custom.FailurePolicy]messages.ErrCode{custom.Refuse: messages.ErrSystemError, custom.PassOn: 0} {
			t.Run(name+"/"+policy.String(), func(t *testing.T) {
				spec := onCreate(func(_ *custom.Env, ctx actor.Context, item custom.Item) {
					ctx.Request(ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
						if ctx.Sender() != nil {
							panic("bug")
						}
					})), wrap(item))
				})
				spec.Policy = policy
				s := stagetest.New(t, stagetest.Options{}, spec)
				c := s.Connect()
				startCreates(s, c, "/a")
				expectReplies(t, s, c, want)
				expectStage(t, s, "test", "up", "")
				if status, _ := s.Status("test"); status.Counters["child_panics"] != 1 {
					t.Errorf("counters %v, want one child panic", status.Counters)
				}
			})
		}
	}
}

type escalator struct {
	actor.Actor
	actor.SupervisorStrategy
}

func TestAMisbehavingActorFailsOnlyItsStage(t *testing.T) {
	slowtest.Mark(t)
	idle := actor.PropsFromFunc(func(actor.Context) {})
	for name, c := range map[string]struct {
		do      func(env *custom.Env, ctx actor.Context)
		failure string
	}{
		"panic":  {func(*custom.Env, actor.Context) { panic("bug") }, "panic: bug"},
		"stop":   {func(_ *custom.Env, ctx actor.Context) { ctx.Stop(ctx.Self()) }, "the actor stopped"},
		"poison": {func(_ *custom.Env, ctx actor.Context) { ctx.Poison(ctx.Self()) }, "the actor stopped"},
		"escalation": {func(_ *custom.Env, ctx actor.Context) {
			ctx.Spawn(actor.PropsFromFunc(func(actor.Context) { panic("always") }))
		}, "escalated a failure: always"},
		"messages": {func(_ *custom.Env, ctx actor.Context) {
			for range 70_000 {
				ctx.Send(ctx.Self(), "flood")
			}
		}, "messages and timers are waiting"},
		"timers": {func(env *custom.Env, ctx actor.Context) {
			for range 65_000 { // just below the limit
				ctx.Send(ctx.Self(), "flood")
			}
			for range 1000 {
				env.SendAfter(time.Hour, ctx.Self(), "flood")
			}
		}, "messages and timers are waiting"},
		"children": {func(_ *custom.Env, ctx actor.Context) {
			for {
				ctx.Spawn(idle)
			}
		}, "descendants"},
		"writes": {func(env *custom.Env, _ actor.Context) {
			for range custom.MostHeld + 1 {
				env.Delete("/none", -1, nil)
			}
		}, "no answer yet"},
	} {
		t.Run(name, func(t *testing.T) {
			running := 0
			spec := onCreate(func(env *custom.Env, ctx actor.Context, item custom.Item) {
				if item.Path() == "/trigger" {
					c.do(env, ctx)
					return
				}
				env.Release(item)
			})
			create := spec.Actor
			spec.Actor = func(env *custom.Env) (actor.Actor, error) {
				inner, err := create(env)
				running++
				return escalator{actor.ReceiveFunc(func(ctx actor.Context) {
					if _, stopped := ctx.Message().(*actor.Stopped); stopped {
						running--
					}
					inner.Receive(ctx)
				}), actor.NewOneForOneStrategy(0, 0, func(any) actor.Directive { return actor.EscalateDirective })}, err
			}
			s := stagetest.New(t, stagetest.Options{}, spec)
			client := s.Connect()
			startCreates(s, client, "/trigger")
			expectReplies(t, s, client, messages.ErrSystemError)
			state := "failed"
			if name == "panic" { // the request was the cause, so the stage restarts without a pause
				state = "up"
			}
			expectStage(t, s, "test", state, c.failure)
			s.Pass(time.Second)
			if code := client.Create("/a", ""); code != messages.ErrOK || running != 1 {
				t.Errorf("after the restart: create returns %v and %d instances exist", code, running)
			}
		})
	}
}

func TestAnActorThatCannotStartIsRetriedWithBackoff(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{},
		receiver("panics", custom.AfterCommit, func(*custom.Env, actor.Context) { panic("bug") }),
		custom.Spec{ID: "error", Place: custom.AfterCommit, Actor: func(*custom.Env) (actor.Actor, error) { return nil, errors.New("bug") }})
	s.Pass(time.Second) // it starts after 0, 100, 300 and 700 ms
	for _, id := range []string{"panics", "error"} {
		expectStage(t, s, id, "failed", "bug")
		if _, stats := s.Status(id); stats.Failures.Load() != 4 {
			t.Errorf("stage %s failed %d times, want 4", id, stats.Failures.Load())
		}
	}
}

func TestTimersAndCallbacksUseTheActorsMailboxAndTheServersClock(t *testing.T) {
	var got []string
	s := stagetest.New(t, stagetest.Options{}, receiver("test", custom.AfterCommit, func(env *custom.Env, ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.SetReceiveTimeout(3 * time.Second)
			env.SendAfter(2*time.Second, ctx.Self(), "tick")
			env.SendAfter(time.Second, ctx.Self(), "canceled").Stop()
			env.Create("/own", nil, 0, func(a custom.Answer) []custom.Item { got = append(got, fmt.Sprint("created ", a.Err)); return nil })
			child := ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				if ctx.Message() == "ping" {
					ctx.Respond("pong")
				}
			}))
			ctx.ReenterAfter(ctx.RequestFuture(child, "ping", time.Hour), func(reply any, _ error) { got = append(got, fmt.Sprint(reply)) })
		case *custom.Batch:
			env.Release(m.Items...)
		default:
			got = append(got, fmt.Sprintf("%T", m))
		}
	}))
	s.Pass(4 * time.Second)
	got = append(got, "4s")
	s.Pass(10 * time.Second)
	s.Stop()
	want := []string{"pong", "created <nil>", "string", "4s", "*actor.ReceiveTimeout",
		"*actor.Stopping", "*actor.Terminated", "*actor.Stopped"}
	if !slices.Equal(got, want) {
		t.Errorf("received %q, want %q", got, want)
	}
}

func TestRouteesAreRestartedAndStopWithTheStage(t *testing.T) {
	var pool *actor.PID
	routees := 0
	s := stagetest.New(t, stagetest.Options{}, onCreate(func(env *custom.Env, ctx actor.Context, item custom.Item) {
		if item.Path() == "/replace" {
			ctx.Stop(pool)
			pool = nil
		}
		if pool == nil {
			pool = ctx.Spawn(router.NewRoundRobinPool(2, actor.WithFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *actor.Started:
					routees++
				case *actor.Restarting, *actor.Stopped:
					routees--
				case custom.Item:
					if m.Path() == "/crash" {
						panic("bug")
					}
					env.Release(m)
				}
			})))
		}
		ctx.Send(pool, item)
	}))
	c := s.Connect()
	startCreates(s, c, "/crash", "/a", "/b")
	expectReplies(t, s, c, messages.ErrSystemError, messages.ErrOK, messages.ErrOK)
	if code := c.Create("/replace", ""); code != messages.ErrOK || routees != 2 {
		t.Errorf("with a new router: create returns %v and %d routees run, want 2", code, routees)
	}
	if s.Stop(); routees != 0 {
		t.Errorf("%d routees outlive the server", routees)
	}
}

func TestActorsSendToEachOtherByID(t *testing.T) {
	for seed := range uint64(5) {
		var env *custom.Env
		var replies []string
		echo := func(_ *custom.Env, ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				if m == "crash" {
					panic(m)
				}
				ctx.Respond(m)
			}
		}
		off := receiver("off", custom.AfterCommit, echo)
		off.Roles = []custom.Role{custom.RoleFollower}
		s := stagetest.New(t, stagetest.Options{Seed: seed}, receiver("sender", custom.BeforeRequest, func(e *custom.Env, ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				env = e
				if err := errors.Join(e.Request("echo", "one", ctx.Self()), e.Request("echo", "two", ctx.Self())); err != nil {
					t.Error(err)
				}
			case string:
				replies = append(replies, m)
			}
		}), receiver("echo", custom.AfterCommit, echo), off)
		if !slices.Equal(replies, []string{"one", "two"}) {
			t.Errorf("seed %d: replies %q to the messages that were sent at the start", seed, replies)
		}
		expect := func(id string, msg any, want error) {
			t.Helper()
			if err := env.Send(id, msg); !errors.Is(err, want) {
				t.Errorf("Send to %s: %v, want %v", id, err, want)
			}
		}
		expect("missing", 1, custom.ErrUnknownActor)
		expect("off", 1, custom.ErrActorOff)
		for env.Send("echo", 1) == nil {
		}
		expect("echo", 1, custom.ErrActorBusy)
		s.Settle()
		expectStage(t, s, "echo", "up", "")
		expect("echo", "crash", nil)
		s.Settle()
		expect("echo", 1, custom.ErrActorFailed)
		s.Pass(time.Second)
		expect("echo", 1, nil)
	}
}

func TestAnItemForAStoppedRouterIsReported(t *testing.T) {
	var log strings.Builder
	onlyA := func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/a"}} }
	s := stagetest.New(t, stagetest.Options{Log: &log},
		custom.Spec{ID: "routed", Place: custom.BeforePrep, Filter: onlyA, Actor: func(*custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					pool, _ := ctx.SpawnNamed(router.NewRoundRobinPool(1, actor.WithFunc(func(actor.Context) {})), "pool")
					ctx.Stop(pool)
					ctx.Send(pool, batch.Items)
				}
			}), nil
		}})
	startCreates(s, s.Connect(), "/a")
	if strings.Count(log.String(), `/actor/pool","message_type":"[]custom.Item","items":1`) != 1 {
		t.Errorf("the log is %s", &log)
	}
}
