package feature

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func TestLagEndsSlowTransfersOnly(t *testing.T) {
	for rate, wantEnded := range map[int]bool{0: true, 1: true, minTransferRate / 2: true, minTransferRate: false} {
		l, now := lag(0).after(1<<30, time.Second), time.Now() // a fast start must not help
		for range 200 {
			l = l.after(rate, time.Second)
		}
		if ended := !l.deadline(now).After(now); ended != wantEnded {
			t.Errorf("%d bytes per second: ended is %v", rate, ended)
		}
	}
}

func TestStalledClientIsDisconnected(t *testing.T) {
	const almost = lag(MaxTransferLag - time.Millisecond)
	for name, transfer := range map[string]func(http.ResponseWriter, *http.Request) error{
		"upload": func(w http.ResponseWriter, r *http.Request) error {
			body := new(Env).NewCall(w, r).Upload().(*pacedBody)
			body.lag = almost
			_, err := io.Copy(io.Discard, body)
			return err
		},
		"download": func(w http.ResponseWriter, _ *http.Request) (err error) {
			w.Header().Set("Connection", "close") // otherwise net/http waits for the request body
			for p := (&pacedWriter{ResponseWriter: w, control: http.NewResponseController(w)}); err == nil; {
				p.lag = almost
				_, err = p.Write(make([]byte, transferChunk))
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			result := make(chan error, 1)
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { result <- transfer(w, r) }))
			defer s.Close()
			conn, err := net.Dial("tcp", s.Listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := io.WriteString(conn, "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n"); err != nil {
				t.Fatal(err)
			}
			if err := <-result; !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the transfer ended with %v", err)
			}
		})
	}
}

func TestUploadThatTimesOutIsExplained(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", iotest.ErrReader(os.ErrDeadlineExceeded))
	_, err := io.ReadAll(new(Env).NewCall(httptest.NewRecorder(), r).Upload())
	if err == nil || !strings.Contains(err.Error(), "the upload stalled") {
		t.Errorf("got %v", err)
	}
}

func TestBodyOfOptionsForTheServerIsLimited(t *testing.T) {
	w := &readDeadlineRecorder{ResponseWriter: httptest.NewRecorder()}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodOptions, "*", strings.NewReader("body"))
	LimitBodyTime(MaxBodyLag, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it reached the routes") })).ServeHTTP(w, r)
	if w.wait == 0 {
		t.Error("the body has no deadline")
	}
}

// deadlineRecorder is a response that remembers its latest write deadline.
type deadlineRecorder struct {
	http.ResponseWriter
	latest time.Time
}

func (d *deadlineRecorder) SetWriteDeadline(at time.Time) error {
	if at.After(d.latest) {
		d.latest = at
	}
	return nil
}

func TestStalledHistoryReaderLosesItsSlotBeforeOthersAreRefused(t *testing.T) {
	w := &deadlineRecorder{ResponseWriter: httptest.NewRecorder()}
	c := new(Env).NewCall(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/history", nil))
	if err := c.Acquire(NewSlots("history reads", 1), MaxQueryLag); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Writer.Write(make([]byte, 4*transferChunk)); err != nil {
		t.Fatal(err)
	}
	c.Finish()
	if w.latest.IsZero() || time.Until(w.latest) >= slotTimeout {
		t.Errorf("a write may block until %v, but a request waits only %v for a slot", w.latest, slotTimeout)
	}
}

func TestStalledBodyLosesItsSlotBeforeOthersAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		read     func(http.ResponseWriter, *http.Request) io.Reader
		mayPause bool // after it has sent data
	}{
		"any route": {read: func(_ http.ResponseWriter, r *http.Request) io.Reader { return r.Body }},
		"subtree restore": {read: func(w http.ResponseWriter, r *http.Request) io.Reader {
			c := new(Env).NewCall(w, r)
			c.Pace(MaxQueryLag)
			return c.Upload()
		}},
		"restore": {mayPause: true, read: func(w http.ResponseWriter, r *http.Request) io.Reader {
			c := new(Env).NewCall(w, r)
			c.Pace(MaxTransferLag)
			return c.Upload()
		}},
	} {
		w, data := &readDeadlineRecorder{ResponseWriter: httptest.NewRecorder()}, make([]byte, 8<<20)
		LimitBodyTime(MaxBodyLag, http.HandlerFunc(func(paced http.ResponseWriter, r *http.Request) {
			body := c.read(paced, r)
			for _, wantLong := range []bool{false, c.mayPause} {
				_, err := io.ReadFull(body, data[:len(data)/2])
				if err != nil || w.wait == 0 || (w.wait > MaxBodyLag) != wantLong {
					t.Errorf("%s: a read may block for %v: %v", name, w.wait, err)
				}
			}
		})).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", bytes.NewReader(data)))
	}
}

// readDeadlineRecorder is a response that remembers how long the last read of the request was allowed to take.
type readDeadlineRecorder struct {
	http.ResponseWriter
	wait time.Duration
}

func (d *readDeadlineRecorder) SetReadDeadline(at time.Time) error {
	d.wait = time.Until(at)
	return nil
}
