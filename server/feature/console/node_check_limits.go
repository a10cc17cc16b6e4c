package console

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/server/feature"
)

const (
	maxComparisons    = 2                // comparisons that run concurrently; the others wait
	comparisonTimeout = 20 * time.Second // limits both receiving a request and waiting for a slot
	maxPendingBytes   = 32 << 20         // total size of the request bodies in memory
	// freeBytes is the part of each body that is not counted, so that large requests cannot lock out the editing of ordinary values.
	freeBytes = 64 << 10
)

var errBusy = feature.Fail(http.StatusServiceUnavailable, errors.New("the server is busy comparing other values: try again in a moment"))

// comparisons limits the memory and CPU time of all comparisons together. A request takes a slot only after its body has arrived, and
// releases it before the response is sent, so a slow client never holds one.
type comparisons struct {
	slots   chan struct{}
	pending atomic.Int64 // counted bytes of all bodies
}

// run calls f when a slot is free.
func (c *comparisons) run(ctx context.Context, f func()) error {
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
		f()
		return nil
	case <-ctx.Done():
		return errBusy
	}
}

// countedBody counts a body's bytes as they arrive, and fails with errBusy if other requests have used up maxPendingBytes.
type countedBody struct {
	io.ReadCloser
	pending       *atomic.Int64
	size, counted int64
}

// Read implements io.Reader.
func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.size += int64(n)
	if more := b.size - freeBytes - b.counted; more > 0 {
		b.counted += more
		// A single request always passes, because jute.maxbuffer may allow values above the limit.
		if total := b.pending.Add(more); total > maxPendingBytes && total > b.counted {
			return 0, errBusy
		}
	}
	return n, err
}

func (b *countedBody) release() { b.pending.Add(-b.counted) }

// withBodyTimeout limits the time that a client may take to send its request body.
func withBodyTimeout(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(comparisonTimeout)) // fails only if deadlines are unsupported
		h(w, r)
	}
}
