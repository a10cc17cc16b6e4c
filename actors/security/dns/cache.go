package dns

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// reuseTime is the minimum time between two lookups of a name.
	reuseTime = 250 * time.Millisecond
	// gracePeriod is how long a lookup may run before callers use the previous result instead of waiting for it.
	gracePeriod = 50 * time.Millisecond
	// overlapInterval, multiplied by the number of running lookups of a name, is the time after which another one may start. Without
	// overlapping lookups, one lost packet would hide a new address for the resolver's whole retransmission timeout.
	overlapInterval = time.Second
	// lookupTimeout limits a lookup that the resolver's own timeouts do not end.
	lookupTimeout = time.Minute
	// maxEntries is the number of names above which the least recently used one is forgotten.
	maxEntries = 1024
)

// Lookup starts a lookup and returns without waiting for it. It calls done exactly once, on any goroutine. Results that are not nil
// replace the previous ones, even together with an error.
type Lookup func(name string, done func(results []string, err error))

// Background turns a blocking function, such as net.Resolver.LookupHost, into a Lookup.
func Background(lookup func(ctx context.Context, name string) ([]string, error)) Lookup {
	return func(name string, done func([]string, error)) {
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
			defer cancel()
			done(lookup(ctx, name))
		}()
	}
}

// Clock is the time source of a Cache. The zero value is the machine's clock.
type Clock struct {
	Now   func() time.Duration // monotonic
	After func(d time.Duration, f func())
}

// Result is what a Cache knows about a name. If Values is empty, Err is not nil.
type Result struct {
	Values  []string      // from the last successful lookup; must not be modified
	Err     error         // of the last lookup, or a *net.DNSError if the first one has not finished
	Pending bool          // the first lookup has not finished
	Age     time.Duration // how long lookups have been failing or pending; 0 if Err is nil
}

// Cache remembers the results of lookups. Every use of a name repeats its lookup, at a limited rate. A Cache starts no goroutine of its
// own, so it is deterministic if its Clock and Lookup are. It is safe for concurrent use.
type Cache struct {
	clock  Clock
	lookup Lookup

	mu      sync.Mutex
	entries map[string]*entry
	uses    uint64
}

// entry is the state of one name. Its lookups are numbered from 1 in the order in which they start.
type entry struct {
	values       []string
	err          error
	failingSince time.Duration

	started, finished, succeeded uint64 // the newest lookup that has done so
	running                      int
	startedAt                    time.Duration // of the newest lookup
	busySince                    time.Duration // when running last became positive

	waiters []*waiter
	lastUse uint64
}

type waiter struct{ done func(Result) }

// NewCache creates an empty Cache.
func NewCache(clock Clock, lookup Lookup) *Cache {
	if clock.Now == nil {
		start := time.Now()
		clock = Clock{Now: func() time.Duration { return time.Since(start) }, After: func(d time.Duration, f func()) { time.AfterFunc(d, f) }}
	}
	return &Cache{clock: clock, lookup: lookup, entries: map[string]*entry{}}
}

// Peek returns what is known about a name, without starting a lookup. The result is the zero value if the name has never been used.
func (c *Cache) Peek(name string) Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[name]; e != nil {
		return e.result(name, c.clock.Now())
	}
	return Result{}
}

// Refresh starts a lookup if one is due, and returns what is known without waiting for that lookup.
func (c *Cache) Refresh(name string) Result {
	return c.read(name, c.start(name))
}

// Get starts a lookup if one is due, and calls done exactly once, on any goroutine, possibly before it returns. It waits up to limit for
// the first lookup of a name, and only briefly for later ones. A limit of 0 waits until the first lookup ends. done must not block.
func (c *Cache) Get(name string, limit time.Duration, done func(Result)) {
	e, w := c.start(name), &waiter{done}
	c.mu.Lock()
	now := c.clock.Now()
	if e.finished > 0 {
		if limit = e.busySince + gracePeriod - now; e.running == 0 || limit <= 0 {
			r := e.result(name, now)
			c.mu.Unlock()
			done(r)
			return
		}
	}
	e.waiters = append(e.waiters, w)
	c.mu.Unlock()
	if limit > 0 {
		c.clock.After(limit, func() { c.expire(name, e, w) })
	}
}

