package dns

import (
	"context"
	"errors"
	"net/http/httptrace"
	"sync"
	"time"
)

// maxExtension is the most time that lookups can add to a timeout. It covers a resolver that waits 5 s for each of two dead name servers.
const maxExtension = 12 * time.Second

// WithTimeout is like context.WithTimeout, but the timeout is suspended while a net.Dialer or Cache.Wait waits for a lookup on behalf
// of the context. It is meant for short timeouts that detect an unresponsive server, which a slow name service must not trigger.
func WithTimeout(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	inner, cancel := context.WithCancelCause(parent)
	expire := func() { cancel(context.DeadlineExceeded) }
	c := &timeoutContext{inner: inner, left: timeout, since: time.Now(), timer: time.AfterFunc(timeout, expire)}
	c.Context = httptrace.WithClientTrace(parent, &httptrace.ClientTrace{
		DNSStart: func(httptrace.DNSStartInfo) { c.count(1) },
		DNSDone:  func(httptrace.DNSDoneInfo) { c.count(-1) },
	})
	limit := time.AfterFunc(timeout+maxExtension, expire)
	return c, func() {
		c.timer.Stop()
		limit.Stop()
		cancel(nil)
	}
}

// suspend stops the timeouts of WithTimeout in ctx until resume is called.
func suspend(ctx context.Context) (resume func()) {
	trace := httptrace.ContextClientTrace(ctx)
	if trace == nil || trace.DNSStart == nil || trace.DNSDone == nil {
		return func() {}
	}
	trace.DNSStart(httptrace.DNSStartInfo{})
	return func() { trace.DNSDone(httptrace.DNSDoneInfo{}) }
}

// timeoutContext does not take its values from inner. Derived contexts would otherwise attach to inner, and report context.Canceled.
type timeoutContext struct {
	context.Context
	inner context.Context
	timer *time.Timer

	mu      sync.Mutex
	lookups int
	left    time.Duration // of the timeout, at the time since
	since   time.Time
}

// Done implements context.Context.
func (c *timeoutContext) Done() <-chan struct{} { return c.inner.Done() }

// Err implements context.Context.
func (c *timeoutContext) Err() error {
	err := c.inner.Err()
	if err != nil && errors.Is(context.Cause(c.inner), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}

// count changes the number of running lookups. The timer runs only while there are none.
func (c *timeoutContext) count(change int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lookups == 0 {
		c.timer.Stop()
		c.left -= time.Since(c.since)
	}
	if c.lookups += change; c.lookups == 0 {
		c.since = time.Now()
		c.timer.Reset(c.left)
	}
}
