package actors_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Clients that request a session while the token bucket is empty are rejected before they reach the pipeline, and succeed later.
func TestSessionsAreThrottled(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) {
		o.Conn.Throttle = stage.ConnThrottle{
			Tokens: 4, FillCount: 4, FillTime: time.Minute, Opened: 1, Reattached: 2, FreezeTime: -1,
		}
	}})
	served := func(c *client) bool {
		t.Helper()
		p.settle()
		c.take()
		if c.Granted == c.peer.Closed() {
			t.Fatalf("a client is served: %v, and its connection is closed: %v", c.Granted, c.peer.Closed())
		}
		return c.Granted
	}
	first := p.connect(nil)
	if !served(p.dial(first)) || !served(p.dial(nil)) || served(p.dial(nil)) || served(p.dial(first)) {
		t.Error("the tokens don't last for one session that is reattached and two new ones")
	}
	m := p.rt.Metrics
	if n, v := m.ConnRejected.Load(), m.TokenDeficit.Values(); n != 2 || v.Count != 3 || v.Max != 4 {
		t.Errorf("%d clients were rejected, the tokens missing are %+v", n, v)
	}
	p.pass(61 * time.Second)
	if !served(p.dial(nil)) {
		t.Error("the tokens don't come back")
	}
}

// A large request that exceeds the budget closes its connection, whether the whole request or only its length prefix has arrived. Small
// requests are still accepted.
func TestLargeRequestsAreLimited(t *testing.T) {
	hold, stalled := false, []func(){}
	wrap := func(name string, inner actor.Actor) actor.Actor {
		if name != "final" {
			return inner
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if m, ok := ctx.Message().(*messages.Deliveries); ok && hold {
				self, root := ctx.Self(), ctx.ActorSystem().Root
				stalled = append(stalled, func() { root.Send(self, m) })
				return
			}
			inner.Receive(ctx)
		})
	}
	p := newPipeline(t, pipelineOptions{wrap: wrap, set: func(o *stage.Options) {
		o.Conn.LargeRequest, o.Conn.LargeRequests = 1000, 5000
	}})
	var c [4]*client
	for i := range c {
		c[i] = p.connect(nil)
	}
	set := func(from *client, size int) {
		from.ask(messages.OpSetData, setRequest("/", strings.Repeat("x", size), -1))
		p.settle()
	}
	set(c[0], 4000) // already answered, so it no longer counts
	hold = true
	set(c[0], 4000)
	set(c[1], 900) // small
	set(c[2], 1100)
	c[3].peer.Send([]byte{0, 0, 0x10, 0, 1, 2, 3}) // only the length prefix of a 4096-byte frame
	p.settle()
	if c[0].peer.Closed() || c[1].peer.Closed() || !c[2].peer.Closed() || !c[3].peer.Closed() {
		t.Errorf("closed: %v %v %v %v", c[0].peer.Closed(), c[1].peer.Closed(), c[2].peer.Closed(), c[3].peer.Closed())
	}
	if n := p.rt.Metrics.LargeRejected.Load(); n != 2 {
		t.Errorf("%d large requests were rejected, want 2", n)
	}
	hold = false
	for _, resume := range stalled {
		resume()
	}
	p.settle()
	if got := append(c[0].take(), c[1].take()...); len(got) != 3 {
		t.Errorf("got %v", got)
	}
	if r := p.connect(nil).call(messages.OpSetData, setRequest("/", strings.Repeat("x", 4800), -1)); r.err != messages.ErrOK {
		t.Errorf("with nothing under way: %v", r)
	}
}
