package loopback

import (
	"context"
	"errors"
	"net"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Listener is an engine.Acceptor for in-process connections. The zero value is ready to use.
type Listener struct {
	mu       sync.Mutex
	accepted func(engine.Transport)
	closed   bool
}

var errNotServing = errors.New("this server is not currently serving clients")

// Start implements engine.Acceptor.
func (l *Listener) Start(accepted func(engine.Transport), _ func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted = accepted
}

// Addr implements engine.Acceptor. It returns a description, because there is no port.
func (l *Listener) Addr() string { return "this process" }

// Close implements engine.Acceptor. Later connections are rejected.
func (l *Listener) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}

type viaKey struct{}

// WithVia returns a context for Connect that names the connecting part of the server, such as "console". Client lists show this name.
func WithVia(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, viaKey{}, name)
}

// Connect opens a session with the given identities. address is the client's IP address.
func (l *Listener) Connect(ctx context.Context, address string, ids []messages.Identity) (*client.Client, error) {
	return l.ConnectWatcher(ctx, address, ids, nil)
}

// ConnectWatcher is like Connect, and calls onEvent for watch events. See client.Options.
func (l *Listener) ConnectWatcher(
	ctx context.Context, address string, ids []messages.Identity, onEvent func(client.Event),
) (*client.Client, error) {
	via, _ := ctx.Value(viaKey{}).(string)
	return client.Connect(ctx, client.Options{
		Servers: []string{"127.0.0.1"}, Wait: true, OnEvent: onEvent,
		Dial: func(context.Context, string) (net.Conn, error) {
			return l.open(net.JoinHostPort(address, "0"), via, ids)
		},
		KeepSession: true,
	})
}

// Dial opens a connection for the client address remote, with the given identities. The connection is closed when ctx ends, and no write
// that starts after that succeeds.
func (l *Listener) Dial(ctx context.Context, remote string, ids []messages.Identity) (net.Conn, error) {
	conn, err := l.open(remote, "", ids)
	if err != nil {
		return nil, err
	}
	return &revocableConn{Conn: conn, ctx: ctx, stop: context.AfterFunc(ctx, func() { _ = conn.Close() })}, nil
}

func (l *Listener) open(remote, via string, ids []messages.Identity) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.accepted == nil || l.closed {
		return nil, errNotServing
	}
	ours, theirs := net.Pipe()
	l.accepted(newTransport(theirs, remote, via, ids))
	return ours, nil
}

// revocableConn checks its context before each write, because context.AfterFunc closes the connection only some time later.
type revocableConn struct {
	net.Conn
	ctx  context.Context
	stop func() bool
}

func (c *revocableConn) Write(b []byte) (int, error) {
	if c.ctx.Err() != nil {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func (c *revocableConn) Close() error {
	c.stop()
	return c.Conn.Close()
}
