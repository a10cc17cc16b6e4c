package tests_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestRepliesForClosedConnectionsAreLimited(t *testing.T) {
	oversized := make([]byte, jute.DefaultFrameLimit)
	for name, c := range map[string]struct{ size, clients, reads, min, max int }{
		"few":   {size: 1, clients: 5, reads: 500, min: 2500, max: 2500},
		"count": {size: 1, clients: 30, reads: 500, min: custom.MostHeld * 3 / 4, max: custom.MostHeld * 3 / 2},
		"bytes": {size: 15_000, clients: 70, reads: 50, min: 1000, max: 1500}, // an item and its output each count the value
	} {
		t.Run(name, func(t *testing.T) {
			var env *custom.Env
			var held []custom.Item
			received := 0
			spec := receiver("test", custom.BeforeReply, func(e *custom.Env, ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					env, held, received = e, append(held, batch.Items...), received+len(batch.Items)
				}
			})
			spec.Limit, spec.Concurrency = time.Hour, 16
			spec.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpGetData}} }
			s := stagetest.New(t, stagetest.Options{}, spec)
			stays := s.Connect()
			stays.Create("/n", strings.Repeat("x", c.size))
			read := (&jute.PathWatch{Path: []byte("/n")}).Append(nil)
			for range c.clients {
				leaves := s.Connect()
				stays.Ask(messages.OpGetData, read)
				for range c.reads {
					leaves.Ask(messages.OpGetData, read)
				}
				s.Settle()
				leaves.Ask(messages.OpPing, oversized) // unlike a hangup, this closes the connection before its replies are sent
				s.Await("the connection is closed", leaves.Closed)
			}
			for len(held) > 0 {
				env.Release(held...)
				held = nil
				s.Settle()
			}
			expectReplies(t, s, stays, make([]messages.ErrCode, c.clients)...)
			if n := received - c.clients; n < c.min || n > c.max {
				t.Errorf("the stage received %d replies for closed connections, want %d to %d", n, c.min, c.max)
			}
			status, _ := s.Status("test")
			if dropped := status.Counters["replies_dropped"]; int(dropped)+received != c.clients*(c.reads+1) {
				t.Errorf("%d replies were received and %d counted as dropped", received, dropped)
			}
		})
	}
}
