package server_test

import (
	"bytes"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// socketReadBytes is the size of a real socket's read buffer.
const socketReadBytes = 64 << 10

// meteredPort is a listening socket in memory.
type meteredPort struct {
	address  string
	accepted func(engine.Transport)
}

func (p *meteredPort) Start(accepted func(engine.Transport), _ func(error)) { p.accepted = accepted }
func (p *meteredPort) Addr() string                                         { return p.address }
func (p *meteredPort) Close()                                               { p.accepted = nil }

// Listen implements link.Network.
func (r *rig) Listen(address string) (engine.Acceptor, error) {
	r.ports[address] = &meteredPort{address: address}
	return r.ports[address], nil
}

// Dial implements link.Network.
func (r *rig) Dial(address string, _ time.Duration, done func(engine.Transport, error)) {
	r.shared.Schedule(func() {
		if p := r.ports[address]; p == nil || p.accepted == nil {
			done(nil, fmt.Errorf("connect to %s: connection refused", address))
			return
		}
		done(r.dial(address), nil)
	})
}

// dial returns the caller's end of a new connection, which the server accepts in a later step.
func (r *rig) dial(address string) *meteredSocket {
	r.dials++
	near := &meteredSocket{rig: r, remote: address}
	far := &meteredSocket{rig: r, remote: fmt.Sprintf("127.0.1.%d:%d", 100+r.dials%100, 10_000+r.dials%50_000), peer: near}
	near.peer, near.step, far.step = far, near.read, far.read
	near.input.Grow(256) // so that the replies of a short session allocate nothing here
	r.shared.Schedule(func() {
		r.used[socketCalls]++
		r.ports[address].accepted(far)
	})
	return near
}

// meteredSocket is one end of a connection. Unlike the networks of actortest and clustertest, it allocates only what a real socket
// allocates, which is at most one chunk for each read.
type meteredSocket struct {
	rig      *rig
	peer     *meteredSocket
	remote   string
	input    bytes.Buffer
	received func([]byte, error) // nil at a client's end, and after the end of the stream
	step     func()              // the method read, allocated once

	queued, paused, closed bool
}

func (s *meteredSocket) Remote() string                { return s.remote }
func (s *meteredSocket) CopiesChunks() bool            { return true }
func (s *meteredSocket) WriteRest([]byte, func(error)) { panic("TryWrite leaves no rest") }

func (s *meteredSocket) Start(received func([]byte, error)) {
	s.received = received
	s.schedule()
}

func (s *meteredSocket) Pause(stop bool) {
	s.paused = stop
	s.schedule()
}

func (s *meteredSocket) Close() {
	if !s.closed {
		s.rig.used[socketCalls]++
	}
	s.closed, s.paused = true, false
	s.schedule()
	s.peer.schedule()
}

func (s *meteredSocket) TryWrite(b []byte) (int, error) {
	s.rig.used[socketCalls]++
	s.rig.used[sentBytes] += float64(len(b))
	s.send(b)
	return len(b), nil
}

// send passes bytes to the other end without counting them.
func (s *meteredSocket) send(b []byte) {
	s.peer.input.Write(b)
	s.peer.schedule()
}

func (s *meteredSocket) schedule() {
	if !s.queued && !s.paused && s.received != nil && (s.input.Len() > 0 || s.closed || s.peer.closed) {
		s.queued = true
		s.rig.shared.Schedule(s.step)
	}
}

func (s *meteredSocket) read() {
	s.rig.used[socketCalls]++
	if s.input.Len() == 0 || s.closed {
		s.received(nil, nil)
		s.received = nil
		return
	}
	s.received(engine.CopyChunk(s.input.Next(socketReadBytes)), nil)
	s.queued = false
	s.schedule()
}
