package engine

import (
	"container/list"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// overloadWait is the wait for a slot at which the server counts as overloaded.
	overloadWait = 500 * time.Millisecond
	// maxHandshakeWait is the wait for a slot after which a connection is closed. Most clients have given up by then.
	maxHandshakeWait = 10 * time.Second
	// maxQueuedHandshakes limits the sockets that a flood can occupy in that time.
	maxQueuedHandshakes = 10_000
)

var errHandshakeTooOld = errors.New("the server is overloaded and could not start the handshake in time")

// Handshakes limits how many TLS handshakes use the CPU at the same time, to leave CPU time for established clients. A handshake gives
// up its slot while it waits for its client. It then resumes ahead of new handshakes, so a burst of connections does not starve
// handshakes in progress.
//
// Handshakes also limits how many handshakes may wait for their clients. Above that limit, the handshake that has waited longest is
// aborted.
type Handshakes struct {
	slots           // for the steps of handshakes
	arrivals  slots // see TLSPort.Admit
	admitting turns // keeps a series of closed connections from recursing

	maxIdle int        // 0 means no limit
	idle    *list.List // *tlsTransport values that are waiting for their clients, oldest first; slots.mu guards it

	running atomic.Int64 // handshakes in progress, counted from their first byte
}

// NewHandshakes returns a limiter that lets handshakes use half of the CPUs, and lets up to maxIdle handshakes wait for their clients.
// A maxIdle of zero means no limit.
func NewHandshakes(maxIdle int) *Handshakes {
	n := max(runtime.GOMAXPROCS(0)/2, 1)
	return &Handshakes{slots: slots{free: n}, arrivals: slots{free: n * arrivalsPerSlot}, maxIdle: maxIdle, idle: list.New()}
}

// OnOverload sets a function that is called while handshakes wait too long or are aborted. It must not block. Call it before any use.
func (h *Handshakes) OnOverload(f func()) { h.overloaded, h.arrivals.overloaded = f, f }

// Running returns the number of handshakes in progress.
func (h *Handshakes) Running() int64 { return h.running.Load() }

// wait registers a handshake as waiting for its client. If that exceeds the limit, it returns the longest-waiting handshake, which the
// caller must abort. Otherwise it returns nil.
func (h *Handshakes) wait(t *tlsTransport) (oldest *tlsTransport) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t.idle = h.idle.PushBack(t)
	if h.maxIdle == 0 || h.idle.Len() <= h.maxIdle {
		return nil
	}
	return h.idle.Remove(h.idle.Front()).(*tlsTransport)
}

// stopWaiting records that a handshake is no longer waiting for its client.
func (h *Handshakes) stopWaiting(t *tlsTransport) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t.idle != nil {
		h.idle.Remove(t.idle) // no-op if it was already removed
	}
}

// Outside releases the handshake's slot while fn blocks, for example to download a CRL. It also admits one more connection meanwhile,
// because a resumed TLS session is verified before the first reply, while it still holds a slot of arrivals.
func (h *Handshakes) Outside(fn func() error) error {
	h.leave()
	h.arrivals.leave()
	err := fn()
	h.arrivals.reclaim()
	again := make(chan struct{})
	h.reenter(func() { close(again) })
	<-again
	return err
}

// slots is a semaphore for handshakes.
//
// New handshakes start in the order of their arrival until the oldest has waited for overloadWait. From then on the newest starts first.
// In a long queue, the oldest client is about to give up, so a server that kept the order would complete no handshake in time.
type slots struct {
	overloaded func() // may be nil

	mu    sync.Mutex
	free  int
	begun FIFO[func()]
	fresh list.List // *queuedHandshake values, oldest first
}

// queuedHandshake is a new handshake that waits for a slot.
type queuedHandshake struct {
	since time.Time
	start func(error)
}

// enter calls start with nil when a new handshake has a slot, which leave must release, or with an error if it has waited too long. The
// callback must not block. The result is the argument for cancel.
func (s *slots) enter(start func(error)) *list.Element {
	s.mu.Lock()
	defer s.unlockAndDispatch()
	return s.fresh.PushBack(&queuedHandshake{since: time.Now(), start: start})
}

// reenter is like enter for a handshake that has had a slot before.
func (s *slots) reenter(run func()) {
	s.mu.Lock()
	defer s.unlockAndDispatch()
	s.begun.Add(run)
}

func (s *slots) leave() {
	s.mu.Lock()
	defer s.unlockAndDispatch()
	s.free++
}

// reclaim undoes a leave without waiting. If no slot is free, the next one is not assigned.
func (s *slots) reclaim() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free--
}

// cancel removes a new handshake from the queue, and reports whether it was still there.
func (s *slots) cancel(e *list.Element) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.fresh.Len()
	s.fresh.Remove(e)
	return s.fresh.Len() < before
}

func (s *slots) longestWait() time.Duration {
	if s.fresh.Len() == 0 {
		return 0
	}
	return time.Since(s.fresh.Front().Value.(*queuedHandshake).since)
}

// unlockAndDispatch ends the handshakes that have waited too long, and assigns a free slot. The callbacks run without the lock.
func (s *slots) unlockAndDispatch() {
	var calls []func()
	dequeue := func(e *list.Element, err error) {
		start := s.fresh.Remove(e).(*queuedHandshake).start
		calls = append(calls, func() { start(err) })
	}
	overloaded := s.longestWait() >= overloadWait
	for s.longestWait() >= maxHandshakeWait || s.fresh.Len() > maxQueuedHandshakes {
		dequeue(s.fresh.Front(), errHandshakeTooOld)
	}
	if s.free > 0 && s.begun.Len()+s.fresh.Len() > 0 {
		s.free--
		switch {
		case s.begun.Len() > 0:
			calls = append(calls, *s.begun.First())
			s.begun.Drop(1)
		case overloaded:
			dequeue(s.fresh.Back(), nil)
		default:
			dequeue(s.fresh.Front(), nil)
		}
	}
	s.mu.Unlock()
	if overloaded {
		s.reportOverload()
	}
	for _, call := range calls {
		call()
	}
}

func (s *slots) reportOverload() {
	if s.overloaded != nil {
		s.overloaded()
	}
}
