package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// inFlightCounter counts the requests between the request processor and the final stage.
type inFlightCounter struct{ now, peak int }

func (c *inFlightCounter) watch(name string, inner actor.Actor) actor.Actor {
	if name != "commit" && name != "final" {
		return inner
	}
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *messages.Requests:
			c.now += len(m.Items)
			c.peak = max(c.peak, c.now)
		case *messages.Deliveries:
			for i := range m.Items {
				if m.Items[i].Request.Session != 0 {
					c.now--
				}
			}
		}
		inner.Receive(ctx)
	})
}

// However many clients send requests concurrently, the number in the pipeline stays within the limit. Each request is answered once and
// in order, which client.take checks.
func TestRequestsInThePipelineAreLimited(t *testing.T) {
	for seed := range seeds(20) {
		c := &inFlightCounter{}
		p := newPipeline(t, pipelineOptions{
			seed: seed + 1, wrap: c.watch, set: func(o *stage.Options) { o.Throttle.MaxRequests = 5 },
		})
		clients := make([]*client, 8)
		for i := range clients {
			clients[i] = p.connect(nil)
		}
		for round := range 20 {
			for i, from := range clients {
				path := fmt.Sprintf("/%d-%d", i, round)
				from.ask(messages.OpCreate, createRequest(path, 0))
				from.ask(messages.OpGetData, getRequest(path, false))
			}
		}
		p.settle()
		for i, from := range clients {
			got := from.take()
			if len(got) != 40 || len(from.Waiting) > 0 {
				t.Fatalf("seed %d: client %d got %d answers of 40", seed+1, i, len(got))
			}
			for _, f := range got {
				if f.err != messages.ErrOK {
					t.Fatalf("seed %d: %v", seed+1, f)
				}
			}
		}
		if c.peak != 5 || c.now != 0 {
			t.Fatalf("seed %d: %d requests were in the pipeline at once, %d are left", seed+1, c.peak, c.now)
		}
	}
}

// Neither a full pipeline nor a flush delay may weaken the guarantees that clients rely on; see TestRandomRuns.
func TestRandomRunsWithAFullPipeline(t *testing.T) {
	for seed := range seeds(60) {
		if t.Failed() {
			return
		}
		simulate(t, 1000+seed, func(o *stage.Options) {
			o.Throttle = stage.ThrottleOptions{
				MaxRequests: 1 + int(seed%4), DropStale: seed%3 > 0, StaleConnection: seed%2 > 0, StaleLatency: seed%5 > 2,
				StallTime: 100 * time.Millisecond,
			}
			o.Flush = stage.FlushOptions{Delay: time.Duration(seed%7) * time.Millisecond, Idle: time.Millisecond, Batch: int(seed % 11)}
		})
	}
}
