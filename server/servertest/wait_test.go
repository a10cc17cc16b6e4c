//go:build full

package servertest

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// recordedTest records the log and the failure of a test.
type recordedTest struct {
	testing.TB
	log    []string
	failed bool
}

func (r *recordedTest) Logf(format string, args ...any) {
	r.log = append(r.log, fmt.Sprintf(format, args...))
}

func (r *recordedTest) Fatalf(string, ...any) {
	r.failed = true
	runtime.Goexit()
}

func TestRetrySlowerRetriesOnlyTooSlow(t *testing.T) {
	slow, wrong := fmt.Errorf("%w: two\nlines", ErrTooSlow), errors.New("wrong")
	for name, c := range map[string]struct {
		results []error
		fails   bool
	}{
		"success":         {[]error{nil}, false},
		"wrong":           {[]error{wrong}, true},
		"slow twice":      {[]error{slow, slow, nil}, false},
		"slow then wrong": {[]error{slow, wrong}, true},
		"always slow":     {[]error{slow, slow, slow}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := &recordedTest{TB: t}
			var durations []time.Duration
			var done sync.WaitGroup
			done.Go(func() {
				RetrySlower(r, Timeout/4, func(d time.Duration) error {
					durations = append(durations, d)
					return c.results[min(len(durations), len(c.results))-1]
				})
			})
			done.Wait()
			want := []time.Duration{Timeout / 4, Timeout / 2, Timeout}[:len(c.results)]
			if r.failed != c.fails || !slices.Equal(durations, want) || len(r.log) != len(want)-1 {
				t.Errorf("failed: %v, durations: %v, log: %q", r.failed, durations, r.log)
			}
			for _, line := range r.log {
				if !strings.Contains(line, `retrying after "too slow"`) || strings.Contains(line, "\n") {
					t.Errorf("a retry logged %q", line)
				}
			}
		})
	}
}

func TestStallMeterExcusesOnlyStalls(t *testing.T) {
	const interval = time.Hour // the real time that the test takes is negligible
	wrong := errors.New("wrong")
	for name, c := range map[string]struct {
		gaps    []time.Duration // between wake-ups, in intervals
		excused bool
	}{
		"no stall":              {[]time.Duration{1, 1, 1}, false},
		"always slightly late":  {[]time.Duration{2, 2, 2, 2, 2, 2}, false},
		"earlier long stall":    {[]time.Duration{6, 1, 1, 1, 1, 1}, true},
		"adjacent short stalls": {[]time.Duration{4, 4}, true},
		"separate short stalls": {[]time.Duration{4, 1, 1, 4}, false},
	} {
		now := time.Now()
		m := &StallMeter{limit: 4 * interval, interval: interval, woken: now}
		for _, gap := range c.gaps {
			now = now.Add(gap * interval)
			m.measure(func() time.Time { return now })
		}
		if err := m.Excuse(wrong); errors.Is(err, ErrTooSlow) != c.excused || !errors.Is(err, wrong) || m.Excuse(nil) != nil {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
