package engine

import (
	"sync"
	"time"
)

// fsyncExpiry is how long the duration of an fsync counts as evidence of the disk's speed.
const fsyncExpiry = 3 * time.Minute

// LastFsync holds the durations of the log's most recent fsync and of the probe of an idle log. A probe does not replace the former,
// because the fsync of a file without changes may return at once on a slow disk. All values are in microseconds, and times are monotonic.
// It is safe for concurrent use.
type LastFsync struct {
	mu           sync.Mutex
	write, probe timedFsync
}

type timedFsync struct{ took, expires int64 }

func (f timedFsync) at(now int64) int64 {
	if now >= f.expires {
		return 0
	}
	return f.took
}

// Wrote records an fsync of new transactions. It also replaces the probe, which does not run again while the log is busy.
func (l *LastFsync) Wrote(took, now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.write, l.probe = timedFsync{took, now + fsyncExpiry.Microseconds()}, timedFsync{}
}

// Probed records an fsync of an idle log.
func (l *LastFsync) Probed(took, now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.probe = timedFsync{took, now + fsyncExpiry.Microseconds()}
}

// Longest returns the longer of the durations that have not expired, or 0.
func (l *LastFsync) Longest(now int64) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.write.at(now), l.probe.at(now))
}
