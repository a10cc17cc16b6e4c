package main

import (
	"encoding/json"
	"os"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd"
	"github.com/troupekeeper/troupe/messages"
)

func main() { os.Exit(cmd.Main(os.Args[1:], workers)) }

var workers = custom.Spec{
	ID: "workers", Help: "Rejects values below /config that are not JSON.", Place: custom.BeforePrep, Policy: custom.Refuse, Concurrency: 4,
	Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/config"}} },
	Actor: func(env *custom.Env) (actor.Actor, error) {
		return &pool{SupervisorStrategy: actor.RestartingSupervisorStrategy(), env: env}, nil
	},
}

// pool hands items to its workers in turn. Its supervisor strategy restarts a worker that panics.
type pool struct {
	actor.SupervisorStrategy
	env  *custom.Env
	next int
}

func (p *pool) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		for range 4 {
			ctx.Spawn(actor.PropsFromFunc(p.work))
		}
	case *custom.Batch:
		for _, item := range msg.Items {
			p.next = (p.next + 1) % len(ctx.Children())
			ctx.Send(ctx.Children()[p.next], item)
		}
	}
}

// work is a worker. It may block, and workers may finish in any order: the server restores the order.
func (p *pool) work(ctx actor.Context) {
	if item, ok := ctx.Message().(custom.Item); ok {
		for _, c := range item.Changes() {
			if messages.HasPathPrefix(c.Path, "/config") && len(c.Data) > 0 && !json.Valid(c.Data) {
				item.Reject(messages.ErrBadArguments, "the value of "+c.Path+" is not valid JSON")
			}
		}
		p.env.Release(item)
	}
}
