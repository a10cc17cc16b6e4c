package servertest

import (
	"context"
	"errors"
	"fmt"
	"sync"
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

// ErrTooSlow makes RetrySlower try again. Wrap it only with evidence that the machine was too slow, such as a measured duration or a
// StallMeter, because a retry would hide a wrong result that occurs only sometimes.
var ErrTooSlow = errors.New("too slow")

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
// first, and doubles the duration after each error that wraps ErrTooSlow. It fails the test after any other error, and if the duration
// exceeds Timeout. Each retry logs one line, which CI counts.
func RetrySlower(t testing.TB, first time.Duration, try func(d time.Duration) error) {
	t.Helper()
	for d := first; ; d *= 2 {
		err := try(d)
		if err == nil {
			return
		}
		if !errors.Is(err, ErrTooSlow) || 2*d > Timeout {
			t.Fatalf("with a duration of %v: %v", d, err)
		}
		t.Logf(`retrying after "too slow" with a duration of %v: %q`, d, err)
	}
}

// StallMeter provides the evidence for ErrTooSlow where a stall and a bug have the same symptom. It measures how late a goroutine of the
// test's process wakes up, so it does not detect a slow disk.
type StallMeter struct {
	limit, interval time.Duration

	mu    sync.Mutex
	woken time.Time
	// lag grows while the process is stalled and shrinks while it runs, so that short stalls add up only if they are close together.
	lag, maxLag time.Duration
}

// NewStallMeter measures until the test ends. The limit is the shortest stall that can change the test's result.
func NewStallMeter(t testing.TB, limit time.Duration) *StallMeter {
	m := &StallMeter{limit: limit, interval: min(limit/4, maxPollInterval), woken: time.Now()}
	ctx := t.Context()
	go func() {
		for ctx.Err() == nil {
			<-time.After(m.interval)
			m.measure(time.Now)
		}
	}()
	return m
}

// measure records that the process is running, and returns the longest stall so far.
func (m *StallMeter) measure(clock func() time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := clock()
	late := now.Sub(m.woken) - m.interval
	m.lag = max(0, m.lag+late-m.interval)
	m.woken, m.maxLag = now, max(m.maxLag, m.lag)
	return m.maxLag
}

// Excuse wraps err and ErrTooSlow if a stall has reached the limit. Otherwise it only adds the measurement to err. It returns nil for nil.
func (m *StallMeter) Excuse(err error) error {
	if err == nil {
		return nil
	}
	stall := m.measure(time.Now) // the caller may wake up from a stall before the meter does
	if stall < m.limit {
		return fmt.Errorf("%w (the longest stall of the process was only %v)", err, stall)
	}
	return fmt.Errorf("%w: the process stalled for %v: %w", ErrTooSlow, stall, err)
}
