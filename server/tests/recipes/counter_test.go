//go:build full

package recipes_test

import (
	"context"
	"math"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

func (f *fixture) wantCount(c *recipes.Counter, want int64) {
	f.Helper()
	if got, err := c.Get(f.ctx); got != want || err != nil {
		f.Fatalf("the counter is %d (%v), want %d", got, err, want)
	}
}

func TestCounterLosesNoConcurrentAddition(t *testing.T) {
	f := newFixture(t)
	var results []<-chan error
	var counter *recipes.Counter
	for range 4 {
		c := recipes.NewCounter(f.dial().Conn, "/app/count")
		counter = c
		results = append(results, f.start(func(ctx context.Context) (err error) {
			for i := 0; i < 25 && err == nil; i++ {
				_, err = c.Add(ctx, 1)
			}
			return err
		}))
	}
	for _, result := range results {
		f.ok(<-result)
	}
	f.wantCount(counter, 100)
	if swapped, err := counter.CompareAndSwap(f.ctx, 99, 7); swapped || err != nil {
		t.Fatalf("swapped a higher value: %v, %v", swapped, err)
	}
	for _, want := range []bool{true, false} {
		if swapped, err := counter.CompareAndSwap(f.ctx, 100, 7); swapped != want || err != nil {
			t.Fatalf("got %v, %v, want %v", swapped, err, want)
		}
	}
	f.wantCount(counter, 7)
}

func TestCounterReportsALostReplyAndNeverAddsTwice(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	counter := recipes.NewCounter(c.Conn, "/count")
	c.DropNextReply(messages.OpCreate)
	_, err := counter.Add(f.ctx, 1)
	f.ok(err)
	c.DropNextReply(messages.OpSetData)
	_, err = counter.Add(f.ctx, 10)
	f.fails(err, recipes.ErrUnknownOutcome)
	if outcome := client.OutcomeOf(err); outcome != client.OutcomeUnknown {
		t.Fatalf("the outcome is %v", outcome)
	}
	f.wantCount(counter, 11)
}

func TestCounterFormats(t *testing.T) {
	f := newFixture(t)
	conn := f.dial().Conn
	for path, c := range map[string]struct {
		opts []recipes.Option
		data string
		min  int64
	}{
		"/long":   {nil, "\xff\xff\xff\xff\xff\xff\xff\xfe", math.MinInt64},
		"/shared": {[]recipes.Option{recipes.WithSharedCount()}, "\xff\xff\xff\xfe", math.MinInt32},
		"/both":   {[]recipes.Option{recipes.WithSharedCount(), recipes.WithKazooLayout()}, "\xff\xff\xff\xfe", math.MinInt32},
		"/kazoo":  {[]recipes.Option{recipes.WithKazooLayout()}, "-2", math.MinInt64},
	} {
		counter := recipes.NewCounter(conn, path, c.opts...)
		f.wantCount(counter, 0)
		f.create(path, "", client.Persistent)
		_, err := counter.Add(f.ctx, -2)
		f.ok(err)
		if _, err := counter.Add(f.ctx, c.min); err == nil || !strings.Contains(err.Error(), "overflows") {
			t.Errorf("%s: got %v, want an overflow", path, err)
		}
		f.wantData(path, c.data)
		f.wantCount(counter, -2)
		f.set(path, "other")
		if _, err := counter.Add(f.ctx, 1); err == nil {
			t.Errorf("%s: data of another format was accepted", path)
		}
		f.wantData(path, "other")
	}
}
