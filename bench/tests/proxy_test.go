//go:build full && unix

package tests

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/wire"
)

const (
	// markedTimeout is the session timeout by which the proxy recognizes the sessions of a load.
	markedTimeout = 39 * time.Second
	// delay is added to every reply of the load.
	delay         = 5 * time.Millisecond
	codeThrottled = int32(-127)
)

var be = binary.BigEndian

// fault is what the proxy does at one request of the load.
type fault string

const (
	onlyDelay  fault = "delay"
	stall      fault = "stall"       // holds all replies and events until after the end of the run
	lateEvents fault = "late events" // the same, but begins at a watch event, for which no request is outstanding
	lostEvents fault = "lost events" // drops all watch events
	refusal    fault = "refusal"     // replies with an error instead of forwarding the request
	cut        fault = "cut"         // closes the request's connection
	silence    fault = "silence"     // never replies again
)

// tally is what the proxy has seen of the load.
type tally struct {
	triggered         bool
	requests, refused int64
	sets              int64           // that were acknowledged
	latencies         []time.Duration // of the replies that were forwarded unchanged
	first, last       time.Time       // the first request and the last reply
	firstEvent        time.Time       // only with lateEvents
	paths             map[string]bool // of gets
}

func (t *tally) unanswered() int64 { return t.requests - t.refused - int64(len(t.latencies)) }

// proxy forwards the client protocol frame by frame. Setup and cleanup pass through it uncounted.
type proxy struct {
	server string
	fault  fault
	at     int64         // the number of the request at which the fault occurs
	pause  time.Duration // of a stall
	closes bool          // closing a session is part of the load
	recipe bool          // error replies of the server are part of the load

	mu      sync.Mutex
	changed sync.Cond
	links   int
	resume  time.Time
	tally
}

// link is one connection through the proxy.
type link struct {
	client, server net.Conn
	muted          bool
	pending        []request
}

type request struct {
	at               time.Time
	op               int32
	counted, faulted bool
}

// start returns the proxy's address.
func (p *proxy) start(t *testing.T) string {
	t.Helper()
	p.changed.L, p.paths = &p.mu, map[string]bool{}
	return benchtest.EachClient(t, p.serve).Addr().String()
}

// result waits until the clients have closed all connections.
func (p *proxy) result() *tally {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.links > 0 {
		p.changed.Wait()
	}
	return &p.tally
}

// readFrame returns the next frame with its length, or nil. Anything else, such as a four-letter word, is returned as its first 4 bytes.
func readFrame(c net.Conn) []byte {
	frame := make([]byte, 4)
	if _, err := io.ReadFull(c, frame); err != nil {
		return nil
	}
	if frame[0] != 0 {
		return frame
	}
	frame = append(frame, make([]byte, be.Uint32(frame))...)
	if _, err := io.ReadFull(c, frame[4:]); err != nil {
		return nil
	}
	return frame
}

func (p *proxy) serve(client net.Conn) {
	server, err := net.Dial("tcp", p.server)
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	handshake := readFrame(client)
	_, _ = server.Write(handshake)
	if len(handshake) <= 4 || int64(be.Uint32(handshake[16:])) != markedTimeout.Milliseconds() {
		go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
		_, _ = io.Copy(client, server)
		return
	}
	l := &link{client: client, server: server}
	p.addLinks(1)
	defer p.addLinks(-1)
	_, _ = client.Write(readFrame(server))
	var replies sync.WaitGroup
	replies.Go(func() { p.forwardReplies(l) })
	for frame := readFrame(client); frame != nil; frame = readFrame(client) {
		_, _ = server.Write(p.request(l, frame))
	}
	_ = server.Close()
	replies.Wait()
}

func (p *proxy) addLinks(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.links += n
	p.changed.Broadcast()
}

// request counts a request, and returns the frame to send to the server.
func (p *proxy) request(l *link, frame []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	op := int32(be.Uint32(frame[8:]))
	closing := op == wire.OpClose.Code()
	r := request{at: time.Now(), op: op, counted: !closing || p.closes}
	if r.counted {
		if p.requests++; p.requests == 1 {
			p.first = r.at
		}
		r.faulted = p.requests == p.at && p.fault != lateEvents
		p.triggered = p.triggered || r.faulted
		if op == wire.OpGet.Code() {
			p.paths[string(frame[max(16, len(frame)-7):len(frame)-1])] = true // the end of the name does not depend on the root
		}
	}
	l.pending = append(l.pending, r)
	switch {
	case r.faulted && p.fault == stall:
		p.resume = r.at.Add(p.pause)
	case r.faulted && p.fault == refusal && !closing && op != wire.OpPing.Code():
		b, start := wire.BeginFrame(nil, int32(be.Uint32(frame[4:])), wire.OpSync) // keeps the place in the order of replies
		return wire.EndFrame(wire.AppendString(b, "/"), start)
	}
	return frame
}

func (p *proxy) forwardReplies(l *link) {
	// The client may have sent further requests, which must still be read and counted.
	defer func() { _ = l.client.(*net.TCPConn).CloseWrite() }() //nolint:errcheck,forcetypeassert // the listener is a TCP listener
	for frame := readFrame(l.server); frame != nil; frame = readFrame(l.server) {
		r, due := p.match(l, frame)
		switch {
		case r.faulted && p.fault == cut:
			return
		case l.muted, p.fault == lostEvents && r.at.IsZero():
			continue
		}
		<-time.After(time.Until(due))
		_, _ = l.client.Write(p.reply(r, frame))
	}
	if l.muted {
		_, _ = io.Copy(io.Discard, l.client) // hides that the server has closed the connection
	}
}

// match returns the request that a frame replies to, if any, and the time at which to forward the frame.
func (p *proxy) match(l *link, frame []byte) (r request, due time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if int32(be.Uint32(frame[4:])) != wire.XidWatch {
		r, l.pending = l.pending[0], l.pending[1:]
	} else if p.fault == lateEvents && !p.triggered {
		p.triggered, p.firstEvent = true, time.Now()
		p.resume = p.firstEvent.Add(p.pause)
	}
	l.muted = l.muted || p.fault == silence && r.counted
	if due = r.at.Add(delay); due.Before(p.resume) {
		due = p.resume
	}
	return r, due
}

// reply counts a reply, and returns the frame to send to the client.
func (p *proxy) reply(r request, frame []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch code := codeThrottled; {
	case r.faulted && p.fault == refusal:
		p.refused++
		return wire.EndFrame(be.AppendUint32(frame[:16], uint32(code)), 0)
	case r.counted && !p.recipe && be.Uint32(frame[16:]) != wire.CodeOK: // such as the delete after a refused create
		p.refused++
	case r.counted:
		if r.op == wire.OpSet.Code() {
			p.sets++
		}
		p.last = time.Now()
		p.latencies = append(p.latencies, p.last.Sub(r.at))
	}
	return frame
}
