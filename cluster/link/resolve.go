package link

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/messages"
)

// Host names are resolved through a cache of the last known addresses (actors/security/dns), so an unresolvable name does not stop the
// server. Every attempt repeats the lookup, but waits at most 50 ms for it if an address is known, and the lookup continues after the dial
// timeout. Reverse lookups for TLS, and Kerberos host names, are cached in the same manner. The peer resolves all members ahead of need
// (cluster/names.go).
//
// A remembered address may have a new owner. The Hello protects against another member there, and checkStaleAddress against a server of
// another ensemble, or one that has never been a member and may be about to bootstrap another ensemble. The cache is not stored: after a
// restart, nothing suggests that the addresses are still the same.

const (
	// listenWait is how long after the start of a name's first lookup Listen still waits for it, so that a server with a working name
	// service reports a port conflict at startup. The lookup continues, and a later Listen uses its result.
	listenWait = 250 * time.Millisecond
	// fallbackDelay is how long one address of a host may take to connect before the next one is dialed too, as in package net.
	fallbackDelay = 300 * time.Millisecond
)

// Resolving wraps a network so that it dials and binds the last known addresses of host names. lookup returns the addresses of a host.
// Listen never waits: it returns a *net.DNSError until the name has resolved. NewTCP and NewTLS already resolve names in this manner.
func Resolving(n Network, clock engine.Clock, lookup dns.Lookup) Network {
	names := dns.NewCache(dns.Clock{
		Now:   func() time.Duration { return time.Duration(clock.MonoUs()) * time.Microsecond },
		After: func(d time.Duration, f func()) { clock.After(d, f) },
	}, lookup)
	dial := func(_, resolved string, timeout time.Duration, done func(engine.Transport, error)) {
		n.Dial(resolved, timeout, done)
	}
	return &resolvingNetwork{names: names, clock: clock, listen: n.Listen, dial: dial}
}

// Names returns the cache of a network's host names, or nil if the network does not come from this package.
func Names(n Network) *dns.Cache {
	switch n := n.(type) {
	case *resolvingNetwork:
		return n.names
	case *severalNetwork:
		return Names(n.Network)
	}
	return nil
}

// checkStaleAddress returns an error if a last known address has led to a server that may belong to another ensemble, which happens when
// a pod's address is reused. A server with a new directory would be taken for a member that has lost its disk. If it is one, it connects by
// itself. If the server has another ensemble id, the address is forgotten, because calls do not check that id.
func (d *Dial) checkStaleAddress(peer *messages.Credentials) (err error) {
	names := Names(d.Network)
	// A server knows whether it is empty only after it has loaded its data, but it knows from the start whether it has been a member.
	lacksID := !peer.Roster.Confirmed && !peer.Empty && peer.Member
	if names == nil || lacksID {
		return nil
	}
	if own := d.Gate.Credentials().Roster; !own.Confirmed || own.Ensemble == peer.Roster.Ensemble {
		return nil
	}
	for address := range strings.SplitSeq(d.Address, addressSeparator) {
		host, _, _ := splitName(address)
		if r := names.Peek(host); r.Err == nil || len(r.Values) == 0 {
			continue
		}
		if peer.Roster.Confirmed {
			names.Discard(host)
		}
		err = fmt.Errorf("%s does not resolve, and the server at its last known address does not have this ensemble's id", host)
	}
	return err
}

// dialFunc connects to resolved, which is one ip:port of address. Errors, TLS and SASL use the host name in address.
type dialFunc func(address, resolved string, timeout time.Duration, done func(engine.Transport, error))

type resolvingNetwork struct {
	names      *dns.Cache
	clock      engine.Clock
	listen     func(resolved string) (engine.Acceptor, error)
	dial       dialFunc
	listenWait time.Duration
}

// systemNames is shared by all networks that use the system's resolver, so that a server that has just joined an ensemble keeps the
// addresses that it found while joining.
var systemNames = dns.NewCache(dns.Clock{}, dns.Background(func(ctx context.Context, host string) ([]string, error) {
	return net.DefaultResolver.LookupHost(ctx, host)
}))

// newSystemNetwork creates a network on the machine's clock. A nil resolver is the system's.
func newSystemNetwork(resolver *net.Resolver, listen func(string) (engine.Acceptor, error), dial dialFunc) Network {
	names := systemNames
	if resolver != nil {
		names = dns.NewCache(dns.Clock{}, dns.Background(resolver.LookupHost))
	}
	return &resolvingNetwork{names: names, clock: engine.RealClock(), listen: listen, dial: dial, listenWait: listenWait}
}

// splitName returns the host name and port of an address. It reports false if there is nothing to resolve.
func splitName(address string) (host, port string, ok bool) {
	host, port, err := net.SplitHostPort(address)
	_, notIP := netip.ParseAddr(host)
	return host, port, err == nil && host != "" && notIP != nil
}

// Listen implements Network.
func (n *resolvingNetwork) Listen(address string) (engine.Acceptor, error) {
	host, port, ok := splitName(address)
	if !ok {
		return n.listen(address)
	}
	r := n.names.Refresh(host)
	if r.Pending && r.Age < n.listenWait {
		results := make(chan dns.Result, 1)
		n.names.Get(host, n.listenWait-r.Age, func(r dns.Result) { results <- r })
		r = <-results
	}
	if len(r.Values) == 0 {
		return nil, fmt.Errorf("listen on %s for other servers: %w", address, r.Err)
	}
	return n.listen(net.JoinHostPort(r.Values[0], port))
}

// Dial implements Network.
func (n *resolvingNetwork) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	host, port, ok := splitName(address)
	if !ok {
		n.dial(address, address, timeout, done)
		return
	}
	n.names.Get(host, timeout, func(r dns.Result) {
		if len(r.Values) == 0 {
			done(nil, fmt.Errorf("connect to %s: dial tcp: %w", address, r.Err))
			return
		}
		d := &hostDial{network: n, address: address, port: port, timeout: timeout, host: r, done: done}
		d.start(0)
	})
}

// hostDial tries the addresses of one host in order. The next attempt starts when the previous one fails or after fallbackDelay.
type hostDial struct {
	network       *resolvingNetwork
	address, port string
	timeout       time.Duration // of each attempt
	host          dns.Result
	done          func(engine.Transport, error)

	mu              sync.Mutex
	started, failed int
	connected       bool
	err             error // of the first address
}

// start dials address i, unless that has happened already or is no longer needed.
func (d *hostDial) start(i int) {
	d.mu.Lock()
	due := i == d.started && i < len(d.host.Values) && !d.connected
	if due {
		d.started++
	}
	d.mu.Unlock()
	if !due {
		return
	}
	if i+1 < len(d.host.Values) {
		d.network.clock.After(fallbackDelay, func() { d.start(i + 1) })
	}
	d.network.dial(d.address, net.JoinHostPort(d.host.Values[i], d.port), d.timeout, func(t engine.Transport, err error) {
		d.finished(i, t, err)
	})
}

func (d *hostDial) finished(i int, t engine.Transport, err error) {
	d.mu.Lock()
	first := err == nil && !d.connected
	d.connected = d.connected || first
	if err != nil {
		d.failed++
	}
	if i == 0 {
		d.err = err
	}
	exhausted := d.failed == len(d.host.Values)
	d.mu.Unlock()
	switch {
	case first:
		d.done(t, nil)
	case err == nil:
		t.Close()
	case !exhausted:
		d.start(i + 1)
	case d.host.Err != nil:
		d.done(nil, fmt.Errorf("%w (at the last known address, because the host name does not resolve)", d.err))
	default:
		d.done(nil, d.err)
	}
}
