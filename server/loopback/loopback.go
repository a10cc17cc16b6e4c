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
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.accepted == nil || l.closed {
				return nil, errNotServing
			}
			ours, theirs := net.Pipe()
			l.accepted(newTransport(theirs, net.JoinHostPort(address, "0"), via, ids))
			return ours, nil
		},
		KeepSession: true,
	})
}
