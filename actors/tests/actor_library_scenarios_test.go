package tests_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/ctxext"
	"github.com/asynkron/protoactor-go/router"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
)

func libraryScenarios() map[string]scenario {
	all := contextScenarios()
	maps.Copy(all, propsScenarios())
	maps.Copy(all, supervisionScenarios())
	maps.Copy(all, routerScenarios())
	return all
}

// noTimeout disables the timer of a future.
const noTimeout = -1

func skip(actor.Context) {}

// child is the scenario that spawns one actor, sends it messages and poisons it.
func child(props func(tr *trace) *actor.Props, msgs ...any) scenario {
	return func(tr *trace) []step {
		return []step{func(ctx actor.Context) {
			pid := tr.spawn(ctx, "child", props(tr))
			for _, msg := range msgs {
				ctx.Send(pid, msg)
			}
			ctx.Poison(pid)
		}}
	}
}

type messageBatch []any

func (b messageBatch) GetMessages() []any { return b }

type extension struct{ value int }

var extensionID = ctxext.NextContextExtensionID()

func (extension) ExtensionID() ctxext.ContextExtensionID { return extensionID }

func contextScenarios() map[string]scenario {
	return map[string]scenario{
		"batches": child(func(tr *trace) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) { tr.add("child", describe(ctx.Message()), ctx.Sender() != nil) })
		}, messageBatch{"a", messageBatch{"b"}}, &actor.MessageEnvelope{Message: messageBatch{"c"}, Sender: actor.NewPID("nonhost", "x")}),
		"a panic within a batch": child(func(tr *trace) *actor.Props { return actor.PropsFromFunc(tr.echo("child")) },
			messageBatch{"a", "crash", "b"}),
		"lifecycle messages from a user": child(func(tr *trace) *actor.Props { return actor.PropsFromFunc(tr.echo("child")) },
			&actor.Restarting{}, &actor.Stopped{}, "crash", "a"),
		"behaviors and extensions": child(func(tr *trace) *actor.Props {
			behavior := actor.NewBehavior()
			behavior.Become(func(ctx actor.Context) {
				if tr.add("first", describe(ctx.Message())); ctx.Message() == "push" {
					ctx.Set(extension{7})
					behavior.BecomeStacked(func(ctx actor.Context) {
						tr.add("second", describe(ctx.Message()), ctx.Get(extensionID), describe(ctx.Parent()), describe(ctx.Actor()))
						behavior.UnbecomeStacked()
					})
				}
			})
			return actor.PropsFromFunc(behavior.Receive)
		}, "push", "a", "b"),
		"stash": child(func(tr *trace) *actor.Props {
			stashed := 0
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(int); ok && stashed < 2 {
					stashed++
					ctx.Stash()
				}
				tr.echo("child")(ctx)
			})
		}, 1, 2, "crash", 3),
		"the receive timeout": child(func(tr *trace) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if d, ok := ctx.Message().(time.Duration); ok {
					ctx.SetReceiveTimeout(d)
				} else if ctx.Message() == "cancel" {
					ctx.CancelReceiveTimeout()
				}
				if _, restarting := ctx.Message().(*actor.Restarting); !restarting {
					tr.add("timeout", ctx.ReceiveTimeout())
				}
				tr.echo("child")(ctx)
			})
		}, time.Hour, "a", time.Microsecond, time.Hour, "crash", 2*time.Hour, "cancel"),
		"requests and futures": func(tr *trace) []step {
			var echo, relay *actor.PID
			return []step{func(ctx actor.Context) {
				echo = tr.spawn(ctx, "echo", actor.PropsFromFunc(tr.echo("echo")))
				relay = ctx.SpawnPrefix(actor.PropsFromFunc(func(ctx actor.Context) {
					if ctx.Sender() != nil {
						tr.add("relay", describe(ctx.Self()), describe(ctx.Sender()), ctx.MessageHeader().Get("key"))
						ctx.Forward(echo)
					}
				}), "relay")
				ctx.Request(relay, "forwarded")
			}, func(ctx actor.Context) {
				envelope := &actor.MessageEnvelope{Message: "header", Sender: ctx.Self()}
				envelope.SetHeader("key", "value")
				ctx.Send(relay, envelope)
			},
				func(ctx actor.Context) { ctx.RequestWithCustomSender(echo, "custom", ctx.Self()) },
				func(ctx actor.Context) { ctx.RequestFuture(echo, "piped", noTimeout).PipeTo(ctx.Self()) },
				func(ctx actor.Context) {
					ctx.ReenterAfter(ctx.RequestFuture(echo, &actor.Touch{}, noTimeout), func(reply any, err error) {
						tr.add("reentered", describe(ctx.Message()), describe(reply), err, len(ctx.Children()))
						ctx.Request(actor.NewPID(echo.Address, "missing"), "lost")
					})
				},
			}
		},
		"watches and names": func(tr *trace) []step {
			var pid *actor.PID
			props := actor.PropsFromFunc(tr.echo("child"))
			watcher := func(ctx actor.Context) {
				switch msg := ctx.Message().(type) {
				case *actor.PID:
					ctx.Watch(msg)
					ctx.Unwatch(msg)
					ctx.Request(msg, "watched")
				case string, *actor.Terminated:
					ctx.Send(ctx.Parent(), describe(msg))
				}
			}
			return []step{func(ctx actor.Context) {
				pid = tr.spawn(ctx, "child", props)
				tr.spawn(ctx, "child", props)
				ctx.Send(tr.spawn(ctx, "watcher", actor.PropsFromFunc(watcher)), pid)
			},
				func(ctx actor.Context) { ctx.Poison(pid) },
				func(ctx actor.Context) { ctx.Watch(pid) },
				func(ctx actor.Context) { tr.spawn(ctx, "child", props); ctx.Request(pid, "again") },
				func(ctx actor.Context) { ctx.Watch(pid); ctx.Stop(pid) }, skip,
				func(ctx actor.Context) { ctx.PoisonFuture(tr.spawn(ctx, "child", props)).PipeTo(ctx.Self()) }, skip,
				func(ctx actor.Context) { ctx.StopFuture(tr.spawn(ctx, "child", props)).PipeTo(ctx.Self()) }, skip,
			}
		},
	}
}

