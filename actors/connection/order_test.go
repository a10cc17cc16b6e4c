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

// countedReads counts the attempts to read directly from the tree.
type countedReads struct {
	stage.Reads
	attempts int
}

func (r *countedReads) Answer([]messages.Request, func() bool) (int, messages.Output) {
	r.attempts++
	return 0, messages.Output{}
}

func TestDirectReadDoesNotOvertakeAWrite(t *testing.T) {
	c, reads := serving(t), &countedReads{}
	a := &connActor{core: c, links: stage.Links{Reads: reads}, upToDate: func() bool { return true }}
	c.Bytes(setData(1, 1), 3000)
	wantOps(t, c, "setData")
	c.Bytes(requestFrame(2, messages.OpGetData), 3000)
	a.answerReads(false)
	c.Output(&messages.Output{Replies: 1})
	a.socket.out.state = writeStuck
	a.answerReads(false)
	if reads.attempts != 0 {
		t.Fatal("the read is answered before the reply to the write has been sent")
	}
	a.socket.out.state = writeIdle
	a.answerReads(false)
	if reads.attempts != 1 {
		t.Error("the read is not answered directly afterward")
	}
}

func TestOrderedPingWaitsForAForwardedRequest(t *testing.T) {
	for _, test := range []struct {
		reasons, legacy bool
		want            string
	}{{want: "ping=0"}, {reasons: true, want: "ping"}, {legacy: true, want: "ping"}} {
		c := serving(t)
		c.reasons, c.legacy = test.reasons, test.legacy
		c.Bytes(requestFrame(1, messages.OpGetData), 6_600_000)
		wantOps(t, c, "getData")
		c.Bytes(requestFrame(messages.XidPing, messages.OpPing), 6_600_001)
		wantOps(t, c, test.want)
	}
}

func TestXidOfAProbeDoesNotLetOtherRequestsOvertake(t *testing.T) {
	for op, reasons := range map[messages.OpCode]bool{messages.OpSetData: true, messages.OpSync: false} {
		c := limitedConn(t, &fakeLimits{}, 1)
		c.reasons = reasons
		c.Bytes(requestFrame(lastProbeXid, op), 3000)
		wantOps(t, c)
	}
}

func TestCloseAndProbeNeedNoToken(t *testing.T) {
	c := limitedConn(t, &fakeLimits{})
	c.reasons = true
	c.Bytes(slices.Concat(requestFrame(lastProbeXid, messages.OpSync), requestFrame(1, messages.OpCloseSession)), 3000)
	wantForwarded(t, c, lastProbeXid, 1)
}

func TestAbandonedRequestDoesNotFailBeforeAQueuedOne(t *testing.T) {
	c := limitedConn(t, &fakeLimits{tokens: 1}, 1, 2)
	c.closeIfAnswered()
	if c.delays.abandoned {
		t.Fatal("the request of a connected client is abandoned")
	}
	c.InputEnded()
	c.failAbandoned(3000)
	if got := written(c); len(got) != 0 {
		t.Errorf("wrote %x before the first reply", got)
	}
}

func TestHalfClosedConnectionStaysOpenUntilItsLastReply(t *testing.T) {
	c := testConn(t)
	c.Bytes(slices.Concat(connectFrame(0, 10000, 0, false), setData(1, 1), setData(2, 1)), 0)
	c.InputEnded()
	c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000}, 0)
	wantForwarded(t, c, 1, 2)
	c.Output(&messages.Output{Replies: 1})
	if reason, _, closing := c.Closing(); closing {
		t.Fatalf("closed before the last reply: %s", reason)
	}
	c.Output(&messages.Output{Replies: 1})
	wantClosed(t, c, "the client closed")
}

// Other libraries would take the notice for the reply to their oldest request.
func TestRejectionNoticeIsSentOnlyOnRequest(t *testing.T) {
	for _, reasons := range []bool{false, true} {
		c := serving(t)
		c.reasons = reasons
		c.noticeRejection(messages.NewRejection("stage", "reason"))
		if got := written(c); (len(got) > 0) != reasons {
			t.Errorf("reasons %v: wrote %x", reasons, got)
		}
	}
}

func TestDirectReadsLeaveTheOtherRequestsInOrder(t *testing.T) {
	for n, want := range map[int][]int32{1: {2, 3}, 3: nil} {
		c := limitedConn(t, &fakeLimits{tokens: 3}, 1, 2, 3)
		c.takeDirect(n)
		if c.queued() != len(want) || (c.batch == nil) != (want == nil) {
			t.Errorf("after %d direct reads the queue is %+v", n, c.batch)
		}
		wantForwarded(t, c, want...)
	}
}
