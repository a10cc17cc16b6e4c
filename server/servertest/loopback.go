package servertest

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// loopback runs all members on 127.0.0.1. With Options.Faults, members in the test's process reach each other through proxies.
//
// With Production, the members have the same ports and different loopback addresses, because troupe init requires that.
type loopback struct {
	t        testing.TB
	faults   bool
	resolver *net.Resolver // nil without Options.DNS

	mu           sync.Mutex
	owners       map[string]*Member // by quorum or election port
	proxies      map[route]*Proxy
	dropped      map[[2]*Member]bool // by source and destination
	delays       map[[2]*Member]time.Duration
	disconnected map[*Member]bool
}

// route identifies the connections that one member opens to an address of another.
type route struct {
	from, to *Member
	address  string
}

func newLoopback(t testing.TB, o Options) *loopback {
	n := &loopback{
		t: t, faults: o.Faults, owners: map[string]*Member{}, proxies: map[route]*Proxy{},
		dropped: map[[2]*Member]bool{}, delays: map[[2]*Member]time.Duration{}, disconnected: map[*Member]bool{},
	}
	if o.DNS != nil {
		n.resolver = o.DNS.Resolver()
	}
	t.Cleanup(func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, p := range n.proxies {
			p.close()
		}
	})
	return n
}

func (n *loopback) add(m *Member) ports {
	n.t.Helper()
	if m.e.options.Profile == Production {
		return n.sharedPorts(m)
	}
	free := n.reserve(m.e, 4)
	p := ports{client: free[0], quorum: free[1], election: free[2], admin: free[3]}
	n.owners[strconv.Itoa(p.quorum)], n.owners[strconv.Itoa(p.election)] = m, m
	return p
}

// NeedAddress skips the test unless it can listen on a loopback address. macOS has only 127.0.0.1.
func NeedAddress(t testing.TB, ip string) {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(ip, "0"))
	if err != nil {
		t.Skipf("the test needs the loopback address %s: %v", ip, err)
	}
	_ = l.Close()
}

// sharedPorts returns the same ports for all members.
func (n *loopback) sharedPorts(m *Member) ports {
	n.t.Helper()
	NeedAddress(n.t, n.ip(m))
	if len(m.e.Members) > 0 {
		return m.e.Members[0].ports
	}
	free := n.reserve(m.e, 5)
	return ports{client: free[0], quorum: free[1], election: free[2], admin: free[3], metrics: free[4]}
}

func (n *loopback) reserve(e *Ensemble, count int) []int {
	n.t.Helper()
	free, release, err := freeport.Reserve(count)
	e.must(err)
	e.releases = append(e.releases, release)
	return free
}

func (*loopback) ip(m *Member) string {
	if m.e.options.Profile == Production {
		return fmt.Sprint("127.0.48.", 10+m.ID) // founders get their ids in the alphabetical order of their addresses
	}
	return "127.0.0.1"
}

func (*loopback) within(_ *Member, f func())  { localHost().do(f) }
func (*loopback) routeClient(*client.Options) {}

func (*loopback) dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (n *loopback) links(m *Member) link.Network {
	if !n.faults && n.resolver == nil {
		return nil
	}
	options := link.DefaultTCPOptions()
	options.Resolver = n.resolver
	if !n.faults {
		return link.NewTCP(options)
	}
	n.update(func() { delete(n.disconnected, m) })
	proxied := proxiedLinks{link.NewTCP(options), n, m}
	if n.resolver == nil {
		return proxied
	}
	return link.Resolving(proxied, engine.RealClock(), dns.Background(n.resolver.LookupHost))
}

func (n *loopback) disconnect(m *Member) { n.update(func() { n.disconnected[m] = true }) }

func (n *loopback) drop(from, to *Member, dropped bool) {
	n.update(func() { n.dropped[[2]*Member{from, to}] = dropped })
}

func (n *loopback) slow(from, to *Member, delay time.Duration) {
	n.update(func() { n.delays[[2]*Member{from, to}] = delay })
}

// update calls change with the mutex held, and then applies the current faults to all proxies.
func (n *loopback) update(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	for r, p := range n.proxies {
		down := n.disconnected[r.from] || n.disconnected[r.to]
		p.Refuse(down)
		if down {
			p.Cut()
		}
		p.Hold(n.dropped[[2]*Member{r.from, r.to}], n.dropped[[2]*Member{r.to, r.from}])
		p.Slow(n.delays[[2]*Member{r.from, r.to}])
	}
}

// proxy returns the proxy through which a member reaches an address.
func (n *loopback) proxy(from *Member, address string) (p *Proxy, err error) {
	_, port, _ := net.SplitHostPort(address)
	r := route{from, n.owners[port], address}
	if r.to == nil {
		return nil, fmt.Errorf("connect to %s: the address belongs to no member of the test's ensemble", address)
	}
	n.update(func() {
		if p = n.proxies[r]; p == nil {
			if p, err = newProxy(address, n.resolver, nil); err == nil {
				n.proxies[r] = p
			}
		}
	})
	return p, err
}

// proxiedLinks listens on real ports and dials through proxies.
type proxiedLinks struct {
	link.Network
	loopback *loopback
	from     *Member
}

func (l proxiedLinks) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	p, err := l.loopback.proxy(l.from, address)
	if err != nil {
		done(nil, err)
		return
	}
	l.Network.Dial(p.Address(), timeout, done)
}
