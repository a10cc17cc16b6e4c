package loopback

import (
	"errors"
	"io"
	"net"
	"sync"

	"github.com/troupekeeper/troupe/messages"
)

// transport is the server's end of a pipe.
type transport struct {
	conn   net.Conn
	remote string
	via    string
	ids    []messages.Identity

	mu     sync.Mutex
	resume *sync.Cond
	paused bool
	closed bool
}

func newTransport(conn net.Conn, remote, via string, ids []messages.Identity) *transport {
	t := &transport{conn: conn, remote: remote, via: via, ids: ids}
	t.resume = sync.NewCond(&t.mu)
	return t
}

// Identities returns the client's identities. The connection actor treats them as authenticated.
func (t *transport) Identities() []messages.Identity { return t.ids }

// Via returns the part of the server that opened the connection; see WithVia.
func (t *transport) Via() string { return t.via }

// Remote implements engine.Transport, like the methods below.
func (t *transport) Remote() string { return t.remote }

// chunkBytes is the size of one read.
const chunkBytes = 64 << 10

func (t *transport) Start(received func(chunk []byte, err error)) {
	go func() {
		for {
			t.mu.Lock()
			for t.paused && !t.closed {
				t.resume.Wait()
			}
			t.mu.Unlock()
			chunk := make([]byte, chunkBytes)
			n, err := t.conn.Read(chunk)
			if n > 0 {
				received(chunk[:n:n], nil)
			}
			if err != nil {
				if errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) {
					err = nil
				}
				received(nil, err)
				return
			}
		}
	}()
}

// TryWrite leaves everything to WriteRest, because a write to a pipe blocks until the other side reads.
func (t *transport) TryWrite([]byte) (int, error) { return 0, nil }

func (t *transport) WriteRest(b []byte, done func(err error)) {
	go func() {
		_, err := t.conn.Write(b)
		done(err)
	}()
}

func (t *transport) Pause(stop bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.paused = stop
	t.resume.Broadcast()
}

func (t *transport) Close() {
	t.mu.Lock()
	t.closed = true
	t.resume.Broadcast()
	t.mu.Unlock()
	_ = t.conn.Close()
}
