package dns

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

var errDown = errors.New("the name server is down")

// pass advances the clock of a synctest bubble.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// manual is a name service whose lookups finish when the test completes them.
type manual struct {
	*Cache
	lookups []func([]string, error)
}

func withManual(t *testing.T, test func(t *testing.T, m *manual)) {
	synctest.Test(t, func(t *testing.T) {
		m := &manual{}
		m.Cache = NewCache(Clock{}, func(_ string, done func([]string, error)) { m.lookups = append(m.lookups, done) })
		test(t, m)
	})
}

func (m *manual) get(limit time.Duration) chan Result {
	results := make(chan Result, 2)
	m.Get("zk", limit, func(r Result) { results <- r })
	return results
}

// complete starts a lookup after a pause, and finishes it.
func (m *manual) complete(values []string, err error) {
	pass(time.Second)
	m.Refresh("zk")
	m.lookups[len(m.lookups)-1](values, err)
}

func expect(t *testing.T, results chan Result, values ...string) Result {
	t.Helper()
	if len(results) != 1 {
		t.Fatalf("%d results, want one with %v", len(results), values)
	}
	r := <-results
	if !slices.Equal(r.Values, values) || len(values) == 0 && r.Err == nil {
		t.Fatalf("got %+v, want %v", r, values)
	}
	return r
}

func TestFirstLookupIsSharedAndOutlivesItsCallers(t *testing.T) {
	withManual(t, func(t *testing.T, m *manual) {
		limited, unlimited := m.get(500*time.Millisecond), m.get(0)
		pass(5 * time.Second)
		if r := expect(t, limited); !r.Pending || len(unlimited) > 0 || len(m.lookups) != 1 {
			t.Fatalf("got %+v, %d early results, %d lookups", r, len(unlimited), len(m.lookups))
		}
		m.lookups[0]([]string{"a"}, nil)
		expect(t, unlimited, "a")
		if len(limited) > 0 {
			t.Error("a caller received two results")
		}
	})
}

func TestPromptResultReplacesTheKnownOne(t *testing.T) {
	withManual(t, func(t *testing.T, m *manual) {
		m.complete([]string{"a"}, nil)
		expect(t, m.get(0), "a") // too soon for another lookup
		pass(reuseTime)
		results := m.get(0)
		m.lookups[1]([]string{"b"}, nil)
		expect(t, results, "b")
	})
}

func TestHangingLookupDelaysOnlyBriefly(t *testing.T) {
	withManual(t, func(t *testing.T, m *manual) {
		m.complete([]string{"a"}, nil)
		pass(time.Second)
		results := m.get(0)
		pass(gracePeriod)
		expect(t, results, "a")
		for range 600 {
			pass(100 * time.Millisecond)
			expect(t, m.get(0), "a")
		}
		if n := len(m.lookups); n < 4 || n > 15 {
			t.Fatalf("%d lookups in a minute", n)
		}
		m.lookups[3]([]string{"b"}, nil)
		m.lookups[2]([]string{"a"}, nil)
		m.lookups[1](nil, errDown)
		if r := expect(t, m.get(0), "b"); r.Err != nil {
			t.Errorf("an older failure counts: %v", r.Err)
		}
	})
}

func TestFailuresKeepTheKnownResult(t *testing.T) {
	withManual(t, func(t *testing.T, m *manual) {
		m.complete([]string{"a"}, nil)
		m.Discard("zk") // no effect while the name resolves
		for range 3 {
			m.complete(nil, errDown)
		}
		if r := expect(t, m.get(0), "a"); !errors.Is(r.Err, errDown) || r.Age != 2*time.Second {
			t.Fatalf("got %+v", r)
		}
		m.Discard("zk")
		expect(t, m.get(0))
		m.complete([]string{"b"}, nil)
		if r := expect(t, m.get(0), "b"); r.Err != nil || r.Age != 0 {
			t.Fatalf("got %+v", r)
		}
		m.complete([]string{}, errDown)
		expect(t, m.get(0))
	})
}

func TestLeastRecentlyUsedNameIsForgotten(t *testing.T) {
	c := NewCache(Clock{}, func(name string, done func([]string, error)) { done([]string{name}, nil) })
	for i := range maxEntries + 1 {
		c.Refresh("0")
		c.Refresh(strconv.Itoa(i))
	}
	if len(c.entries) != maxEntries || c.Peek("0").Values == nil || c.Peek("1").Values != nil {
		t.Errorf("%d entries; 0: %+v; 1: %+v", len(c.entries), c.Peek("0"), c.Peek("1"))
	}
}

func TestTimeoutExcludesLookups(t *testing.T) {
	for lookup, want := range map[time.Duration]time.Duration{0: time.Second, 5 * time.Second: 6 * time.Second, time.Hour: 13 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := NewCache(Clock{}, func(_ string, done func([]string, error)) { time.AfterFunc(lookup, func() { done(nil, errDown) }) })
			start := time.Now()
			outer, cancel := WithTimeout(t.Context(), time.Second)
			defer cancel()
			ctx, cancel := context.WithCancel(outer)
			defer cancel()
			pass(time.Second / 2)
			c.Wait(ctx, "zk")
			<-ctx.Done()
			if took := time.Since(start); took != want || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
				t.Errorf("with a lookup of %v, the context ended after %v with %v; want %v", lookup, took, ctx.Err(), want)
			}
		})
	}
}
