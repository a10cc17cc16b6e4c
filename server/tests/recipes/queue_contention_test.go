//go:build full

package recipes_test

import (
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// numbered returns the items from first to last.
func numbered(first, last int) (items []string) {
	for i := first; i <= last; i++ {
		items = append(items, strconv.Itoa(i))
	}
	return items
}

func TestConsumerFailsOnceForAllItemsThatOthersHaveTaken(t *testing.T) {
	inBothLayouts(t, func(f *fixture, opts ...recipes.Option) {
		var attempts atomic.Int64
		count := func(op messages.OpCode) error {
			if op == messages.OpMulti {
				attempts.Add(1)
			}
			return nil
		}
		q := recipes.NewQueue(f.ensemble.Dial(f.T, client.Options{Timeout: time.Minute, BeforeWrite: count}).Conn, "/q", opts...)
		rival := recipes.NewQueue(f.dial().Conn, "/q", opts...)
		f.put(rival, numbered(0, 24)...)
		f.consume(q, "0")
		f.consume(rival, numbered(1, 18)...)
		f.take(rival, "19")
		f.take(rival, "20")
		attempts.Store(0)
		f.take(q, "21")
		if n := attempts.Load(); n < 1 || n > 2 { // no attempt fails if the listing has expired
			f.Fatalf("the item took %d attempts, want 1 or 2", n)
		}
		f.consume(q, numbered(22, 24)...)
	})
}

// The rival takes each item just before the consumer does, so the consumer also backs off.
func TestConsumerThatLosesRepeatedlyTakesTheOldestItem(t *testing.T) {
	f := newFixture(t)
	const losses = 4
	rival := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(rival, numbered(0, 9)...)
	c, arm := f.dialIntercepted()
	q := recipes.NewQueue(c.Conn, "/q")
	f.consume(q, "0")
	var lose func()
	lost := 0
	lose = func() {
		if _, err := rival.Take(f.ctx); err != nil {
			t.Error(err)
		}
		lost++
		if lost < losses {
			arm(1, lose)
		}
	}
	arm(1, lose)
	f.consume(q, numbered(losses+1, 9)...)
}

func TestReleasedItemKeepsItsPlaceBehindAnAvailableOne(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	rival := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, numbered(0, 4)...)
	f.consume(q, "0")
	f.take(rival, "1")
	second := f.take(rival, "2")
	third := f.take(rival, "3")
	f.ok(second.Release(f.ctx))
	f.consume(q, "2")
	f.ok(third.Release(f.ctx))
	f.consume(q, "3", "4")
}

func TestOrderSurvivesALostReplyAboutTakenItems(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	q := recipes.NewQueue(c.Conn, "/q")
	rival := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, numbered(0, 6)...)
	f.consume(q, "0")
	f.consume(rival, "1", "2", "3")
	c.DropNextReply(messages.OpMultiRead)
	f.consume(q, "4", "5", "6")
	f.wantLen(q, 0)
}

func TestOrderSurvivesAPurgeBeforeAFailedAttempt(t *testing.T) {
	f := newFixture(t)
	q := recipes.NewQueue(f.dial().Conn, "/q")
	rival := recipes.NewQueue(f.dial().Conn, "/q")
	f.put(q, "old", "old", "old", "old")
	f.consume(q, "old")
	f.purge("/q")
	f.put(q, "a", "b", "c", "d")
	released := f.take(rival, "a")
	f.take(rival, "b") // it has the name that q tries next
	f.ok(released.Release(f.ctx))
	f.consume(q, "a", "c", "d")
}
