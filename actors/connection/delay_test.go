package connection

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// fakeLimits admits as many requests as it has tokens.
type fakeLimits struct {
	tokens   int
	blocked  bool
	pings    bool
	canceled int
}

func (*fakeLimits) limiting() bool { return true }

func (f *fakeLimits) admit([]messages.Identity, messages.OpCode, []byte) *Delay {
	if f.tokens > 0 {
		f.tokens--
		return nil
	}
	return &Delay{Blocked: f.blocked, KeepAlive: f.pings, Cancel: func() bool { f.canceled++; return true }}
}

func limitedConn(t *testing.T, limits *fakeLimits, xids ...int32) *Conn {
	t.Helper()
	c := serving(t)
	c.limits = limits
	for _, xid := range xids {
		c.Bytes(requestFrame(xid, messages.OpGetData), 3000)
	}
	return c
}

func wantForwarded(t *testing.T, c *Conn, want ...int32) {
	t.Helper()
	var got []int32
	for _, r := range taken(c) {
		got = append(got, r.Xid)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("forwarded the xids %v, want %v", got, want)
	}
}

func errorFrame(xid int32, code messages.ErrCode) []byte {
	return jutetest.Frame(jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: xid, Err: code}))
}

func TestDelayedRequestsKeepTheirOrder(t *testing.T) {
	limits := &fakeLimits{tokens: 1}
	c := limitedConn(t, limits, 1, 2, 3, 4)
	limits.tokens = 1 // a later request must not take it
	c.Bytes(slices.Concat(requestFrame(5, messages.OpExists), requestFrame(messages.XidPing, messages.OpPing)), 3000)
	wantForwarded(t, c, 1, messages.XidPing)
	c.resume(true, 9000)
	if got := c.batch.Items[0].Received; got != 9000 {
		t.Errorf("the latency of a delayed request starts at %d", got)
	}
	wantForwarded(t, c, 2, 3)
	c.resume(false, 9000)
	wantForwarded(t, c)
	limits.tokens = 2
	c.resume(false, 9000)
	wantForwarded(t, c, 4, 5)
	if c.delays.bytes != 0 {
		t.Errorf("%d bytes are still counted", c.delays.bytes)
	}
}

func TestOnlyAFewProbesOvertake(t *testing.T) {
	c := limitedConn(t, &fakeLimits{}, 1)
	c.reasons = true
	c.Bytes(requestFrame(2, messages.OpSync), 3000)
	wantForwarded(t, c)
	for range 2 {
		c.Bytes(bytes.Repeat(requestFrame(lastProbeXid, messages.OpSync), 100), 3000)
		wantForwarded(t, c, slices.Repeat([]int32{lastProbeXid}, probesPerKeepAlive)...)
		c.keepAlive(0, 3000)
	}
}

func TestNoUnrequestedReplyByDefault(t *testing.T) {
	for _, own := range []bool{false, true} {
		c := limitedConn(t, &fakeLimits{}, 1)
		c.reasons, c.delays.stalled = own, true
		if out := c.keepAlive(9000, 10e6); len(out) != 1 || out[0].Slot != messages.SlotSessions {
			t.Errorf("the session is not touched: %v", out)
		}
		wantForwarded(t, c)
	}
}

func TestKeepAliveOfALimitedClient(t *testing.T) {
	c := limitedConn(t, &fakeLimits{pings: true}, 1)
	c.Bytes(requestFrame(messages.XidPing, messages.OpPing), 3000)
	wantForwarded(t, c, messages.XidPing)
	if out := c.keepAlive(3400, 10e6); out != nil || c.delaysFull(2*delayedBudget) {
		t.Errorf("a client whose pings are read must keep its session alive itself: %v", out)
	}
	wantForwarded(t, c)
	c.keepAlive(4000, 11e6)
	wantForwarded(t, c, messages.XidPing)

	c.Bytes(setData(2, minDelayed), 11e6)
	if c.delaysFull(delayedBudget) || !c.delaysFull(delayedBudget+1) {
		t.Error("the shared budget does not decide whether the connection reads")
	}
	c.Bytes(bytes.Repeat(requestFrame(3, messages.OpGetData), maxDelayed/delayedOverhead), 11e6)
	if !c.delaysFull(0) {
		t.Error("the connection continues to read")
	}
	if out := c.keepAlive(0, 20e6); len(out) != 1 || out[0].Slot != messages.SlotSessions {
		t.Errorf("a connection that does not read must touch its session: %v", out)
	}
	wantForwarded(t, c)
	c.delaysFull(0)
	c.keepAlive(2000, 21e6)
	wantForwarded(t, c, messages.XidPing) // Kazoo waits only briefly for the reply to a ping that is stuck
}

func TestSessionOfAClientThatDoesNotPingWhileItWaits(t *testing.T) {
	c, nowUs := limitedConn(t, &fakeLimits{}, 1, 2), int64(0)
	ping := func() { c.Bytes(requestFrame(messages.XidPing, messages.OpPing), nowUs) }
	for _, step := range []struct {
		after   string
		do      func()
		touches bool
	}{
		{"a request, as from the C client", func() {}, true},
		{"a ping reply that was not requested", func() {}, true},
		{"a ping", ping, false},
		{"a reply, after which Kazoo does not ping", func() { c.resume(true, nowUs) }, true},
		{"another ping", ping, false},
		{"another request", func() { c.Bytes(requestFrame(3, messages.OpGetData), nowUs) }, true},
		{"a request from server/client", func() { c.reasons = true }, false},
		{"the last reply", func() { c.reasons = false; c.resume(true, nowUs); c.resume(true, nowUs) }, false},
	} {
		step.do()
		nowUs += 10e6
		if out := c.keepAlive(5000, nowUs); (len(out) == 1) != step.touches {
			t.Errorf("after %s, keepAlive sends %v", step.after, out)
		}
	}
}

