package servertest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// Timeout limits every wait. It only ends a test that hangs, and is long because it must not expire on a loaded machine.
const Timeout = time.Minute

// The polling interval doubles between these bounds, so that short waits end early and long ones use little CPU.
const (
	minPollInterval = time.Millisecond
	maxPollInterval = 20 * time.Millisecond
)

// ErrPermanent makes Poll and Await stop immediately if a check returns an error that wraps it.
var ErrPermanent = errors.New("waiting cannot help")

// Context returns a context that ends with the test or after Timeout.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	t.Cleanup(cancel)
	return ctx
}

// Poll calls check until it returns nil. When ctx ends or Timeout has passed, Poll returns an error with the event and the last result.
// Unlike the other waits, it may be called on any goroutine.
func Poll(ctx context.Context, event string, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	for interval := minPollInterval; ; interval = min(2*interval, maxPollInterval) {
		err := check()
		if err == nil {
			return nil
		}
		if errors.Is(err, ErrPermanent) {
			return fmt.Errorf("wait until %s: %w", event, err)
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return fmt.Errorf("wait until %s: %w: %w", event, ctx.Err(), err)
		}
	}
}

// Await calls check until it returns nil, and fails the test with the last error after Timeout.
func Await(t testing.TB, event string, check func() error) {
	t.Helper()
	if err := Poll(context.Background(), event, check); err != nil { // the test's context has already ended in a cleanup function
		t.Fatal(err)
	}
}

// Eventually calls holds until it returns true, and fails the test after Timeout.
func Eventually(t testing.TB, event string, holds func() bool) {
	t.Helper()
	Await(t, event, func() error {
		if !holds() {
			return errors.New("the condition is false")
		}
		return nil
	})
}

// Receive returns the next value from c, and fails the test after Timeout.
func Receive[T any](t testing.TB, event string, c <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-c:
	case <-time.After(Timeout):
		t.Fatalf("wait until %s: timed out after %v", event, Timeout)
	}
	return value
}

// RetrySlower is for tests that need a short real duration, such as a timeout that must expire while others must not. It calls try with
// first, and doubles the duration after each error, which a stall may have caused. It fails the test if the duration exceeds Timeout.
func RetrySlower(t testing.TB, first time.Duration, try func(d time.Duration) error) {
	t.Helper()
	for d := first; ; d *= 2 {
		err := try(d)
		if err == nil {
			return
		}
		if 2*d > Timeout {
			t.Fatalf("with a duration of %v: %v", d, err)
		}
		t.Logf("retrying, because a duration of %v may be too short: %v", d, err)
	}
}
