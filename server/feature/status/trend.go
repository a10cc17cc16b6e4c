package status

// trend tracks how fast the free space of a disk shrinks. Log files are preallocated and deleted after snapshots, so free space
// fluctuates constantly. Disk usage therefore counts as growing only when the free space drops below all earlier values.
type trend struct {
	started int64 // minute of the first sample
	minute  []lowest
}

// lowest is the minimum free space within one minute.
type lowest struct{ minute, free int64 }

const (
	trendKept       = 24 * 60 // minutes
	minTrendHistory = 10      // minutes of history needed for an estimate
	// trendNoise is the number of bytes that log preallocation may take at any time. A smaller loss of free space does not count as
	// growth.
	trendNoise = 128 << 20
)

// trendSpans are the lengths of two recent time windows, in minutes. The minimum free space within each window is compared with the
// minimum before it. The short window detects sudden growth, and the long window detects slow growth.
var trendSpans = [...]int64{60, trendKept / 2}

// sample records the free space at the given minute. The minute must not decrease from one call to the next.
func (t *trend) sample(minute, free int64) {
	n := len(t.minute)
	switch {
	case n == 0:
		t.started = minute
	case t.minute[n-1].minute == minute:
		t.minute[n-1].free = min(t.minute[n-1].free, free)
		return
	case n == 2*trendKept:
		t.minute = t.minute[:copy(t.minute, t.minute[trendKept:])]
	}
	t.minute = append(t.minute, lowest{minute, free})
}

// growth returns the loss of free space in bytes per hour, or false if the history is too short.
func (t *trend) growth() (perHour int64, known bool) {
	if len(t.minute) == 0 {
		return 0, false
	}
	now := t.minute[len(t.minute)-1].minute
	history := min(now-t.started, trendKept)
	if history < minTrendHistory {
		return 0, false
	}
	for _, span := range trendSpans {
		span = min(span, history/2)
		before, within := int64(-1), int64(-1)
		for _, l := range t.minute {
			low := &before
			switch {
			case l.minute > now-span:
				low = &within
			case l.minute < now-trendKept:
				continue
			}
			if *low < 0 || l.free < *low {
				*low = l.free
			}
		}
		if lost := before - within; before >= 0 && lost > trendNoise {
			perHour = max(perHour, lost*60/span)
		}
	}
	return perHour, true
}

// history returns the number of minutes monitored.
func (t *trend) history() int64 {
	if len(t.minute) == 0 {
		return 0
	}
	return t.minute[len(t.minute)-1].minute - t.started
}
