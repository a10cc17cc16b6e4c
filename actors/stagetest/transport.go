package stagetest

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/relay"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// pingInterval is how often the kit pings on behalf of a stage's Go client, on the test's clock.
const pingInterval = 500 * time.Millisecond

// acceptor passes the connections of the test's clients and of the stages to a server's listener.
type acceptor struct {
	engine.Acceptor
	accepted   func(engine.Transport)
	backlog    []engine.Transport  // stages that have connected before Start
	identities []messages.Identity // of the client that is connecting; nil for an ordinary client
}

// Start implements engine.Acceptor.
func (a *acceptor) Start(accepted func(engine.Transport), failed func(error)) {
	a.accepted = accepted
	for _, t := range a.backlog {
		accepted(t)
	}
	a.backlog = nil
	a.Acceptor.Start(func(t engine.Transport) {
		if a.identities != nil {
			t = &identified{t, a.identities}
		}
		accepted(t)
	}, failed)
}

// acceptStage passes a stage's connection to the listener, which may start later than the stage.
func (a *acceptor) acceptStage(t engine.Transport) {
	if a.accepted == nil {
		a.backlog = append(a.backlog, t)
		return
	}
	a.accepted(t)
}

// identified is a transport whose client has already proved its identities. The server uses transports as map keys.
type identified struct {
	engine.Transport
	ids []messages.Identity
}

// Identities returns the identities, which the connection actor treats as authenticated.
func (t *identified) Identities() []messages.Identity { return t.ids }

// dialForStage is the server's custom.Dialer. It is called on the goroutines of a stage.
func (in *instance) dialForStage(ctx context.Context, remote string, ids []messages.Identity) (io.ReadWriteCloser, error) {
	in.process.world.hasGoClients.Store(true)
	t := &stageTransport{process: in.process, remote: remote, in: jute.Splitter{Limit: 1 << 30}, out: jute.Splitter{Limit: 1 << 30}}
	t.conn = relay.New("", "", func(event any) { t.step(func() { t.fromClient(ctx, event) }) })
	t.step(func() { in.acceptor.acceptStage(&identified{t, ids}) })
	context.AfterFunc(ctx, func() { _ = t.conn.Close() })
	return t.conn, nil
}

// stageTransport connects the Go client of a stage, which runs in real time, to a server on the test's clock. The client cannot know that
// this clock has advanced, so the transport keeps the session alive with pings of its own, and removes their replies.
//
// Except for conn, the fields belong to the test's goroutine.
type stageTransport struct {
	process *process
	remote  string
	conn    *relay.Conn

	in, out  jute.Splitter
	received func([]byte, error)
	pending  []byte // complete frames that the server has not read
	paused   bool
	ready    bool // the server has answered the connect request
	closed   bool // by either side
	reported bool // the server has been notified of the end
	pings    int  // the transport's own pings that have no reply yet
}

func (t *stageTransport) step(f func()) { t.process.schedule(step{run: f}) }

func (t *stageTransport) fromClient(ctx context.Context, event any) {
	switch e := event.(type) {
	case relay.Output:
		if ctx.Err() != nil || t.in.Feed(e) != nil {
			t.Close()
			return
		}
		for frame, ok := t.in.Next(); ok; frame, ok = t.in.Next() {
			t.pending = append(t.pending, jutetest.Frame(frame)...)
		}
		t.conn.Flushed()
		t.deliver()
	case relay.Closed:
		t.Close()
	}
}

func (t *stageTransport) deliver() {
	switch {
	case t.received == nil || t.reported:
	case t.closed:
		t.reported = true
		t.received(nil, nil)
	case !t.paused && len(t.pending) > 0:
		chunk := t.pending
		t.pending = nil
		t.received(chunk, nil)
	}
}

func (t *stageTransport) ping() {
	if t.closed {
		return
	}
	t.pings++
	t.pending = append(t.pending, jutetest.Ping()...)
	t.deliver()
	t.process.After(pingInterval, t.ping)
}

// Remote implements engine.Transport.
func (t *stageTransport) Remote() string { return t.remote }

// Start implements engine.Transport.
func (t *stageTransport) Start(received func([]byte, error)) {
	t.received = received
	t.step(t.deliver)
}

// TryWrite implements engine.Transport. It always accepts all bytes.
func (t *stageTransport) TryWrite(b []byte) (int, error) {
	if t.closed || t.out.Feed(bytes.Clone(b)) != nil {
		return 0, net.ErrClosed
	}
	for frame, ok := t.out.Next(); ok; frame, ok = t.out.Next() {
		if !t.ready {
			t.ready = true
			t.process.After(pingInterval, t.ping)
		} else if t.pings > 0 && int32(binary.BigEndian.Uint32(frame)) == messages.XidPing {
			t.pings--
			continue
		}
		t.conn.Deliver(jutetest.Frame(frame))
	}
	return len(b), nil
}

// WriteRest implements engine.Transport.
func (t *stageTransport) WriteRest(b []byte, done func(error)) {
	_, err := t.TryWrite(b)
	t.step(func() { done(err) })
}

// Pause implements engine.Transport.
func (t *stageTransport) Pause(stop bool) {
	t.paused = stop
	t.step(t.deliver)
}

// Close implements engine.Transport.
func (t *stageTransport) Close() {
	t.closed = true
	t.conn.End()
	t.step(t.deliver)
}
