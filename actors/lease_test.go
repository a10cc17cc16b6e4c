package actors_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/messages"
)

func TestConnectionsWaitWhileTheLeaseHasLapsed(t *testing.T) {
	for seed := range seeds(20) {
		p := newPipeline(t, pipelineOptions{seed: seed})
		renew := func() {
			connection.SetLease(p.rt, p.clock.MonoUs()+time.Second.Microseconds())
			p.settle()
		}
		renew()
		c, moving := p.connect(nil), p.connect(nil)
		c.call(messages.OpGetData, getRequest("/", false))

		p.pass(time.Second)
		c.ask(messages.OpGetData, getRequest("/", false))
		c.ask(messages.OpPing, nil)
		fresh, moved := p.dial(nil), p.dial(moving)
		p.settle()
		connection.SetLease(p.rt, p.clock.MonoUs()) // a renewal that comes too late
		p.pass(time.Second)
		fresh.take()
		moved.take()
		if got := c.take(); len(got) != 0 || fresh.Granted || moved.Granted || p.sessions() != 2 {
			t.Fatalf("seed %d, without a lease: replies %v, new session %v, reconnect %v", seed, got, fresh.Granted, moved.Granted)
		}

		renew()
		fresh.take()
		moved.take()
		if got := c.take(); len(got) != 2 || !fresh.Granted || !moved.Granted {
			t.Fatalf("seed %d, after the renewal: replies %v, new session %v, reconnect %v", seed, got, fresh.Granted, moved.Granted)
		}
	}
}