// tracedContext is a context decorator.
type tracedContext struct {
	actor.Context
	tr    *trace
	label string
}

func (c *tracedContext) Receive(envelope *actor.MessageEnvelope) {
	c.tr.add("child", c.label, "receives", describe(envelope.Message))
	c.Context.Receive(envelope)
}

func (c *tracedContext) SetReceiveTimeout(d time.Duration) {
	c.tr.add("child", c.label, "sets", d)
	c.Context.SetReceiveTimeout(2 * d)
}

func propsScenarios() map[string]scenario {
	return map[string]scenario{
		"decorators": child(func(tr *trace) *actor.Props {
			before := func(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
				return func(ctx actor.Context) actor.Context { return next(&tracedContext{ctx, tr, "before"}) }
			}
			after := func(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
				return func(ctx actor.Context) actor.Context { return &tracedContext{next(ctx), tr, "after"} }
			}
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if ctx.Message() == "a" {
					ctx.SetReceiveTimeout(time.Hour)
					tr.add("child", describe(ctx), ctx.ReceiveTimeout())
					ctx.CancelReceiveTimeout()
				}
			}, actor.WithContextDecorator(before, after, before))
		}, "a"),
		"one decorator": child(func(tr *trace) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) { tr.add("child", describe(ctx)) },
				actor.WithContextDecorator(func(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
					return func(ctx actor.Context) actor.Context { return next(&tracedContext{ctx, tr, "only"}) }
				}))
		}),
		"OnInit": child(func(tr *trace) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if tr.echo("child")(ctx); ctx.Message() == "from OnInit" {
					tr.add("child", ctx.ReceiveTimeout(), len(ctx.Children()), ctx.Get(extensionID))
					ctx.CancelReceiveTimeout()
				}
			}, actor.WithOnInit(func(ctx actor.Context) {
				ctx.SetReceiveTimeout(time.Hour)
				ctx.Set(extension{1})
				tr.spawn(ctx, "grandchild", actor.PropsFromFunc(tr.echo("grandchild")))
			}, func(ctx actor.Context) { tr.add("child", "second hook", describe(ctx.Self()), describe(ctx.Parent())) }))
		}, "from OnInit"),
		"a panic in OnInit": func(tr *trace) []step {
			return []step{func(ctx actor.Context) {
				defer func() { ctx.Send(ctx.Self(), fmt.Sprint(recover(), len(ctx.Children()))) }()
				ctx.Spawn(actor.PropsFromFunc(tr.echo("child"), actor.WithOnInit(func(actor.Context) { panic("bug") })))
			}}
		},
		"receiver and sender middleware": child(func(tr *trace) *actor.Props {
			swallow := func(next actor.ReceiverFunc) actor.ReceiverFunc {
				return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
					tr.add("child", "middleware", describe(envelope.Message))
					if _, stopped := envelope.Message.(*actor.Stopped); !stopped && envelope.Message != 1 {
						next(ctx, envelope)
					}
				}
			}
			sender := func(next actor.SenderFunc) actor.SenderFunc {
				return func(ctx actor.SenderContext, to *actor.PID, envelope *actor.MessageEnvelope) {
					tr.add("child", "sends", describe(to), describe(envelope.Message))
					next(ctx, to, envelope)
				}
			}
			return actor.PropsFromFunc(func(ctx actor.Context) { tr.echo("child")(ctx); ctx.Send(actor.NewPID("nonhost", "x"), 1) },
				actor.WithReceiverMiddleware(swallow, swallow), actor.WithSenderMiddleware(sender))
		}, "a", 1, "crash", "b"),
		"spawn middleware and function": child(func(tr *trace) *actor.Props {
			replace := func(next actor.SpawnFunc) actor.SpawnFunc {
				return func(system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext) (*actor.PID, error) {
					return next(system, id+"-renamed", props.Clone(actor.WithFunc(tr.echo("replacement"))), parent)
				}
			}
			spawn := func(system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext) (*actor.PID, error) {
				tr.add("spawned", describe(parent.Self()))
				return actor.DefaultSpawner(system, id, props.Clone(), parent)
			}
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if ctx.Message() == "a" {
					tr.spawn(ctx, "grandchild", actor.PropsFromFunc(skip, actor.WithSpawnFunc(spawn)))
				}
			}, actor.WithSpawnMiddleware(replace), actor.WithSpawnFunc(spawn))
		}, "a"),
	}
}