// Wait is like Get without a limit, but blocks. It returns early if ctx is done. The wait does not count against a WithTimeout in ctx.
func (c *Cache) Wait(ctx context.Context, name string) Result {
	defer suspend(ctx)()
	results := make(chan Result, 1)
	c.Get(name, 0, func(r Result) { results <- r })
	select {
	case r := <-results:
		return r
	case <-ctx.Done():
		return c.Refresh(name)
	}
}

// Discard forgets the last known result of a name that no longer resolves, because the caller has found it to be wrong.
func (c *Cache) Discard(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[name]; e != nil && e.err != nil {
		e.values = nil
	}
}

func (c *Cache) read(name string, e *entry) Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	return e.result(name, c.clock.Now())
}

// start returns the entry of a name, after starting a lookup if one is due.
func (c *Cache) start(name string) *entry {
	c.mu.Lock()
	now, e := c.clock.Now(), c.entries[name]
	if e == nil {
		c.evict()
		e = &entry{failingSince: now}
		c.entries[name] = e
	}
	c.uses++
	e.lastUse = c.uses
	if e.started > 0 && now-e.startedAt < max(reuseTime, time.Duration(e.running)*overlapInterval) {
		c.mu.Unlock()
		return e
	}
	if e.running == 0 {
		e.busySince = now
	}
	e.started, e.running, e.startedAt = e.started+1, e.running+1, now
	number := e.started
	c.mu.Unlock()
	c.lookup(name, func(values []string, err error) { c.finish(name, e, number, now, values, err) })
	return e
}

// finish records the outcome of a lookup. Overlapping lookups may finish in any order, and the newer outcome counts.
func (c *Cache) finish(name string, e *entry, number uint64, startedAt time.Duration, values []string, err error) {
	if err == nil && len(values) == 0 {
		values, err = nil, &net.DNSError{Err: "no addresses", Name: name, IsNotFound: true}
	}
	c.mu.Lock()
	e.running--
	if values != nil && number > e.succeeded {
		e.values, e.succeeded = values, number
	}
	if number > e.finished {
		if e.err == nil && e.finished > 0 {
			e.failingSince = startedAt
		}
		e.err, e.finished = err, number
	}
	waiters, r := e.waiters, e.result(name, c.clock.Now())
	e.waiters = nil
	c.mu.Unlock()
	for _, w := range waiters {
		w.done(r)
	}
}

// expire ends the wait of w, unless a lookup has already ended it.
func (c *Cache) expire(name string, e *entry, w *waiter) {
	c.mu.Lock()
	i := slices.Index(e.waiters, w)
	if i >= 0 {
		e.waiters = slices.Delete(e.waiters, i, i+1)
	}
	c.mu.Unlock()
	if i >= 0 {
		w.done(c.read(name, e))
	}
}

// evict frees space for one entry. The lookups and waiters of an evicted entry still finish.
func (c *Cache) evict() {
	if len(c.entries) < maxEntries {
		return
	}
	oldest, use := "", c.uses+1
	for name, e := range c.entries {
		if e.lastUse < use {
			oldest, use = name, e.lastUse
		}
	}
	delete(c.entries, oldest)
}

func (e *entry) result(name string, now time.Duration) Result {
	r := Result{Values: e.values, Err: e.err, Pending: e.finished == 0}
	if r.Pending {
		r.Err = &net.DNSError{Err: "the name server has not responded yet", Name: name, IsTemporary: true}
	}
	if r.Err != nil {
		r.Age = now - e.failingSince
	}
	return r
}
