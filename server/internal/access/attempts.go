package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"maps"
	"sync"
	"time"
)

// Failed logins are limited to a small burst, then one per interval. A thousand guesses take more than an hour and a half.
const (
	attemptsBurst    = 10
	attemptsInterval = 6 * time.Second
	maxTrackedUsers  = 4096 // maximum number of tracked address and user pairs
)

// attempts rate-limits failed logins per address and user, so that a script with an old password does not lock out other users at the
// same address.
type attempts struct {
	now func() int64 // monotonic time in µs

	mu     sync.Mutex
	expiry map[string]int64 // the time at which all of a user's failures have expired
}

// wait returns how long a user must wait before the next attempt, or 0 if the user may try now.
func (a *attempts) wait(user string) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	left := time.Duration(a.expiry[user]-a.now()) * time.Microsecond
	return max(left-(attemptsBurst-1)*attemptsInterval, 0)
}

// failed records a failed login. If too many users are tracked, it clears the whole table. An attacker can force that, but filling the
// table takes more requests than the extra guesses that it gains.
func (a *attempts) failed(user string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.now()
	if len(a.expiry) >= maxTrackedUsers {
		maps.DeleteFunc(a.expiry, func(_ string, expiry int64) bool { return expiry <= now })
		if len(a.expiry) >= maxTrackedUsers {
			clear(a.expiry)
		}
	}
	a.expiry[user] = max(a.expiry[user], now) + attemptsInterval.Microseconds()
}

// repeatPeriod is how often the same wrong credentials from a proxy count as a failed login.
const repeatPeriod = time.Minute

// repeats recognizes wrong credentials that have just been counted. A proxy with its own login sends them with every request of a page,
// and must not lock out the user of the same name. A repetition is no new guess, so it does not matter who really sent it.
type repeats struct {
	now func() int64 // monotonic time in µs
	key []byte

	mu     sync.Mutex
	expiry map[string]int64 // by hash
}

func (r *repeats) hash(text string) string {
	mac := hmac.New(sha256.New, r.key)
	mac.Write([]byte(text))
	return string(mac.Sum(nil))
}

// seen reports whether a hash was recorded within repeatPeriod, and records it otherwise. If too many are tracked, it clears the table.
func (r *repeats) seen(hash string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	if r.expiry[hash] > now {
		return true
	}
	if len(r.expiry) >= maxTrackedUsers {
		clear(r.expiry)
	}
	r.expiry[hash] = now + repeatPeriod.Microseconds()
	return false
}
