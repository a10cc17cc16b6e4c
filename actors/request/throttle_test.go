package request

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// window is a throttle with sessions 1 to 3. Each is on the connection with the same number and has a 4 s timeout.
type window struct {
	*throttle
	t   *testing.T
	now int64
}

func newWindow(t *testing.T, o stage.ThrottleOptions) *window {
	p := newProcessor(1, 2, 3)
	for id := range 3 {
		p.takeUp(messages.ConnID(id+1), messages.SessionID(id+1))
	}
	p.Flush()
	w := &window{newThrottle(p, o, &engine.Metrics{}), t, 1}
	w.Delivered(3, w.now) // the answers to the handshakes
	w.timeout, w.log = func(messages.ConnID) int32 { return 4000 }, func(*messages.Request, error) {}
	return w
}

// ask submits requests on a connection, with consecutive xids starting at first.
func (w *window) ask(conn messages.ConnID, first int32, ops ...messages.OpCode) {
	items := make([]messages.Request, len(ops))
	for i, op := range ops {
		items[i] = messages.Request{Conn: conn, Session: messages.SessionID(conn), Xid: first + int32(i), Op: op, Received: w.now}
	}
	w.Requests(items, w.now)
}

// `passed` checks which requests were sent to the commit processor. Each is written as "connection.xid", followed by ! if it
// was rejected.
func (w *window) passed(want ...string) {
	w.t.Helper()
	var got []string
	for _, batch := range actortest.Sent[*messages.Requests](w.p.Flush(), messages.SlotCommit) {
		for _, r := range batch.Items {
			text := fmt.Sprintf("%d.%d", r.Conn, r.Xid)
			if r.Op == messages.OpRejected {
				if code, _ := stage.RejectedAs(&r); code == messages.ErrThrottledOp {
					text += "!"
				}
			}
			got = append(got, text)
		}
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("%v went on, want %v", got, want)
	}
}

const (
	get = messages.OpGetData
	set = messages.OpSetData
)

func TestRequestsWaitForRoomInThePipeline(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 3})
	w.ask(1, 1, set, get)
	w.ask(2, 1, set, get, messages.OpPing, get)
	w.passed("1.1", "1.2", "2.1", "2.3") // a ping never waits
	w.ask(1, 3, get)
	w.ask(3, 1, messages.OpPing)
	w.passed("3.1")
	w.Delivered(2, w.now) // the pings
	w.passed()
	w.Delivered(2, w.now)
	w.passed("2.2", "2.4")
	w.Delivered(3, w.now)
	w.passed("1.3")
	if len(w.byConn) > 0 || w.waiting.Len() > 0 || w.metrics.RequestStalls.Load() != 2 {
		t.Errorf("%d connections wait, %d batches had to", len(w.byConn), w.metrics.RequestStalls.Load())
	}
}

func TestStaleRequestsAreDropped(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 1, DropStale: true, StaleConnection: true})
	w.ask(1, 1, set)
	w.ask(2, 1, set, messages.OpCloseSession)
	w.ask(3, 1, set)
	w.passed("1.1")
	w.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 2}, w.now)
	w.passed("2.2") // closeSession is never dropped
	w.Delivered(2, w.now)
	w.passed("3.1")
	if n := w.metrics.StaleDropped.Load(); n != 1 || len(w.byConn) > 0 {
		t.Errorf("%d requests dropped", n)
	}
}

func TestRequestsOfClosedConnectionsGoOn(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 1, StaleConnection: true})
	w.ask(1, 1, set)
	w.ask(2, 1, set, get)
	w.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 2}, w.now)
	w.passed("1.1")
	w.Delivered(1, w.now)
	w.Delivered(1, w.now)
	w.passed("2.1", "2.2")
	w.Delivered(1, w.now)
	if _, bound := w.p.bound[2]; bound || w.metrics.StaleRequests.Load() != 2 || w.waiting.Len() > 0 {
		t.Errorf("bound: %v, %d stale requests", bound, w.metrics.StaleRequests.Load())
	}
}

func TestLateRequestsEndTheirConnection(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 1, DropStale: true, StaleLatency: true})
	w.ask(1, 1, set)
	w.ask(2, 1, set)
	w.passed("1.1")
	w.now += 4_000_001
	w.ask(3, 1, get)
	w.release(w.now) // as checkStale does
	if got := actortest.Sent[*messages.CloseConn](w.p.Flush(), messages.SlotConn); len(got) != 1 || got[0].Conn != 2 {
		t.Fatalf("closed: %v", got)
	}
	w.ask(2, 2, set) // already in flight
	w.Delivered(1, w.now)
	w.passed("3.1")
	w.Delivered(1, w.now)
	w.passed()
}

func TestRequestsThatWaitedTooLongAreRejectedInTheirPlace(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 2, OpWait: time.Second})
	w.ask(1, 1, set, set, set, get, messages.OpCloseSession)
	w.passed("1.1", "1.2")
	w.now += 1_000_000
	w.Delivered(1, w.now)
	w.passed("1.3")
	w.now++
	w.Delivered(2, w.now)
	w.passed("1.4!", "1.5")
	if n := w.metrics.ThrottledOps.Load(); n != 1 {
		t.Errorf("%d requests rejected", n)
	}
}

func TestAnswersToAnEarlierPipelineMakeNoRoom(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 1})
	w.Delivered(3, w.now)
	w.ask(1, 1, get, get)
	w.passed("1.1")
}
