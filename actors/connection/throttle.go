package connection

import "github.com/troupekeeper/troupe/actors/stage"

// throttle limits the rate at which sessions are opened and reattached. Like ZooKeeper's BlueThrottle, it first drops some clients at
// random and then applies a token bucket. Without the random drops, clients that always arrive after the bucket has been emptied would
// never get a token. The drop probability adapts to the load as in Feng, Kandlur, Saha and Shin, "BLUE: A New Class of Active Queue
// Management Algorithms" (1999). An empty bucket here corresponds to a full queue in that paper.
type throttle struct {
	o       stage.ConnThrottle
	tokens  float64
	filled  int64   // time of the last refill, in milliseconds
	drop    float64 // drop probability
	changed int64   // time when the drop probability was last adjusted, in milliseconds
}

// newThrottle returns a throttle with a full bucket.
func newThrottle(o stage.ConnThrottle, nowMs int64) *throttle {
	return &throttle{o: o, tokens: float64(o.Tokens), filled: nowMs, changed: nowMs}
}

// admit reports whether a session may be opened and, if so, takes its tokens. random is a number in [0, 1).
func (t *throttle) admit(need int, nowMs int64, random float64) bool {
	capacity := float64(t.o.Tokens)
	if past := nowMs - t.filled; past > t.o.FillTime.Milliseconds() {
		t.tokens = min(capacity, t.tokens+float64(past)*float64(t.o.FillCount)/float64(max(t.o.FillTime.Milliseconds(), 1)))
		t.filled = nowMs
	}
	if t.o.FreezeTime >= 0 {
		t.adapt(nowMs)
		if random < t.drop {
			return false
		}
	}
	if t.tokens < float64(need) {
		return false
	}
	t.tokens -= float64(need)
	return true
}

func (t *throttle) adapt(nowMs int64) {
	if nowMs-t.changed <= t.o.FreezeTime.Milliseconds() {
		return
	}
	t.changed = nowMs
	switch {
	case t.tokens < 1:
		t.drop = min(1, t.drop+t.o.DropIncrease)
	case t.deficit() <= int(float64(t.o.Tokens)*t.o.DecreaseRatio+0.5):
		t.drop = max(0, t.drop-t.o.DropDecrease)
	}
}

// deficit returns the number of tokens missing from the bucket.
func (t *throttle) deficit() int { return t.o.Tokens - int(t.tokens) }
