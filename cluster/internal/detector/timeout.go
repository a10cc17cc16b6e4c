package detector

// A false alarm that has affected a quorum doubles the timeout, up to syncLimit, so that an overloaded or distant ensemble settles. The
// timeout is halved again after a calm period, in which no silence has come close to the halved value. A false alarm soon after that shows
// that the period was too short.
const (
	minCalmMs  = 60_000
	maxCalmMs  = 3_600_000
	calmGrowth = 4
)

// timeout is the silence after which this server suspects a leader, and which it announces as the leader.
type timeout struct {
	ms           int64
	minMs, maxMs int64
	calmMs       int64 // the length of a calm period
	calmSince    int64
	shrunk       bool // the last change was a halving
	grownAt      int64
}

// grow records that a wait of the given length was too short.
func (t *timeout) grow(waitedMs, now int64) {
	if t.shrunk && now-t.grownAt < 2*maxCalmMs {
		t.calmMs = min(calmGrowth*t.calmMs, maxCalmMs)
	} else if t.shrunk {
		t.calmMs = minCalmMs
	}
	t.ms = max(t.ms, min(2*waitedMs, t.maxMs))
	t.calmSince, t.grownAt, t.shrunk = now, now, false
}

// observe records the length of the current silence, and halves the timeout at the end of a calm period.
func (t *timeout) observe(silenceMs, now int64) {
	switch {
	case t.ms == t.minMs:
	case silenceMs > t.ms/4:
		t.calmSince = now
	case now-t.calmSince >= t.calmMs:
		t.ms, t.calmSince, t.shrunk = max(t.ms/2, t.minMs), now, true
	}
}