func TestCloseBehindDelayedRequests(t *testing.T) {
	closeSession := requestFrame(9, messages.OpCloseSession)
	t.Run("it waits for a short queue", func(t *testing.T) {
		c := limitedConn(t, &fakeLimits{}, 1)
		c.Bytes(closeSession, 3000)
		c.keepAlive(0, 3000)
		c.resume(true, 3000)
		wantForwarded(t, c, 1, 9)
	})
	for name, end := range map[string]func(*Conn){
		"blocked":      func(c *Conn) { c.limits.(*fakeLimits).blocked = true; c.resume(false, 3000) },
		"disconnected": (*Conn).InputEnded,
		"too slow": func(c *Conn) {
			for range closeAfterKeepAlives {
				c.keepAlive(0, 3000)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			limits := &fakeLimits{tokens: 1}
			c := limitedConn(t, limits, 1, 2, 3)
			c.Bytes(closeSession, 3000)
			wantForwarded(t, c, 1)
			if end(c); !c.delays.abandoned {
				t.Fatal("the close still waits")
			}
			c.failAbandoned(3000) // too early: the first request has no reply yet
			c.Output(&messages.Output{Frames: errorFrame(1, messages.ErrOK), Replies: 1})
			c.failAbandoned(3000)
			wantForwarded(t, c, 9)
			want := slices.Concat(errorFrame(1, messages.ErrOK), errorFrame(2, errAbandoned), errorFrame(3, errAbandoned))
			if got := written(c); !bytes.Equal(got, want) || limits.canceled != 1 {
				t.Errorf("wrote %x, want %x; canceled %d waits", got, want, limits.canceled)
			}
		})
	}
}

func TestDelayedRequestsEndWithTheirConnection(t *testing.T) {
	c := limitedConn(t, &fakeLimits{blocked: true}, 1)
	c.InputEnded()
	c.resume(true, 3000)
	c.failAbandoned(3000)
	wantForwarded(t, c)
	wantClosed(t, c, "the client closed")
}

func TestOnlyNewSessionsWait(t *testing.T) {
	for session, waits := range map[messages.SessionID]bool{0: true, 9: false} {
		c := testConn(t)
		c.limits = &fakeLimits{}
		out := c.Bytes(connectFrame(0, 10000, session, false), 0)
		if waits != (len(out) == 0) || waits && len(c.resume(true, 5)) != 1 {
			t.Errorf("the handshake for session %v gave %v", session, out)
		}
	}
}

func TestWaitingHandshakeEndsWithItsConnection(t *testing.T) {
	c := testConn(t)
	c.limits = &fakeLimits{}
	if c.Bytes(connectFrame(0, 10000, 0, false), 0); c.Pause(0, 0) {
		t.Error("the connection cannot notice that its client has left")
	}
	if c.Bytes(requestFrame(1, messages.OpGetData), 0); !c.Pause(0, 0) {
		t.Error("the connection buffers input without a bound")
	}
	c.InputEnded()
	if out := c.resume(true, 5); out != nil {
		t.Errorf("a client that has left gets a session: %v", out)
	}
	wantClosed(t, c, "the client closed")
}

func TestCredentialsAreAnsweredAndCounted(t *testing.T) {
	limits := &fakeLimits{}
	c := limitedConn(t, limits)
	c.Bytes(slices.Concat(loginFrame(), loginFrame(), requestFrame(1, messages.OpGetData)), 3000)
	if got := written(c); !bytes.Equal(got, bytes.Repeat(errorFrame(messages.XidAuth, messages.ErrOK), 2)) || c.delays.queue.Len() != 3 {
		t.Errorf("wrote %x, and %d requests wait", got, c.delays.queue.Len())
	}
	limits.tokens = 3
	c.identitiesChanged(3000)
	wantForwarded(t, c, 1)
}

// watchedTransport records the calls of LimitUnacked.
type watchedTransport struct {
	engine.Transport
	limits []time.Duration
}

func (w *watchedTransport) LimitUnacked(limit time.Duration) { w.limits = append(w.limits, limit) }

func TestWaitingRequestsWatchThePeer(t *testing.T) {
	limits, transport := &fakeLimits{}, &watchedTransport{}
	a := &connActor{core: limitedConn(t, limits, 1), socket: socket{transport: transport}, budgets: &budgets{}}
	a.limits.timer = struct{ engine.Timer }{} // keepAlive is already scheduled
	if a.accountDelays() || len(transport.limits) != 1 {
		t.Fatalf("a short queue stops reading, or has set the limits %v", transport.limits)
	}
	a.core.Bytes(bytes.Repeat(requestFrame(2, messages.OpGetData), maxDelayed/delayedOverhead+1), 3000)
	a.accountDelays()
	a.accountDelays()
	limits.tokens = maxDelayed
	a.core.resume(true, 3000)
	a.accountDelays()
	if want := []time.Duration{time.Duration(a.core.timeout) * time.Millisecond, 0}; !slices.Equal(transport.limits, want) {
		t.Errorf("the limits were %v, want %v", transport.limits, want)
	}
}
