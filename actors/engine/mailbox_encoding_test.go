package engine_test

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

func TestOnlyBuiltInMailboxesEncode(t *testing.T) {
	for _, c := range []struct{ encode, custom, copied bool }{{}, {encode: true, copied: true}, {encode: true, custom: true}} {
		steps := actortest.NewSteps()
		rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: steps, EncodeMessages: c.encode})
		var got *messages.Requests
		var sender *actor.PID
		receiver := actor.ReceiveFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(*messages.Requests); ok {
				got, sender = m, ctx.Sender()
			}
		})
		props := rt.SharedProps("receiver", func() actor.Actor { return receiver })
		if c.custom {
			props.Configure(actor.WithMailbox(func() actor.Mailbox { return engine.NewMailbox(nil) }))
		}
		pid := rt.System.Root.Spawn(props)
		sent := &messages.Requests{Items: make([]messages.Request, 3)}
		rt.System.Root.RequestWithCustomSender(pid, sent, pid)
		if !c.custom {
			if waiting := rt.Inspect(0)[0].Waiting; waiting != 3 {
				t.Errorf("%+v: the inspection counts %d waiting requests, want 3", c, waiting)
			}
		}
		steps.Settle()
		if got == nil || len(got.Items) != 3 || (got != sent) != c.copied || sender != pid {
			t.Errorf("%+v: sent %p from %p, received %p from %p", c, sent, pid, got, sender)
		}
	}
}
