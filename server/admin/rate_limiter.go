package admin

import (
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/config"
)

// rateLimiter allows one event per interval.
type rateLimiter struct {
	interval time.Duration
	now      func() int64 // monotonic microseconds
	mu       sync.Mutex
	used     bool
	last     int64
}

// newRateLimit creates the rate limiter for ZooKeeper's snapshot or restore command.
func newRateLimit(env *words.Environment, c config.Admin) *rateLimiter {
	return &rateLimiter{interval: c.RateInterval, now: env.Runtime.Clock.MonoUs}
}

// take returns how long the caller must wait. If it returns 0, the event is allowed and has been counted.
func (o *rateLimiter) take() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.now()
	if left := o.interval - time.Duration(now-o.last)*time.Microsecond; o.used && left > 0 {
		return left
	}
	o.used, o.last = true, now
	return 0
}
