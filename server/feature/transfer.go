package feature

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
// the client must keep up: it may fall behind minTransferRate by at most MaxTransferLag.
const (
	minTransferRate = 64 << 10 // bytes per second
	MaxTransferLag  = time.Minute
	// MaxQueryLag applies to history and to lists of all watches. It is below slotTimeout, so that a stalled reader cannot cause the next
	// request to be refused.
	MaxQueryLag = 20 * time.Second
	// MaxBodyLag applies to the bodies of requests, except for a restore that is receiving its backup. It is below slotTimeout too.
	MaxBodyLag    = 20 * time.Second
	transferChunk = 64 << 10 // bytes written under one deadline
	// slotTimeout is how long a request waits for a slot before it is refused.
	slotTimeout = 30 * time.Second
)

// Slots limits the number of concurrent requests of one kind.
type Slots struct {
	what  string
	taken chan struct{}
}

// NewSlots returns n slots for a kind of request, which is given as a plural noun.
func NewSlots(what string, n int) Slots { return Slots{what, make(chan struct{}, n)} }

// Acquire waits for a free slot. Unless it returns an error, the caller must call Release.
func (s Slots) Acquire(ctx context.Context) error {
	select {
	case s.taken <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(slotTimeout):
		return fmt.Errorf("this server is busy with other %s (limit %d); try again later, or use another member", s.what, cap(s.taken))
	}
}

// Release frees a slot.
func (s Slots) Release() { <-s.taken }

// Acquire holds a slot until the call has finished, and paces the response. Its error has the status 503.
func (c *Call) Acquire(s Slots, maxLag time.Duration) error {
	if err := s.Acquire(c.Context()); err != nil {
		return Fail(http.StatusServiceUnavailable, err)
	}
	c.cleanups = append(c.cleanups, s.Release)
	c.Pace(maxLag)
	return nil
}

// Pace removes the time limit of the response. Instead, its writes fail if the client falls behind by maxLag.
func (c *Call) Pace(maxLag time.Duration) {
	unusable := lag(MaxTransferLag - maxLag)
	p := &pacedWriter{ResponseWriter: c.Writer, control: http.NewResponseController(c.Writer), lag: unusable, minLag: unusable}
	p.setDeadline(time.Time{})
	c.Writer = p
	c.cleanups = append(c.cleanups, func() { p.setDeadline(p.lag.deadline(time.Now())) }) // net/http still has to send its buffer
}

// lag is how far a client has fallen behind minTransferRate. Only the time spent waiting for the client counts.
type lag time.Duration

// deadline returns the time by which the next read or write must finish.
func (l lag) deadline(now time.Time) time.Time { return now.Add(MaxTransferLag - time.Duration(l)) }

// after returns the lag after a transfer of n bytes. A fast start earns no credit for later.
func (l lag) after(n int, took time.Duration) lag {
	return max(l+lag(took-time.Duration(n)*time.Second/minTransferRate), 0)
}

// pacedWriter is a response without an overall time limit, whose writes fail if the client reads too slowly.
type pacedWriter struct {
	http.ResponseWriter
	control *http.ResponseController
	lag     lag
	minLag  lag // the part of MaxTransferLag that this client may not use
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

// LimitBodyTime ends a request whose body stalls or falls behind minTransferRate by maxLag. Otherwise a body that never arrives would hold
// the connection forever, because net/http waits for it even after a rejection. The deadline ends with the body, so it does not limit the
// handler. The server must set DisableGeneralOptionsHandler, because net/http's own handler for "OPTIONS *" has no such limit.
func LimitBodyTime(maxLag time.Duration, next http.Handler) http.Handler {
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
	minLag  lag // the part of MaxTransferLag that this client may not use
}

func newPacedBody(w http.ResponseWriter, r *http.Request, maxLag time.Duration) *pacedBody {
	unusable := lag(MaxTransferLag - maxLag)
	return &pacedBody{ReadCloser: r.Body, control: http.NewResponseController(w), lag: unusable, minLag: unusable}
}

// Upload returns the body of a request that uploads a backup. Unless the response is paced with a shorter lag, a client that has sent data
// may later fall behind by MaxTransferLag.
func (c *Call) Upload() io.Reader {
	b, ok := c.Body.(*pacedBody)
	if !ok {
		b = newPacedBody(c.Writer, c.Request, MaxBodyLag)
	}
	if response, ok := c.Writer.(*pacedWriter); !ok || response.minLag == 0 {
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
	case errors.Is(err, os.ErrDeadlineExceeded), err != nil && time.Duration(b.lag) >= MaxTransferLag:
		err = fmt.Errorf("the upload stalled or was slower than %s per second; send it from a machine closer to the server: %w",
			text.FormatSize(minTransferRate), err)
	}
	return n, err
}
