package recipes

import (
	"context"
	"errors"
	"time"
)

type holdKey struct{}

// A holdContext ends with a hold or with the caller's context, and has the caller's deadline and values. Err and Done check both before
// they return, instead of relying on a timer or another goroutine.
type holdContext struct {
	context.Context // the hold's life, or a child of it

	cancel context.CancelCauseFunc
	hold   *Hold
	caller context.Context
}

// during returns a context that ends when the hold or ctx does. The caller must call stop.
func (h *Hold) during(ctx context.Context) (_ context.Context, stop func()) {
	inner, cancel := context.WithCancelCause(h.life)
	detach := context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })
	return &holdContext{Context: inner, cancel: cancel, hold: h, caller: ctx}, func() {
		detach()
		cancel(nil)
	}
}

func (c *holdContext) refresh() {
	c.hold.checkSession()
	if c.caller.Err() != nil {
		c.cancel(context.Cause(c.caller))
	}
}

// Deadline implements context.Context. It omits the hold's deadline, which moves.
func (c *holdContext) Deadline() (time.Time, bool) { return c.caller.Deadline() }

// Done implements context.Context.
func (c *holdContext) Done() <-chan struct{} {
	c.refresh()
	return c.Context.Done()
}

// Err implements context.Context.
func (c *holdContext) Err() error {
	c.refresh()
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.Cause(c.caller)) {
		return c.caller.Err() // may be context.DeadlineExceeded
	}
	return err
}

// Value implements context.Context.
func (c *holdContext) Value(key any) any {
	if key == (holdKey{}) {
		return c.hold
	}
	if v := c.Context.Value(key); v != nil { // package context finds the cause in this way
		return v
	}
	return c.caller.Value(key)
}
