package connection

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func loginFrame() []byte {
	packet := jute.AppendString(jute.AppendString(jute.AppendInt(nil, 0), "digest"), "ann:secret")
	return requestFrame(messages.XidAuth, messages.OpAuth, packet...)
}

// wantOps checks the operations that the connection forwards. A placeholder is written as the operation and the code of its reply.
func wantOps(t *testing.T, c *Conn, want ...string) {
	t.Helper()
	var got []string
	for _, r := range taken(c) {
		name := r.Op.String()
		if r.Op == messages.OpRejected {
			code, was := stage.RejectedAs(&r)
			name = fmt.Sprintf("%v=%d", was.Op, code)
		}
		got = append(got, name)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("forwarded %q, want %q", got, want)
	}
}

func TestFirstPingAfterAnIdlePeriodKeepsItsPlace(t *testing.T) {
	get, ping := requestFrame(1, messages.OpGetData), requestFrame(messages.XidPing, messages.OpPing)
	const third, twoThirds = 3_400_000, 6_600_000 // of the timeout, in microseconds

	c := serving(t)
	c.Bytes(get, twoThirds)
	c.Bytes(slices.Concat(ping, get, ping), twoThirds+1)
	wantOps(t, c, "getData", "ping=0", "getData", "ping")
	c.Bytes(ping, 2*twoThirds+1) // a client that waits for a reply is not idle
	wantOps(t, c, "ping")

	c = serving(t)
	c.Bytes(get, twoThirds)
	c.Bytes(ping, twoThirds+third) // the idle period ended long ago
	wantOps(t, c, "getData", "ping")

	c = serving(t)
	c.Bytes(slices.Concat(get, ping), third)
	wantOps(t, c, "getData", "ping")

	c = serving(t)
	c.Bytes(slices.Concat(ping, get, ping), twoThirds)
	wantOps(t, c, "ping", "getData", "ping")

	c = limitedConn(t, &fakeLimits{blocked: true})
	c.Bytes(slices.Concat(get, ping, get), twoThirds)
	wantOps(t, c)
	if out := c.keepAlive(0, 2*twoThirds); len(out) != 1 {
		t.Errorf("a ping that waits is taken as proof that the client keeps its session alive: %v", out)
	}
	c.resume(true, 2*twoThirds)
	wantOps(t, c, "getData", "ping=0")
}

func TestConnectionThatNeitherReadsNorWritesIsClosed(t *testing.T) {
	c := limitedConn(t, &fakeLimits{}, 1)
	for _, silentMs := range []int64{int64(c.timeout) - 1, int64(c.timeout)} {
		c.delays.stalled = true
		touches := len(c.keepAlive(silentMs, silentMs*1000))
		if closed := c.cause.reason != ""; closed != (silentMs == int64(c.timeout)) || (closed && touches > 0) {
			t.Errorf("after %d ms the connection is closed: %v, with %d touches", silentMs, closed, touches)
		}
	}
}

func TestAuthReplyDoesNotOvertakeDelayedRequests(t *testing.T) {
	limits := &fakeLimits{}
	c := limitedConn(t, limits, 1)
	c.Bytes(loginFrame(), 3000)
	if got := written(c); len(got) != 0 || len(c.identities) != 2 {
		t.Errorf("wrote %x, and the identities are %v", got, c.identities)
	}
	c.resume(true, 3000)
	wantOps(t, c, "getData", "auth=0")
	c.resume(true, 3000)
	if d := &c.delays; d.queue.Len() != 0 || d.logins != 0 {
		t.Errorf("%d entries and %d logins still wait", d.queue.Len(), d.logins)
	}
}
