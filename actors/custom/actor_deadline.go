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
	left := e.TimeLeft(item)
	ctx, cancel = context.WithTimeout(e.runner.context(), left)
	if e.runner.loop != nil {
		return ctx, cancel
	}
	// A test controls the clock.
	ctx, expire := context.WithCancelCause(ctx)
	timer, stop := e.Clock.After(left, func() { expire(context.DeadlineExceeded) }), cancel
	return ctx, func() { timer.Stop(); stop() }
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
