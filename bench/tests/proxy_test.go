//go:build full && unix

package tests

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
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
	*servertest.ProxyConn
	marked  atomic.Bool // it belongs to the load
	pending []request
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
	return servertest.NewFrameProxy(t, p.server, p.intercept).Address()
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

func (p *proxy) intercept(c *servertest.ProxyConn) servertest.Hooks {
	l := &link{ProxyConn: c}
	return servertest.Hooks{
		Request: func(f servertest.Frame) []byte {
			switch {
			case f.Handshake && int64(be.Uint32(f.Body[12:])) == markedTimeout.Milliseconds():
				l.marked.Store(true)
				p.addLinks(1)
			case l.marked.Load():
				return p.request(l, f.Body)
			}
			return f.Body
		},
		Reply: func(f servertest.Frame) []byte {
			if f.Handshake || !l.marked.Load() {
				return f.Body
			}
			return p.forwardReply(l, f.Body)
		},
		End: func() {
			if l.marked.Load() {
				p.addLinks(-1)
			}
		},
	}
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
	op := int32(be.Uint32(frame[4:]))
	closing := op == wire.OpClose.Code()
	r := request{at: time.Now(), op: op, counted: !closing || p.closes}
	if r.counted {
		if p.requests++; p.requests == 1 {
			p.first = r.at
		}
		r.faulted = p.requests == p.at && p.fault != lateEvents
		p.triggered = p.triggered || r.faulted
		if op == wire.OpGet.Code() {
			p.paths[string(frame[max(12, len(frame)-7):len(frame)-1])] = true // the end of the name does not depend on the root
		}
	}
	l.pending = append(l.pending, r)
	switch {
	case r.faulted && p.fault == stall:
		p.resume = r.at.Add(p.pause)
	case r.faulted && p.fault == refusal && !closing && op != wire.OpPing.Code():
		return wire.AppendString(be.AppendUint32(frame[:4], uint32(wire.OpSync.Code())), "/") // keeps the place in the order of replies
	}
	return frame
}

// forwardReply delays a reply or an event, and returns the frame to send to the client, if any.
func (p *proxy) forwardReply(l *link, frame []byte) []byte {
	switch r, due := p.match(l, frame); {
	case r.faulted && p.fault == cut:
		l.EndReplies() // the client may have sent further requests, which must still be read and counted
	case p.fault == silence && r.counted:
		l.Mute()
	case p.fault != lostEvents || !r.at.IsZero():
		<-time.After(time.Until(due))
		return p.reply(r, frame)
	}
	return nil
}

// match returns the request that a frame replies to, if any, and the time at which to forward the frame.
func (p *proxy) match(l *link, frame []byte) (r request, due time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if int32(be.Uint32(frame)) != wire.XidWatch {
		r, l.pending = l.pending[0], l.pending[1:]
	} else if p.fault == lateEvents && !p.triggered {
		p.triggered, p.firstEvent = true, time.Now()
		p.resume = p.firstEvent.Add(p.pause)
	}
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
		return be.AppendUint32(frame[:12], uint32(code))
	case r.counted && !p.recipe && be.Uint32(frame[12:]) != wire.CodeOK: // such as the delete after a refused create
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
