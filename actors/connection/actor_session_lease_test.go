package connection

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/messages"
)

// A leader that has lost its quorum can still revalidate a session, which its successor may expire one timeout after that loss.
func TestLeaseStartsNoLaterThanTheLastQuorum(t *testing.T) {
	const askedMs, timeoutMs = 9000, 10000
	for name, c := range map[string]struct{ touchesMs, contactMs, wantMs int64 }{
		"a quorum after the handshake":   {9500, 9500, askedMs},
		"confirmed touches before it":    {5000, 5200, 5000},
		"half a tick before the contact": {2000, 5000, 4000},
	} {
		a := &connActor{rt: &engine.Runtime{}, core: serving(t)}
		a.core.opts.TickMs, a.core.asked.atUs = 2000, askedMs*1000
		a.rt.Lease.ConfirmTouches(c.touchesMs * 1000)
		a.rt.Lease.Confirm(c.contactMs * 1000)
		a.startLease(timeoutMs)
		if end := c.wantMs + timeoutMs; !a.lease.lasts(end-1) || a.lease.lasts(end) {
			t.Errorf("%s: the lease starts at %d, want %d", name, a.lease.confirmedAt, c.wantMs)
		}
	}
}

type stoppedClock struct {
	engine.Clock
	ms int64
}

func (c stoppedClock) MonoUs() int64 { return c.ms * 1000 }

type renewalContext struct {
	actor.Context
	renewal messages.SessionTouch
}

func (c renewalContext) Message() any { return c.renewal }

// A restarted process reuses connection ids and has a new monotonic clock, but can still receive the renewals of its predecessor.
func TestRenewalForAnEarlierProcessIsIgnored(t *testing.T) {
	const touchedMs, nowMs = 20000, 21000
	own := serving(t).session
	for renewal, want := range map[messages.SessionTouch]bool{
		{Session: own, AtMs: touchedMs}:     true,
		{Session: own, AtMs: touchedMs - 1}: true,
		{Session: own, AtMs: touchedMs + 1}: false,
		{Session: own + 1, AtMs: touchedMs}: false,
	} {
		a := &connActor{rt: &engine.Runtime{}, core: serving(t), renewals: &session.Renewals{}}
		a.rt.Clock, a.core.touched = stoppedClock{ms: nowMs}, touchedMs
		a.receiveLease(renewalContext{renewal: renewal})
		if got := a.lease.lasts(nowMs); got != want {
			t.Errorf("%+v: the lease is renewed: %t", renewal, got)
		}
	}
}
