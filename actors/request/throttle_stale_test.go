package request

import (
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// fullWindow returns a throttle whose only slot is taken, and the reasons that it logs.
func fullWindow(t *testing.T, o stage.ThrottleOptions) (*window, *[]error) {
	o.MaxRequests = 1
	w, logged := newWindow(t, o), &[]error{}
	w.log = func(_ *messages.Request, err error) { *logged = append(*logged, err) }
	w.now = 5_000_000
	w.ask(1, 1, set)
	w.passed("1.1")
	return w, logged
}

func TestRequestIsStaleAfterItsSessionTimeout(t *testing.T) {
	dropping := stage.ThrottleOptions{DropStale: true, StaleLatency: true}
	for name, c := range map[string]struct {
		options   stage.ThrottleOptions
		op        messages.OpCode
		timeoutMs int32
		waitUs    int64
		stale     int64
		logged    []error
	}{
		"exactly the timeout":   {dropping, set, 4000, 4_000_000, 0, nil},
		"longer":                {dropping, set, 4000, 4_000_001, 0, []error{errStale}},
		"closeSession":          {dropping, messages.OpCloseSession, 4000, 4_000_001, 0, nil},
		"no session":            {dropping, set, 0, 4_000_001, 0, nil},
		"only counted":          {stage.ThrottleOptions{StaleLatency: true}, set, 4000, 4_000_001, 1, nil},
		"no check of the delay": {stage.ThrottleOptions{DropStale: true}, set, 4000, 4_000_001, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w, logged := fullWindow(t, c.options)
			w.timeout = func(messages.ConnID) int32 { return c.timeoutMs }
			w.ask(2, 1, c.op)
			w.Delivered(1, w.now+c.waitUs)
			if stale := w.metrics.StaleRequests.Load(); stale != c.stale || !slices.Equal(*logged, c.logged) {
				t.Errorf("%d stale requests passed, logged %v", stale, *logged)
			}
			if c.logged != nil {
				wantSent(t, w.p, "conn: close 2")
				return
			}
			w.passed("2.1")
			if got := w.metrics.ThrottleQueue.Since(metric.Mark{}); got.Count != 2 || got.Sum != c.waitUs {
				t.Errorf("%d requests waited %d µs in total", got.Count, got.Sum)
			}
		})
	}
}

func TestLateRequestsDoNotDetachTheSessionFromANewerConnection(t *testing.T) {
	w, _ := fullWindow(t, stage.ThrottleOptions{DropStale: true, StaleLatency: true})
	w.ask(2, 1, set)
	w.p.takeUp(9, 2)
	w.passed("9.0")
	w.Delivered(1, w.now) // the answer to the handshake
	w.ask(3, 1, messages.OpCloseSession)
	w.Delivered(1, w.now+4_000_001)
	w.passed("3.1")
	if conn := w.p.bound[2]; conn != 9 {
		t.Errorf("the session is attached to connection %d, want 9", conn)
	}
}

func TestWaitingRequestsOfAClosedConnection(t *testing.T) {
	for name, c := range map[string]struct {
		options stage.ThrottleOptions
		passed  []string
		stale   int64
	}{
		"dropped":                    {stage.ThrottleOptions{DropStale: true, StaleConnection: true}, nil, 0},
		"counted":                    {stage.ThrottleOptions{StaleConnection: true}, []string{"2.1", "2.2", "2.3"}, 2},
		"no check of the connection": {stage.ThrottleOptions{DropStale: true}, []string{"2.1", "2.2", "2.3"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := fullWindow(t, c.options)
			w.ask(2, 1, set)
			w.ask(2, 2, set)
			w.ask(2, 3, set)
			w.Delivered(1, w.now) // the first request passes while the connection is open
			if c.passed == nil {
				w.passed("2.1")
			}
			w.ConnClosed(&messages.ConnClosed{Conn: 2, Session: 2}, w.now)
			w.ask(3, 1, set)
			for range 3 {
				w.Delivered(1, w.now)
			}
			w.passed(append(c.passed, "3.1")...)
			if _, bound := w.p.bound[2]; bound || w.metrics.StaleRequests.Load() != c.stale {
				t.Errorf("still attached: %v, %d stale requests", bound, w.metrics.StaleRequests.Load())
			}
		})
	}
}

func TestNoticeOfAClosedConnectionDoesNotDelayOtherRequests(t *testing.T) {
	w := newWindow(t, stage.ThrottleOptions{MaxRequests: 2})
	w.ask(1, 1, set, set, set)
	w.ConnClosed(&messages.ConnClosed{Conn: 1, Session: 1}, w.now)
	w.ask(2, 1, set)
	w.Delivered(2, w.now)
	w.passed("1.1", "1.2", "1.3", "2.1")
}

func TestClosedConnectionWithoutWaitingRequestsIsDetachedImmediately(t *testing.T) {
	w, _ := fullWindow(t, stage.ThrottleOptions{})
	w.ask(2, 1, set)
	w.ConnClosed(&messages.ConnClosed{Conn: 3, Session: 3}, w.now)
	if _, bound := w.p.bound[3]; bound {
		t.Error("the session is still attached")
	}
}

// A check outside a multi and an unknown operation end the connection, so they must reach the final stage unchanged.
func TestOnlyValidRequestsAreRejectedForWaitingTooLong(t *testing.T) {
	w, logged := fullWindow(t, stage.ThrottleOptions{OpWait: time.Second})
	w.ask(2, 1, messages.OpCheck, messages.OpTryRemove, get)
	for range 3 {
		w.Delivered(1, w.now+1_000_001)
	}
	w.passed("2.1", "2.2", "2.3!")
	if want := []error{errWaitedTooLong}; !slices.Equal(*logged, want) {
		t.Errorf("logged %v, want %v", *logged, want)
	}
}
