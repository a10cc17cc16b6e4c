package server_test

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// loadShape is a number of clients, and the number of requests that each sends before it waits for the replies.
type loadShape struct{ clients, window int }

func (s loadShape) String() string { return fmt.Sprintf("c%dw%d", s.clients, s.window) }

// hotRequest is a request with its expected result.
type hotRequest struct {
	op   messages.OpCode
	body []byte
	code messages.ErrCode
}

// hotLoad is the clients of a rig. They are spread over the members, and a single client uses a follower.
type hotLoad struct {
	*rig
	loadShape
	conns  []*meteredSocket
	first  int // number of the first request of the current round
	events int // watch events in the last exchange
	frame  []byte
}

func (l *hotLoad) requests() int { return l.clients * l.window }

// connect opens a session for each client.
func (l *hotLoad) connect() {
	l.conns = nil
	request := jutetest.NewSessionRequest(40 * time.Second)
	for i := range l.clients {
		l.conns = append(l.conns, l.dial(l.servers[i%len(l.servers)].ClientAddress()))
		l.conns[i].send(jutetest.Frame(request.Append(nil)))
	}
	l.run()
	for _, c := range l.conns {
		if r, err := jute.DecodeConnectResponse(l.nextFrame(c)); err != nil || r.Session == 0 {
			l.t.Fatalf("no session: %+v, %v", r, err)
		}
	}
}

func (l *hotLoad) nextFrame(c *meteredSocket) []byte {
	if c.input.Len() < 4 {
		l.t.Fatal("the servers are idle, but a reply is missing")
	}
	return c.input.Next(int(binary.BigEndian.Uint32(c.input.Next(4))))
}

// exchange sends a window of requests from each client and checks the replies. All exchanges of a round pass the same numbers to
// request, and no other round does.
func (l *hotLoad) exchange(request func(n int) hotRequest) {
	var r hotRequest
	for i := range l.requests() {
		r = request(l.first + i)
		l.send(l.conns[i/l.window], r)
	}
	l.run()
	l.events = 0
	for _, c := range l.conns {
		l.receive(c, l.window, r)
	}
}

// call sends one request from the first client and checks the reply.
func (l *hotLoad) call(r hotRequest) {
	l.send(l.conns[0], r)
	l.run()
	l.receive(l.conns[0], 1, r)
}

func (l *hotLoad) send(c *meteredSocket, r hotRequest) {
	l.frame = jute.AppendInt(l.frame[:0], int32(8+len(r.body)))
	l.frame = append(jute.AppendRequestHeader(l.frame, jute.RequestHeader{Xid: 1, Op: r.op}), r.body...)
	c.send(l.frame)
}

func (l *hotLoad) receive(c *meteredSocket, replies int, r hotRequest) {
	for replies != 0 || c.input.Len() > 0 {
		d := jute.NewDecoder(l.nextFrame(c))
		switch h := jute.DecodeReplyHeader(&d); {
		case h.Xid == messages.XidWatchEvent:
			l.events++
		case h.Err != r.code:
			l.t.Fatalf("%v returned %v, want %v", r.op, h.Err, r.code)
		case r.op == messages.OpMulti && jute.DecodeMultiHeader(&d).Op == messages.OpError:
			l.t.Fatal("a multi failed")
		default:
			replies--
		}
	}
}

func (l *hotLoad) wantEvents(n int) {
	if l.events != n {
		l.t.Fatalf("%d watch events, want %d", l.events, n)
	}
}

// round runs a hot path once for each request of the shape, and returns the number of operations.
func (l *hotLoad) round(p hotPath) int {
	operations := l.requests() * max(p.perRequest, 1)
	p.round(l)
	l.first += l.requests()
	l.clock.Advance(time.Duration(operations)*operationTime, nil)
	return operations
}
