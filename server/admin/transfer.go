package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
)

// An expensive request holds a slot, and often a snapshot or a tree, until its transfer ends. The work itself has no time limit, but
// the client must keep up: it may fall behind minTransferRate by at most maxTransferLag.
const (
	minTransferRate = 64 << 10 // bytes per second
	maxTransferLag  = time.Minute
	// maxHistoryLag applies to history and to lists of all watches. It is below slotTimeout, so that a stalled reader cannot cause the next
	// request to be refused.
	maxHistoryLag = 20 * time.Second
	// maxBodyLag applies to the bodies of requests, except for a restore that is receiving its backup. It is below slotTimeout too.
	maxBodyLag    = 20 * time.Second
	transferChunk = 64 << 10 // bytes written under one deadline
	// slotTimeout is how long a request waits for a slot before it is refused.
	slotTimeout = 30 * time.Second
)

// slots limits the number of concurrent requests of one kind.
type slots struct {
	what    string // the kind of request, as a plural noun
	taken   chan struct{}
	timeout time.Duration
}

func newSlots(what string, n int) slots { return slots{what, make(chan struct{}, n), slotTimeout} }

// expensiveSlots holds the slots for each kind of expensive request.
type expensiveSlots struct{ history, putBacks, backups, bundles, storedACL, watchLists slots }

func newExpensiveSlots() expensiveSlots {
	return expensiveSlots{
		history: newSlots("history reads", 2), backups: newSlots("backup downloads", 4),
		bundles: newSlots("support bundles", 1), storedACL: newSlots("reads of the stored data", 1),
		watchLists: newSlots("lists of all watches", 1), putBacks: newSlots("undeletes and subtree restores", 2),
	}
}

// acquire waits for a free slot. Unless it returns an error, the caller must call release.
func (s slots) acquire(ctx context.Context) error {
	select {
	case s.taken <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(s.timeout):
		return fmt.Errorf("this server is busy with other %s (limit %d); try again later, or use another member", s.what, cap(s.taken))
	}
}

func (s slots) release() { <-s.taken }

// lag is how far a client has fallen behind minTransferRate. Only the time spent waiting for the client counts.
type lag time.Duration

// deadline returns the time by which the next read or write must finish.
func (l lag) deadline(now time.Time) time.Time { return now.Add(maxTransferLag - time.Duration(l)) }

// after returns the lag after a transfer of n bytes. A fast start earns no credit for later.
func (l lag) after(n int, took time.Duration) lag {
	return max(l+lag(took-time.Duration(n)*time.Second/minTransferRate), 0)
}

// pacedWriter is a response without an overall time limit, whose writes fail if the client reads too slowly.
type pacedWriter struct {
	http.ResponseWriter
	control *http.ResponseController
	lag     lag
	minLag  lag // the part of maxTransferLag that this client may not use
}

// pacedResponse wraps w in a pacedWriter. The handler must call finish before it returns.
func pacedResponse(w http.ResponseWriter) (paced http.ResponseWriter, finish func()) {
	return pacedResponseWithin(w, maxTransferLag)
}

// pacedResponseWithin is like pacedResponse, for a client that may fall behind by at most maxLag.
func pacedResponseWithin(w http.ResponseWriter, maxLag time.Duration) (paced http.ResponseWriter, finish func()) {
	unusable := lag(maxTransferLag - maxLag)
	p := &pacedWriter{ResponseWriter: w, control: http.NewResponseController(w), lag: unusable, minLag: unusable}
	p.setDeadline(time.Time{})
	return p, func() { p.setDeadline(p.lag.deadline(time.Now())) } // net/http still has to send its buffer
}

// setDeadline ignores errors, which mean that the connection is closed or has no deadlines.
func (p *pacedWriter) setDeadline(t time.Time) { _ = p.control.SetWriteDeadline(t) }

// timed runs one write under a deadline.
func (p *pacedWriter) timed(write func() (int, error)) (int, error) {
	start := time.Now()
	p.setDeadline(p.lag.deadline(start))
	n, err := write()
	if p.lag = max(p.lag.after(n, time.Since(start)), p.minLag); err == nil {
		p.setDeadline(time.Time{})
	}
	return n, err
}

// Write implements io.Writer.
func (p *pacedWriter) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		var n int
		n, err = p.timed(func() (int, error) { return p.ResponseWriter.Write(b[written:min(len(b), written+transferChunk)]) })
		written += n
	}
	return written, err
}

// FlushError is called by http.ResponseController.Flush.
func (p *pacedWriter) FlushError() error {
	_, err := p.timed(func() (int, error) { return 0, p.control.Flush() })
	return err
}

// Unwrap gives http.ResponseController access to the connection.
func (p *pacedWriter) Unwrap() http.ResponseWriter { return p.ResponseWriter }

// limitBodyTime ends a request whose body stalls or falls behind minTransferRate by maxLag. Otherwise a body that never arrives would hold
// the connection forever, because net/http waits for it even after a rejection. The deadline ends with the body, so it does not limit the
// handler. The server must set DisableGeneralOptionsHandler, because net/http's own handler for "OPTIONS *" has no such limit.
func limitBodyTime(maxLag time.Duration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			body := newPacedBody(w, r, maxLag)
			_ = body.control.SetReadDeadline(body.lag.deadline(time.Now())) // fails only if the connection is closed
			r = r.WithContext(r.Context())                                  // a copy, because net/http inspects the original body
			r.Body = body
		}
		if r.Method != http.MethodOptions || r.RequestURI != "*" { // the reply to that is an empty 200
			next.ServeHTTP(w, r)
		}
	})
}

// pacedBody is a request body without an overall time limit, whose reads fail if the client sends too slowly.
type pacedBody struct {
	io.ReadCloser
	control *http.ResponseController
	mu      sync.Mutex // after a failed restore, the handler drains the body while the call to the leader may still be reading it
	lag     lag
	minLag  lag // the part of maxTransferLag that this client may not use
}

func newPacedBody(w http.ResponseWriter, r *http.Request, maxLag time.Duration) *pacedBody {
	unusable := lag(maxTransferLag - maxLag)
	return &pacedBody{ReadCloser: r.Body, control: http.NewResponseController(w), lag: unusable, minLag: unusable}
}

// pacedUpload returns the body of a request that uploads a backup. Unless the request holds a putBacks slot, a client that has sent data
// may later fall behind by maxTransferLag.
func pacedUpload(w http.ResponseWriter, r *http.Request) *pacedBody {
	b, ok := r.Body.(*pacedBody)
	if !ok {
		b = newPacedBody(w, r, maxBodyLag)
	}
	if response, ok := w.(*pacedWriter); !ok || response.minLag == 0 {
		b.minLag = 0
	}
	return b
}

// Read implements io.Reader.
func (b *pacedBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	start := time.Now()
	_ = b.control.SetReadDeadline(b.lag.deadline(start)) // if the connection is closed, the read fails too
	n, err := b.ReadCloser.Read(p)
	b.lag = max(b.lag.after(n, time.Since(start)), b.minLag)
	switch {
	case errors.Is(err, io.EOF): // an expired deadline would cancel the request
		_ = b.control.SetReadDeadline(time.Time{})
	case errors.Is(err, os.ErrDeadlineExceeded), err != nil && time.Duration(b.lag) >= maxTransferLag:
		err = fmt.Errorf("the upload stalled or was slower than %s per second; send it from a machine closer to the server: %w",
			text.FormatSize(minTransferRate), err)
	}
	return n, err
}
