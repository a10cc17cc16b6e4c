package tests_test

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// A function stage that limits the size of values. A program passes the Spec to cmd.Main.
func Example_stageFunc() {
	maxSize := custom.Spec{
		ID: "maxsize", Place: custom.BeforePrep,
		New: func(*custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
				for i := range batch {
					for _, c := range batch[i].Changes() {
						if len(c.Data) > 5 {
							batch[i].Reject(messages.ErrBadArguments, "a value may have at most 5 bytes")
						}
					}
				}
				return batch
			}), nil
		},
	}

	server := startServer(maxSize) // in a test, use stagetest.New
	defer server.Stop()
	client := server.Connect()
	fmt.Println(client.Create("/short", "12345") == messages.ErrOK)
	fmt.Println(client.Create("/long", "123456") == messages.ErrBadArguments)
	// Output:
	// true
	// true
}

// An actor that hands each item to a child. The child panics on one path, which fails only that request.
func Example_batch() {
	pool := custom.Spec{
		ID: "pool", Place: custom.BeforePrep, Policy: custom.Refuse,
		Actor: func(env *custom.Env) (actor.Actor, error) {
			var worker *actor.PID
			work := func(ctx actor.Context) {
				if item, ok := ctx.Message().(custom.Item); ok {
					if item.Path() == "/bug" {
						panic("bug")
					}
					env.Release(item)
				}
			}
			return actor.ReceiveFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *actor.Started:
					worker = ctx.Spawn(actor.PropsFromFunc(work))
				case *custom.Batch:
					for _, item := range m.Items {
						ctx.Send(worker, item)
					}
				}
			}), nil
		},
	}

	server := startServer(pool) // in a test, use stagetest.New
	defer server.Stop()
	client := server.Connect()
	fmt.Println(client.Create("/bug", "") == messages.ErrSystemError)
	fmt.Println(client.Create("/next", "") == messages.ErrOK)
	// Output:
	// true
	// true
}

// An actor that reports the number of committed transactions once a minute.
func Example_sendAfter() {
	type report struct{}
	counter := custom.Spec{
		ID: "counter", Place: custom.AfterCommit,
		Actor: func(env *custom.Env) (actor.Actor, error) {
			count := 0
			return actor.ReceiveFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *actor.Started:
					env.SendAfter(time.Minute, ctx.Self(), report{})
				case *custom.Batch:
					count += len(m.Items)
					env.Release(m.Items...)
				case report:
					fmt.Println(count, "transactions")
					env.SendAfter(time.Minute, ctx.Self(), report{})
				}
			}), nil
		},
	}

	server := startServer(counter) // in a test, use stagetest.New
	defer server.Stop()
	client := server.Connect() // opening the session is a transaction
	client.Create("/a", "")
	client.Hangup()
	server.Pass(90 * time.Second) // so is its expiry
	// Output: 3 transactions
}

// One actor tells another which nodes clients read.
func Example_send() {
	type nodeRead struct{ path string }
	reads := custom.Spec{
		ID: "reads", Place: custom.BeforeRequest, Policy: custom.PassOn,
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpGetData}} },
		Actor: func(env *custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					for _, item := range batch.Items {
						if err := env.Send("index", nodeRead{item.Path()}); err != nil {
							env.Counter("unreported").Inc()
						}
					}
					env.Release(batch.Items...)
				}
			}), nil
		},
	}
	index := custom.Spec{
		ID: "index", Place: custom.AfterCommit,
		Actor: func(env *custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *custom.Batch:
					env.Release(m.Items...)
				case nodeRead:
					fmt.Println("read", m.path)
				}
			}), nil
		},
	}

	server := startServer(reads, index) // in a test, use stagetest.New
	defer server.Stop()
	server.Connect().Get("/zookeeper")
	// Output: read /zookeeper
}
