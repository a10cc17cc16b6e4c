package link

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// TCPOptions are what the kernel does for a connection between servers. Nagle's algorithm is always off.
type TCPOptions struct {
	// KeepAlive is how long a connection is idle before the kernel asks whether the other side is still there, and how long
	// it waits between two such questions; 0: it never asks.
	KeepAlive time.Duration
	// UnackedLimit is how long bytes may stay unacknowledged, or the other side may not read, before the kernel gives the
	// connection up (TCP_USER_TIMEOUT), where it can be told; 0: the kernel's own limit, which is many minutes. It must
	// be longer than a link may wait for its owner (Options.AdoptTimeout).
	UnackedLimit time.Duration
	// SASL lets servers authenticate each other; nil: they don't.
	SASL *SASL
	// Resolver finds the addresses of hosts; nil: the system's.
	Resolver *net.Resolver
}

// DefaultTCPOptions notice within seconds that the other side's machine is gone.
func DefaultTCPOptions() TCPOptions {
	return TCPOptions{KeepAlive: 5 * time.Second, UnackedLimit: 15 * time.Second}
}

// NewTCP is the real network, unencrypted: it belongs into a network that nobody else can reach.
func NewTCP(o TCPOptions) Network {
	n := tcpNetwork{o}
	return newSystemNetwork(o.Resolver, n.listen, n.dial)
}

type tcpNetwork struct{ opts TCPOptions }

// handshakeTimeout limits TLS and SASL on an accepted connection. The link's own HelloTimeout is usually shorter.
const handshakeTimeout = 10 * time.Second

func (n tcpNetwork) listen(address string) (engine.Acceptor, error) {
	return n.opts.listen(address, func(t engine.Transport) engine.Transport {
		if n.opts.SASL == nil {
			return t
		}
		return engine.Negotiation{FirstByte: handshakeTimeout, Timeout: handshakeTimeout}.Accept(t, n.opts.SASL.acceptPlain)
	})
}

// listen accepts connections with these options, and passes each of them through wrap.
func (o TCPOptions) listen(address string, wrap func(engine.Transport) engine.Transport) (engine.Acceptor, error) {
	return engine.ListenTCPFor("other servers", address, func(c *net.TCPConn) (engine.Transport, error) {
		o.apply(c)
		t, err := engine.NewTCPTransport(c)
		if err != nil {
			return nil, err
		}
		return wrap(t), nil
	})
}

func (n tcpNetwork) dial(address, resolved string, timeout time.Duration, done func(engine.Transport, error)) {
	dialTCP(address, resolved, timeout, n.opts, func(ctx context.Context, c *net.TCPConn) (engine.Transport, error) {
		if err := n.opts.SASL.dial(ctx, address, c); err != nil {
			_ = c.Close()
			return nil, err
		}
		return engine.NewTCPTransport(c)
	}, done)
}

// authenticationError is a dial's failure in TLS or SASL, after the connection was established.
type authenticationError struct{ error }

func (e authenticationError) Unwrap() error { return e.error }

// minAuthenticationTimeout is the least time for TLS and SASL, which take up to four round trips after the connection is established. The
// dial timeout is short only because the kernel repeats an unanswered SYN too rarely.
const minAuthenticationTimeout = 2 * time.Second

// dialTCP connects on a goroutine of its own, within the timeout, and prepares the connection there. prepare owns the connection, also when
// it fails.
func dialTCP(address, resolved string, timeout time.Duration, o TCPOptions,
	prepare func(context.Context, *net.TCPConn) (engine.Transport, error), done func(engine.Transport, error),
) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		var t engine.Transport
		c, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", resolved)
		if err == nil {
			tcp := c.(*net.TCPConn)
			o.apply(tcp)
			ctx, cancel := context.WithTimeout(context.Background(), max(timeout, minAuthenticationTimeout))
			defer cancel()
			if t, err = prepare(ctx, tcp); err != nil {
				err = authenticationError{err}
			}
		}
		if err != nil {
			done(nil, fmt.Errorf("connect to %s: %w", address, err))
			return
		}
		done(t, nil)
	}()
}

// apply sets the options. A kernel that knows one of them not leaves the link to its own deadlines.
func (o TCPOptions) apply(c *net.TCPConn) {
	_ = c.SetKeepAliveConfig(net.KeepAliveConfig{
		Enable: o.KeepAlive > 0, Idle: o.KeepAlive, Interval: o.KeepAlive, Count: keepAliveProbes,
	})
	if o.UnackedLimit > 0 {
		setUnackedLimit(c, o.UnackedLimit)
	}
}

// keepAliveProbes is how many questions in a row may stay unanswered.
const keepAliveProbes = 3
