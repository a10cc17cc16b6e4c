package custom

import (
	"context"
	"time"
)

// TimeLeft returns the time until an item's deadline on the server's clock, or 0 if the deadline has passed.
//
// If the stage declares its Concurrency, the deadline is the stage's limit after it received the item. Otherwise the item may first wait
// in a queue of the stage, which does not count, so TimeLeft always returns the limit: call it when the work on the item starts.
func (e *Env) TimeLeft(item Item) time.Duration {
	if item.deadline == 0 {
		return e.Settings.Duration(limitKey.Name)
	}
	return time.Duration(max(item.deadline-e.Clock.MonoUs(), 0)) * time.Microsecond
}

// Context returns a context for the work on an item, such as an HTTP request. It ends after TimeLeft, or when this instance of the stage
// stops. Call cancel when the work is done.
//
// If the context ends, the stage should still release the item, and reject it unless it may continue unchecked.
func (e *Env) Context(item Item) (ctx context.Context, cancel context.CancelFunc) {
	inner, end := context.WithCancelCause(e.runner.context())
	timer := e.Clock.After(e.TimeLeft(item), func() { end(context.DeadlineExceeded) })
	return itemContext{inner}, func() { timer.Stop(); end(nil) }
}

// itemContext expires by the server's clock. It reports no Deadline, because callers would compare that with the real clock.
type itemContext struct{ context.Context }

// Err implements context.Context.
func (c itemContext) Err() error {
	if c.Context.Err() == nil {
		return nil
	}
	return context.Cause(c.Context)
}

// context returns a context that ends with the instance.
func (r *runner) context() context.Context {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx == nil {
		if r.ctx, r.cancel = context.WithCancel(context.Background()); r.ended {
			r.cancel()
		}
	}
	return r.ctx
}