func supervisionScenarios() map[string]scenario {
	// The driver receives one message: the reply of the first worker, or its end.
	supervised := func(strategy actor.SupervisorStrategy, crashes int) scenario {
		return func(tr *trace) []step {
			var parent *actor.PID
			return []step{func(ctx actor.Context) {
				incarnations := 0
				parent = tr.spawn(ctx, "parent", actor.PropsFromFunc(func(ctx actor.Context) {
					switch ctx.Message().(type) {
					case *actor.Started:
						if incarnations++; incarnations == 1 {
							tr.spawn(ctx, "sibling", actor.PropsFromFunc(tr.echo("sibling")))
							pid := tr.spawn(ctx, "worker", actor.PropsFromFunc(tr.echo("worker")))
							for range crashes {
								ctx.Send(pid, "crash")
							}
							ctx.Request(pid, "a")
							return
						}
						ctx.Send(ctx.Parent(), "restarted")
					case string:
						ctx.Send(ctx.Parent(), "replied")
					case *actor.Terminated:
						if incarnations == 1 && len(ctx.Children()) == 1 && crashes > 1 {
							incarnations++
							ctx.Send(ctx.Parent(), "stopped")
						}
					case *actor.Stopping:
						incarnations++
					}
				}, actor.WithSupervisor(strategy)))
			}, func(ctx actor.Context) { ctx.Stop(parent) }}
		}
	}
	always := func(d actor.Directive) actor.DeciderFunc { return func(any) actor.Directive { return d } }
	return map[string]scenario{
		"restart":           supervised(actor.RestartingSupervisorStrategy(), 12),
		"resume":            supervised(actor.NewOneForOneStrategy(1, time.Hour, always(actor.ResumeDirective)), 2),
		"stop":              supervised(actor.NewOneForOneStrategy(1, time.Hour, always(actor.StopDirective)), 2),
		"escalate":          supervised(actor.NewOneForOneStrategy(1, time.Hour, always(actor.EscalateDirective)), 1),
		"too many restarts": supervised(actor.NewOneForOneStrategy(2, time.Hour, actor.DefaultDecider), 4),
		"all for one":       supervised(actor.NewAllForOneStrategy(5, time.Hour, actor.DefaultDecider), 1),
	}
}

type hashed string

func (h hashed) Hash() string { return string(h) }

