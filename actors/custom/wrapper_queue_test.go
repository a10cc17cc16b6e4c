package custom

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

const testLimit = 10_000_000

func pacedWrapper() *wrapper {
	w := upWrapper()
	w.limit, w.pace.on = testLimit, true
	return w
}

func TestAFunctionThatBlocksForEachItemSurvivesABurst(t *testing.T) {
	for _, perItem := range []int64{1, testLimit / 100, testLimit / 10} {
		w, now, calls := pacedWrapper(), int64(1), 0
		for range 600 {
			w.take(entry{item: Item{request: &messages.Request{}}, key: 1})
		}
		for batch := w.next(now); batch != nil; batch = w.next(now) {
			now, calls = now+perItem*int64(len(batch)), calls+1
			if result := w.expire(now, true); result.since != 0 {
				t.Fatalf("%d µs for each item: a call with %d items timed out", perItem, len(batch))
			}
			if err := w.handled(batch); err != nil {
				t.Fatal(err)
			}
		}
		if n := len(w.flush()); n != 600 || perItem == 1 && calls > 6 {
			t.Errorf("%d µs for each item: %d items passed in %d calls", perItem, n, calls)
		}
	}
}

func TestItemsWaitForAFunctionThatExceedsTheLimitOnce(t *testing.T) {
	w := pacedWrapper()
	feed(w, 1)
	feed(w, 2, 3)
	if result := w.expire(1+testLimit, true); !result.replace || passed(w) != "1!" || w.waiting() != 2 {
		t.Fatalf("%+v, %d items wait", result, w.waiting())
	}
	if result := w.expire(1+2*testLimit, true); !result.stuck {
		t.Errorf("the call has not returned after twice the limit: %+v", result)
	}
}

// Whatever mix of releases, timeouts, panics and cancellations occurs, each key's entries leave once and in order, and the counts
// return to zero.
func TestWrapperWithRandomFaults(t *testing.T) {
	large := make([]byte, shareBytes)
	for seed := range uint64(300) {
		r, w := rand.New(rand.NewPCG(seed, 1)), upWrapper()
		w.limit, w.concurrency, w.shared = 100, r.IntN(5), true
		var held []Item
		var given, left [4]int
		restart := func() { held = nil; w.start(0); w.started() }
		for now := int64(1); now < 400 || given != left || w.detached > 0; now += r.Int64N(8) {
			if now > 100_000 {
				t.Fatalf("seed %d: %v of %v entries have left", seed, left, given)
			}
			if key := r.IntN(len(given)); now < 400 {
				e := entry{item: Item{request: &messages.Request{}}, key: uint64(key), index: given[key]}
				e.item.request.Body = large[:3+r.IntN(2)*int(seed%3)*(len(large)/3)]
				if given[key]++; r.IntN(4) == 0 {
					e.msg = "message"
				}
				w.take(e)
			}
			for batch := w.next(now); batch != nil; batch = w.next(now) {
				if held = append(held, batch...); w.handled(nil) != nil || w.concurrency > 0 && len(held) > w.concurrency {
					t.Fatalf("seed %d: the stage has %d items", seed, len(held))
				}
			}
			if i := r.IntN(len(held) + 1); i < len(held) && r.Uint64N(20) > seed%20 {
				w.releaseAnyOrder(held[i : i+1])
				held = slices.Delete(held, i, i+1)
			}
			switch result := w.expire(now, true); {
			case result.stuck:
				w.fail(stateFailed)
				restart()
			case result.replace:
				restart()
			case w.held() > 0 && r.IntN(50) == 0:
				w.isolate(now, w.policy, false)
				restart()
			}
			for _, e := range w.flush() {
				if e.index != left[e.key] {
					t.Fatalf("seed %d: entry %d of key %d left, but %d is next", seed, e.index, e.key, left[e.key])
				}
				left[e.key]++
			}
			if key := r.Uint64N(200); key < uint64(len(left)) {
				left[key] += len(w.cancel(key))
			}
		}
		if w.open != 0 || w.keptBytes != 0 || w.waitingBytes != 0 || w.waiting() != 0 || w.held() != 0 {
			t.Fatalf("seed %d: the wrapper is not empty: %+v", seed, w)
		}
	}
}

func TestAGapWaitsForEarlierTransactions(t *testing.T) {
	p := &tapPlace{a: &wrapperActor{core: *upWrapper()}, shown: 5}
	p.a.core.take(entry{item: Item{txn: &messages.Proposal{}}})
	if p.history(nil, &tapHistory{err: errors.New("purged"), upTo: 9}); p.shown != 5 || !p.gapDue || p.asked {
		t.Errorf("the position is %v while a transaction waits for the stage", p.shown)
	}
}

// A burst may follow quick items, and its items may be too quick to make a single call slow.
func TestSessionsTakeTurnsInACodec(t *testing.T) {
	for _, perItem := range []int64{500, 20_000, 300_000} {
		w, now := pacedWrapper(), int64(1)
		w.pace.perItem = true
		add := func(n int, session messages.SessionID) {
			for range n {
				w.take(entry{item: Item{request: &messages.Request{Session: session}}, key: uint64(session)})
			}
		}
		call := func(perItem int64) []Item {
			batch := w.next(now)
			now += perItem * int64(len(batch))
			if err := w.handled(batch); err != nil {
				t.Fatal(err)
			}
			return batch
		}
		add(5000, 1)
		for calls := 0; w.waiting() > 0; calls++ {
			call(1)
			if calls > 200 {
				t.Fatal("quick items are not batched")
			}
		}
		add(600, 1)
		if n := len(call(perItem)); n > maxCodecBatch {
			t.Errorf("%d µs for each item: the first slow call had %d items", perItem, n)
		}
		add(1, 2)
		next := slices.Concat(call(perItem), call(perItem))
		at := slices.IndexFunc(next, func(i Item) bool { return i.Session() == 2 })
		if took := perItem * int64(len(next)); at < 0 || at > 1 || took > 2*max(slowCallUs, perItem) {
			t.Errorf("%d µs for each item: the other session's item was number %d, in two calls of %d µs", perItem, at, took)
		}
	}
}
