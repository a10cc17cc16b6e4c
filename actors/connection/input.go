package connection

import "fmt"

// largeRequest is the size, in bytes, from which a request counts toward the budget for unanswered requests.
const largeRequest = 16 << 10

// `input` keeps track of a connection's unanswered large requests.
type input struct {
	received, answered int64 // total number of requests received and answered
	large              []pendingRequest
	bytes              int // total size of those entries of `large` that have at least largeRequest bytes
	limited            int // total size of the requests that exceed the configured large-request threshold
}

// pendingRequest is an unanswered large request, identified by its sequence number.
type pendingRequest struct {
	number  int64
	size    int
	limited bool
}

// `request` counts a received request. `limited` is true if the request exceeds the configured large-request threshold.
func (i *input) request(size int, limited bool) {
	i.received++
	if size >= largeRequest || limited {
		i.large = append(i.large, pendingRequest{i.received, size, limited})
		i.count(size, limited)
	}
}

// `replies` counts n replies. Replies are sent in request order. Pings are the exception, but that does not matter for this
// count.
func (i *input) replies(n int32) {
	i.answered += int64(n)
	for len(i.large) > 0 && i.large[0].number <= i.answered {
		i.count(-i.large[0].size, i.large[0].limited)
		i.large = i.large[1:]
	}
}

func (i *input) count(size int, limited bool) {
	if size >= largeRequest || size <= -largeRequest {
		i.bytes += size
	}
	if limited {
		i.limited += size
	}
}

// isLarge reports whether a request of this size exceeds the configured large-request threshold.
func (c *Conn) isLarge(size int) bool { return c.opts.LargeRequest > 0 && size > c.opts.LargeRequest }

func (c *Conn) closeLarge(size int) {
	c.closeForLimit(fmt.Sprintf("large request of %d bytes rejected: outstanding large requests are limited to %d bytes in total "+
		"(largeRequestMaxBytes)",
		size, c.opts.LargeRequests), false)
}