func routerScenarios() map[string]scenario {
	// Routees have generated names, so the trace has only the number of replies and of routees.
	routed := func(replies int, props func(ctx actor.Context, routee actor.ReceiveFunc) *actor.Props) scenario {
		return func(tr *trace) []step {
			var pid *actor.PID
			routee := func(ctx actor.Context) {
				if _, ok := ctx.Message().(hashed); ok {
					ctx.Respond("routed")
				}
			}
			spawn := func(ctx actor.Context) { pid = tr.spawn(ctx, "pool", props(ctx, routee)) }
			steps := []step{func(ctx actor.Context) { spawn(ctx); spawn(ctx); ctx.Request(pid, hashed("key")) }}
			for range replies - 1 {
				steps = append(steps, skip)
			}
			return append(steps,
				func(ctx actor.Context) { ctx.Request(pid, &router.BroadcastMessage{Message: hashed("all")}) }, skip,
				func(ctx actor.Context) { ctx.Request(pid, &router.GetRoutees{}) },
				func(ctx actor.Context) {
					routees, _ := ctx.Message().(*router.Routees)
					tr.add("routees", len(routees.GetPIDs()))
					ctx.Poison(pid)
				},
				func(ctx actor.Context) { spawn(ctx); ctx.StopFuture(pid).PipeTo(ctx.Self()) }, skip,
				func(ctx actor.Context) { ctx.Watch(pid) },
			)
		}
	}
	pool := func(replies int, newPool func(int, ...actor.PropsOption) *actor.Props) scenario {
		return routed(replies, func(_ actor.Context, routee actor.ReceiveFunc) *actor.Props {
			return newPool(2, actor.WithFunc(routee))
		})
	}
	group := func(replies int, newGroup func(...*actor.PID) *actor.Props) scenario {
		return routed(replies, func(ctx actor.Context, routee actor.ReceiveFunc) *actor.Props {
			return newGroup(ctx.Spawn(actor.PropsFromFunc(routee)), ctx.Spawn(actor.PropsFromFunc(routee)))
		})
	}
	return map[string]scenario{
		"round-robin pool": pool(1, router.NewRoundRobinPool), "round-robin group": group(1, router.NewRoundRobinGroup),
		"random pool": pool(1, router.NewRandomPool), "random group": group(1, router.NewRandomGroup),
		"hash pool": pool(1, router.NewConsistentHashPool), "hash group": group(1, router.NewConsistentHashGroup),
		"broadcast pool": pool(2, router.NewBroadcastPool), "broadcast group": group(2, router.NewBroadcastGroup),
		"a router terminates after its routees": func(tr *trace) []step {
			return []step{func(ctx actor.Context) {
				ctx.Stop(tr.spawn(ctx, "pool", router.NewRoundRobinPool(1, actor.WithFunc(tr.echo("routee")))))
			}}
		},
		"a router is respawned immediately": func(tr *trace) []step {
			var pid *actor.PID
			return []step{func(ctx actor.Context) {
				for size := range 4 {
					pid = tr.spawn(ctx, "pool", router.NewRoundRobinPool(1, actor.WithFunc(tr.echo(fmt.Sprint("routee", size)))))
					if size < 3 {
						ctx.Stop(pid)
					}
				}
			}, skip, skip, func(ctx actor.Context) { ctx.Send(pid, "crash"); ctx.Request(pid, "a") }}
		},
	}
}

// In the library, the routees of a restarted parent keep running, and the name of their router stays in use.
func TestARouterStopsWithItsParentAndCanBeRespawned(t *testing.T) {
	var parent, first *actor.PID
	var env *custom.Env
	live, routed := 0, 0
	pool := router.NewRoundRobinPool(2, actor.WithFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			live++
		case *actor.Stopped:
			live--
		case string:
			routed++
		}
	}))
	spawn := func(ctx actor.Context) *actor.PID {
		pid, err := ctx.SpawnNamed(pool, "pool")
		if err != nil {
			t.Error(err)
		}
		return pid
	}
	s := stagetest.New(t, stagetest.Options{}, receiver("test", custom.AfterCommit, func(e *custom.Env, ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			env, parent = e, ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					first = spawn(ctx)
					ctx.Stop(first)
					spawn(ctx)
				} else if ctx.Message() == "crash" {
					panic("bug")
				}
			}))
		}
	}))
	for _, c := range []struct {
		msg          any
		live, routed int
	}{{"nothing", 2, 1}, {"crash", 2, 2}, {&actor.PoisonPill{}, 0, 2}} {
		env.SendAfter(time.Millisecond, parent, c.msg)
		env.SendAfter(2*time.Millisecond, first, "for the successor")
		if s.Pass(time.Second); live != c.live || routed != c.routed {
			t.Errorf("after %v: %d routees run and have received %d messages, want %d and %d", c.msg, live, routed, c.live, c.routed)
		}
	}
	expectStage(t, s, "test", "up", "")
}
