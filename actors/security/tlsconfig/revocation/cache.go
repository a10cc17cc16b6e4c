package revocation

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	maxAge        = 30 * time.Second // age at which a result is no longer used, as in Java
	refreshAge    = 20 * time.Second // age at which a result is fetched again; the old one is used during the fetch
	retryAfter    = 10 * time.Second // delay before retrying a failed fetch
	fetchTimeout  = 15 * time.Second // limit for one fetch, as in Java
	handshakeWait = 3 * time.Second  // how long a handshake waits for a fetch; a late result is cached for the next handshake
)

var errFetchTimeout = errors.New("timed out waiting for the response; if the response arrives later, the next connection attempt will " +
	"use it")

// cache stores fetched results by key. At most one goroutine at a time fetches each key.
type cache[T any] struct {
	capacity int // maximum number of entries
	now      func() time.Time

	mu    sync.Mutex
	slots map[string]*slot[T]
}

type slot[T any] struct {
	answer    T
	expires   time.Time // when the result expires
	nextFetch time.Time // earliest time of the next fetch
	err       error     // error of the last fetch
	fetching  chan struct{}
}

// fetchFunc fetches a result and returns its expiry time.
type fetchFunc[T any] func(context.Context) (answer T, until time.Time, err error)

// cachedFetch returns the result for a key, and calls fetch if necessary. Unlike a field of the type cache, it does not make Go compile the
// cache's methods again in every package that can reach a Checker.
type cachedFetch[T any] func(ctx context.Context, key string, fetch fetchFunc[T]) (T, error)

func newCache[T any](capacity int, now func() time.Time) cachedFetch[T] {
	c := &cache[T]{capacity: capacity, now: now, slots: map[string]*slot[T]{}}
	return c.get
}

func (c *cache[T]) get(ctx context.Context, key string, fetch fetchFunc[T]) (answer T, err error) {
	c.mu.Lock()
	s := c.slot(key)
	if s.fetching == nil && !c.now().Before(s.nextFetch) {
		s.fetching = make(chan struct{})
		go c.fetch(s, fetch)
	}
	answer, err, good, asked := s.answer, s.err, c.now().Before(s.expires), s.fetching
	c.mu.Unlock()
	if good {
		return answer, nil
	}
	if asked == nil {
		return answer, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeWait)
	defer cancel()
	select {
	case <-asked:
	case <-ctx.Done():
		return answer, errFetchTimeout
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.answer, s.err
}

// slot returns the entry for key. If there is none, it creates one and evicts others as needed.
func (c *cache[T]) slot(key string) *slot[T] {
	if s := c.slots[key]; s != nil {
		return s
	}
	for other := range c.slots {
		if len(c.slots) < c.capacity {
			break
		}
		delete(c.slots, other)
	}
	s := new(slot[T])
	c.slots[key] = s
	return s
}

func (c *cache[T]) fetch(s *slot[T], ask fetchFunc[T]) {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	answer, until, err := ask(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	if s.err = err; err == nil {
		s.answer, s.expires, s.nextFetch = answer, now.Add(maxAge), now.Add(refreshAge)
		if until.Before(s.expires) {
			s.expires = until
		}
		if until.Before(s.nextFetch) {
			s.nextFetch = until
		}
		if soonest := now.Add(retryAfter); s.nextFetch.Before(soonest) {
			s.nextFetch = soonest
		}
	} else {
		s.nextFetch = now.Add(retryAfter)
	}
	close(s.fetching)
	s.fetching = nil
}
