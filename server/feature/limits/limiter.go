package limits

import (
	"container/list"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/tokenbucket"
)

const (
	// minPause is the shortest time between two turns of a lane. At high rates, a turn admits several requests.
	minPause = 2 * time.Millisecond
	// minSessionRate is the lowest rate of new sessions from an address, even a blocked one, because an admin needs a session to log in.
	minSessionRate = 5
)

// rule is a limit with its state on this member. Only the fields that limiter.mu guards ever change.
type rule struct {
	limit
	block netip.Prefix
	// New sessions have a lane of their own, so that an admin's session does not wait behind the requests of a flood.
	requests, sessions lane
	delayed            int64 // guarded by limiter.mu
}

// lane is a token bucket and the requests that wait for it, in the order of their arrival. It is guarded by limiter.mu.
type lane struct {
	rule    *rule
	rate    tokenbucket.Limit // zero admits nothing
	bucket  tokenbucket.Bucket
	waiting list.List    // of *waiter
	timer   engine.Timer // starts the next turn; nil if it is not set
}

// need is the cost of a request in one lane.
type need struct {
	lane *lane
	cost float64
}

// waiter is a request that waits in the lane of its first need, and then passes through the lanes of the others.
type waiter struct {
	needs   []need
	element *list.Element // nil unless the request is waiting
	wake    func(granted bool)
}

// limiter enforces the limits on one member. It is safe for concurrent use. A request that no limit selects takes no lock.
type limiter struct {
	clock   engine.Clock
	exempt  func(ids []messages.Identity) bool
	index   atomic.Pointer[ruleIndex] // blocks come first, so a blocked request uses no tokens
	delayed atomic.Int64

	mu sync.Mutex
}

func newRule(l limit) *rule {
	r := &rule{limit: l}
	r.block, _ = parseAddress(l.Address) // it is valid or unused
	r.requests.rule, r.sessions.rule = r, r
	if r.sessions.rate = tokenbucket.NewLimit(max(l.Rate, minSessionRate), 0); !l.Block {
		r.requests.rate = tokenbucket.NewLimit(l.Rate, 0)
	}
	return r
}

func (l *limiter) current() []*rule {
	if index := l.index.Load(); index != nil {
		return index.rules
	}
	return nil
}

// set replaces the limits. Those that remain keep their buckets. All waiting requests are presented again.
func (l *limiter) set(limits []limit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.current()
	var blocks, rates []*rule
	for _, one := range limits {
		r := newRule(one)
		if i := slices.IndexFunc(old, func(r *rule) bool { return r.limit == one }); i >= 0 {
			r = old[i]
		}
		if one.Block {
			blocks = append(blocks, r)
		} else {
			rates = append(rates, r)
		}
	}
	l.index.Store(newRuleIndex(slices.Concat(blocks, rates)))
	for _, r := range old {
		r.requests.dismiss()
		r.sessions.dismiss()
	}
}

// admit is a connection.Limiter.
func (l *limiter) admit(ids []messages.Identity, op messages.OpCode, body []byte, wake func(granted bool)) *connection.Delay {
	index := l.index.Load()
	needs := index.needs(ids, op, body)
	if len(needs) == 0 || l.exempt(ids) {
		return nil
	}
	l.mu.Lock()
	if l.index.Load() != index { // no turn would ever come in the lane of a removed block
		l.mu.Unlock()
		return l.admit(ids, op, body, wake)
	}
	defer l.mu.Unlock()
	keepAlive := slices.ContainsFunc(needs, func(n need) bool { return n.lane.rule.KeepAlive })
	w := &waiter{needs: needs, wake: wake}
	if l.advance(w) {
		return nil
	}
	l.delayed.Add(1)
	return &connection.Delay{Blocked: w.needs[0].lane.rate.Rate == 0, KeepAlive: keepAlive, Cancel: func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return w.leave()
	}}
}

// advance takes the tokens that a request still needs, and reports whether it has got all. Otherwise the request waits in a lane.
func (l *limiter) advance(w *waiter) bool {
	for now := l.clock.MonoUs(); len(w.needs) > 0; w.needs = w.needs[1:] {
		if n := w.needs[0]; n.lane.waiting.Len() > 0 || n.lane.rate.Rate == 0 || !n.lane.bucket.Take(n.lane.rate, n.cost, now) {
			w.element = n.lane.waiting.PushBack(w)
			n.lane.rule.delayed++
			l.schedule(n.lane)
			return false
		}
	}
	return true
}

// schedule sets the timer for the first waiting request of a lane.
func (l *limiter) schedule(q *lane) {
	if q.timer == nil && q.rate.Rate > 0 && q.waiting.Len() > 0 {
		wait := time.Duration(q.bucket.Wait(q.rate, q.first().needs[0].cost)) * time.Microsecond
		q.timer = l.clock.After(min(max(wait, minPause), time.Second), func() { l.turn(q) }) // that request may be canceled meanwhile
	}
}

// turn admits the waiting requests for which a lane has tokens.
func (l *limiter) turn(q *lane) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for now := l.clock.MonoUs(); q.waiting.Len() > 0 && q.bucket.Take(q.rate, q.first().needs[0].cost, now); {
		w := q.first()
		w.leave()
		if w.needs = w.needs[1:]; l.advance(w) {
			w.wake(true)
		}
	}
	q.timer = nil
	l.schedule(q)
}

func (q *lane) first() *waiter { return q.waiting.Front().Value.(*waiter) }

// dismiss ends the waits in a lane without admitting the requests. A timer that is set finds the lane empty, or serves later requests.
func (q *lane) dismiss() {
	for q.waiting.Len() > 0 {
		w := q.first()
		w.leave()
		w.wake(false)
	}
}

// leave removes a request from its lane, and reports whether it was waiting.
func (w *waiter) leave() bool {
	if w.element == nil {
		return false
	}
	w.needs[0].lane.waiting.Remove(w.element)
	w.element = nil
	return true
}

// usage is the effect of a limit.
type usage struct {
	Delayed int64 `json:"delayed"` // requests that have waited for the limit
	Waiting int   `json:"waiting"` // connections that are waiting now
}

// usage returns the effect of each limit on this member, by id.
func (l *limiter) usage() map[string]usage {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[string]usage{}
	for _, r := range l.current() {
		all[r.ID] = usage{r.delayed, r.requests.waiting.Len() + r.sessions.waiting.Len()}
	}
	return all
}
