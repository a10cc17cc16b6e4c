package connection

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// A new connection is sessionless until it has sent a ConnectRequest or a four-letter word. Sessionless connections are limited in
// number, bytes and time, so that clients that never send a request cannot take resources from others.

// sessionlessConn is a connection that has not sent a request yet.
type sessionlessConn struct {
	pid   *actor.PID
	all   *atomic.Int64 // shared count of sessionless connections
	spare bool          // it is above a connection limit; see maxSpare
	known atomic.Bool   // set once the connection has sent a request or closed
}

// sessionlessConns tracks the sessionless connections of a listener. Above the limit, the oldest connection is evicted to make room for
// the new one. A burst of legitimate clients can still connect, because each client sends its request immediately.
type sessionlessConns struct {
	limit int // 0 means no limit
	queue engine.FIFO[*sessionlessConn]
	count atomic.Int64 // connections in the queue that are still sessionless
}

// add registers a new connection and returns the connection to evict, or nil.
func (s *sessionlessConns) add(next *sessionlessConn) (oldest *sessionlessConn) {
	s.queue.Add(next)
	for s.queue.Len() > 0 && (*s.queue.First()).known.Load() {
		s.queue.Drop(1)
	}
	if s.count.Add(1) <= int64(s.limit) || s.limit == 0 || s.queue.Len() == 0 {
		return nil
	}
	oldest = *s.queue.First()
	s.queue.Drop(1)
	return oldest
}

// evictSessionless asks a sessionless connection to close in favor of a newer one. A spare connection closes only if its
// client has sent nothing.
type evictSessionless struct{}

// becomeKnown stops counting the connection as sessionless once the client has sent a request.
func (a *connActor) becomeKnown() {
	if !a.stranger.known.Load() && !a.core.isSessionless() {
		a.stranger.leave()
	}
}

func (s *sessionlessConn) leave() {
	if s.known.CompareAndSwap(false, true) {
		s.all.Add(-1)
	}
}

// evict closes the connection if the server is waiting for the client to send something. The connection stays open if the client is
// waiting for the server.
func (a *connActor) evict() {
	if a.stranger.spare {
		if a.core.phase == phaseFirstBytes && len(a.core.first) == 0 && !engine.TLSBegun(a.socket.transport) {
			a.core.closeForLimit("the connection is above a connection limit", true)
		}
		return
	}
	if a.core.isSessionless() && !engine.ComputesHandshake(a.socket.transport) {
		a.core.closeForLimit("too many connections have not sent a request yet, so the oldest of them is closed (maxSessionlessCnxns)", false)
		a.rt.Metrics.SessionlessExpired.Inc()
	}
}
