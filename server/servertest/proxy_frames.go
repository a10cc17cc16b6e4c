package servertest

import (
	"bufio"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// Frame is a frame of the client protocol.
type Frame struct {
	Body      []byte // without the length prefix
	Handshake bool   // it is the first frame in its direction
}

// A Hook returns the body to forward in place of a frame, or nil to drop the frame. It may block, which holds its direction.
type Hook func(Frame) []byte

// Hooks intercept one connection. Each may be nil. Request and Reply run on different goroutines, and Reply also receives watch events.
type Hooks struct {
	Request, Reply Hook
	// End is called last, after the client or ProxyConn.Close has closed the connection.
	End func()
}

// NewFrameProxy is like NewProxy, but calls intercept for each connection of the client protocol, and passes its frames through the
// returned hooks. Other connections, such as those of four-letter words, HTTP and TLS, are forwarded unchanged, as are all
// connections if intercept is nil.
//
// If the server closes a connection, the client receives the end of the stream, and its remaining requests still reach the hook.
func NewFrameProxy(t testing.TB, target string, intercept func(*ProxyConn) Hooks) *Proxy {
	t.Helper()
	p, err := newProxy(target, nil, intercept)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.close)
	return p
}

// ProxyConn lets hooks act on their connection. Its methods may be called on any goroutine.
type ProxyConn struct {
	near, far     net.Conn
	muted, closed atomic.Bool
	repliesEnded  chan struct{}
}

// Close closes both sides. No further frame reaches a hook.
func (c *ProxyConn) Close() {
	c.closed.Store(true)
	_ = c.near.Close()
	_ = c.far.Close()
}

// Mute drops all further frames from the server without calling the hook, and hides the end of its stream.
func (c *ProxyConn) Mute() { c.muted.Store(true) }

// EndReplies is like Mute, but the client receives the end of the stream.
func (c *ProxyConn) EndReplies() {
	c.Mute()
	if tcp, ok := c.near.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
}

// RepliesEnded returns a channel that is closed once the server's stream has ended and the hook for replies has returned.
func (c *ProxyConn) RepliesEnded() <-chan struct{} { return c.repliesEnded }

// Reply sends a frame with the given body to the client.
func (c *ProxyConn) Reply(body []byte) { _, _ = c.near.Write(jutetest.Frame(body)) }

// isClientProtocol waits for the first byte. Only the length prefix of a handshake starts with zero.
func isClientProtocol(requests *bufio.Reader) bool {
	first, err := requests.Peek(1)
	return err == nil && first[0] == 0
}

// forwardFrames forwards both directions through the hooks until they have ended.
func (p *Proxy) forwardFrames(near, far net.Conn, requests io.Reader) {
	c := &ProxyConn{near: near, far: far, repliesEnded: make(chan struct{})}
	hooks := p.intercept(c)
	var both sync.WaitGroup
	both.Go(func() {
		p.pump(frames(requests), &p.requests, hooked(far, hooks.Request, c.closed.Load))
		_ = far.Close()
	})
	both.Go(func() {
		defer close(c.repliesEnded)
		dropped := func() bool { return c.closed.Load() || c.muted.Load() }
		p.pump(frames(bufio.NewReader(far)), &p.replies, hooked(near, hooks.Reply, dropped))
		if !dropped() {
			c.EndReplies()
		}
	})
	both.Wait()
	if hooks.End != nil {
		hooks.End()
	}
}

func frames(from io.Reader) func() ([]byte, error) {
	return func() ([]byte, error) {
		body, err := jutetest.ReadFrame(from, jutetest.MaxFrame)
		if err != nil {
			return nil, err // without the incomplete frame
		}
		return body, nil
	}
}

// hooked returns a function that passes a frame through the hook and writes the result.
func hooked(to io.Writer, hook Hook, dropped func() bool) func(body []byte) {
	first := true
	return func(body []byte) {
		if hook != nil && !dropped() {
			body = hook(Frame{Body: body, Handshake: first})
		}
		first = false
		if body != nil && !dropped() {
			_, _ = to.Write(jutetest.Frame(body))
		}
	}
}
