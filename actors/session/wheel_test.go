package session

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

func TestWheelDeadlineIsTheNextTickAfterTheTimeout(t *testing.T) {
	w := NewWheel(2000, 0)
	for _, c := range []struct {
		now     int64
		timeout int32
		bucket  int64
	}{{0, 4000, 3}, {1, 4000, 3}, {1999, 4000, 3}, {2000, 4000, 4}, {0, 3999, 2}} {
		if got := w.bucketFor(c.now, c.timeout); got != c.bucket {
			t.Errorf("a session of %d ms seen at %d: bucket %d, want %d", c.timeout, c.now, got, c.bucket)
		}
	}
}

func TestWheelLateTouchDoesNotRevive(t *testing.T) {
	w := NewWheel(1000, 0)
	w.Open(1, 2000, 0)
	w.Tick(1000)
	w.Tick(2000)
	if due := w.Tick(3000); len(due) != 1 {
		t.Fatalf("at its deadline the bucket was not called: %v", due)
	}
	if _, first := w.Touch(1, 3001); first || w.Alive(1) {
		t.Error("a touch after the deadline has revived the session")
	}
}

func TestWheelGivesTimeAfterAPause(t *testing.T) {
	w := NewWheel(1000, 0)
	w.Open(1, 2000, 0)
	w.Tick(1000)
	if due := w.Tick(60_000); due != nil {
		t.Fatal("sessions expired although the process itself was held up and couldn't hear them")
	}
	if _, first := w.Touch(1, 60_001); !first || !w.Alive(1) {
		t.Error("a session that was touched after the pause was not kept")
	}
}

// A session ends no sooner than its timeout after the last touch, and no later than a tick after
func TestWheelProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const tick = 100
		w := NewWheel(tick, 0)
		type life struct{ timeout, last int64 }
		live := map[messages.SessionID]*life{}
		now := int64(0)
		nextTick := int64(tick)
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			id := messages.SessionID(rapid.IntRange(1, 8).Draw(t, "session"))
			switch rapid.IntRange(0, 3).Draw(t, "action") {
			case 0:
				timeout := int32(rapid.IntRange(50, 1000).Draw(t, "timeout"))
				if live[id] == nil && !w.Alive(id) {
					w.Close(id)
					w.Open(id, timeout, now)
					live[id] = &life{int64(timeout), now}
				}
			case 1:
				if l := live[id]; l != nil {
					w.Touch(id, now)
					l.last = now
				}
			default:
				now += int64(rapid.IntRange(0, 150).Draw(t, "ms"))
				for ; nextTick <= now; nextTick += tick {
					for _, bucket := range w.Tick(nextTick) {
						for _, id := range w.Members(bucket) {
							l := live[id]
							if l == nil {
								t.Fatalf("session %d expired twice", id)
							}
							if idle := nextTick - l.last; idle <= l.timeout || idle > l.timeout+tick {
								t.Fatalf("session %d of %d ms expired after %d ms", id, l.timeout, idle)
							}
							delete(live, id)
							w.Close(id)
						}
					}
				}
			}
		}
		if w.Len() != len(live) {
			t.Fatalf("the wheel knows %d sessions, %d are alive", w.Len(), len(live))
		}
	})
}

func TestWheelExpiresEachBucketOnceAndInOrder(t *testing.T) {
	w := NewWheel(1000, 0)
	w.Open(1, 2000, 0)
	w.Open(2, 1000, 0)
	if b := w.Report().Buckets; len(b) != 2 || b[0].Deadline != 2000 || !slices.Equal(b[0].Sessions, []messages.SessionID{2}) {
		t.Errorf("the report lists %+v", b)
	}
	if due := w.Tick(3000); !slices.Equal(due, []int64{2, 3}) {
		t.Errorf("a tick that is two ticks late expires the buckets %v", due)
	}
	if due := w.Tick(4000); due != nil {
		t.Errorf("the buckets %v expire again", due)
	}
	if wait := w.NextTick(4300); wait != 700 {
		t.Errorf("the next tick is in %d ms", wait)
	}
}

func TestWheelPostponesUpToTheLimit(t *testing.T) {
	w := NewWheel(1000, 0)
	w.Open(1, 1000, 0)
	for i, want := range []bool{false, true, true, true, false} {
		now := int64(i+1) * 1000
		_, moved := w.postpone(now)
		w.Tick(now)
		if moved != want || w.Alive(1) != (now < 5000) {
			t.Errorf("at %d ms: postponed %v, alive %v", now, moved, w.Alive(1))
		}
	}
}

// Postponements for an operator and for outages share one limit (L9).
func TestPostponeKeepsTheBound(t *testing.T) {
	const tick = 1000
	for timeout, limit := range map[int32]int64{6000: 18_000, 20_000: 30_000, 60_000: 30_000} {
		for _, outage := range []bool{false, true} {
			w := NewWheel(tick, 0)
			w.Open(1, timeout, 0)
			var now int64
			for w.Alive(1) && now < 200_000 {
				now += tick
				w.postponeOne(1, now)
				if outage {
					w.postpone(now)
				}
				w.Tick(now)
			}
			w.postponeOne(1, now)
			w.postponeOne(2, now)
			if want := int64(timeout) + tick + limit; now != want || w.Alive(1) {
				t.Errorf("timeout %d, outage %v: expired at %d, want %d", timeout, outage, now, want)
			}
		}
	}
}
