package servertest

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server/client"
)

// network connects the members with each other and with the test's clients.
type network interface {
	add(m *Member) ports // is called once for each member
	ip(m *Member) string
	// within calls f where the member runs, so that a process that f starts belongs to the member's host.
	within(m *Member, f func())
	dial(ctx context.Context, address string) (net.Conn, error)
	routeClient(o *client.Options)
	// links returns the network for a member that is about to start in the test's process; nil selects the server's own.
	links(m *Member) link.Network
	// disconnect breaks the connections between a member in the test's process and the others, until the next call of links.
	disconnect(m *Member)
	drop(from, to *Member, dropped bool)
	slow(from, to *Member, delay time.Duration)
}

func newNetwork(t testing.TB, o Options, _ int) network {
	t.Helper()
	return newLoopback(t, o)
}

// Dial opens a TCP connection from the host of the test's clients. It may be called on any goroutine.
func (e *Ensemble) Dial(ctx context.Context, address string) (net.Conn, error) {
	return e.network.dial(ctx, address)
}

// Drop silently stops the traffic from one member to another, in that direction only, until Heal is called.
func (e *Ensemble) Drop(from, to *Member) {
	e.t.Helper()
	e.needFaults()
	e.network.drop(from, to, true)
}

// Partition silently stops the traffic between two members until Heal is called.
func (e *Ensemble) Partition(a, b *Member) {
	e.t.Helper()
	e.Drop(a, b)
	e.Drop(b, a)
}

// Isolate partitions a member from all others until Heal is called. Clients still reach the member.
func (e *Ensemble) Isolate(m *Member) {
	e.t.Helper()
	for _, other := range e.Members {
		if other != m {
			e.Partition(m, other)
		}
	}
	m.isolated = true
}

// SlowLink delays the traffic between two members by the given time in each direction, until Heal is called.
func (e *Ensemble) SlowLink(a, b *Member, delay time.Duration) {
	e.t.Helper()
	e.needFaults()
	e.network.slow(a, b, delay)
	e.network.slow(b, a, delay)
}

// Heal ends all faults of the network.
func (e *Ensemble) Heal() {
	for _, from := range e.Members {
		from.isolated = false
		for _, to := range e.Members {
			e.network.drop(from, to, false)
			e.network.slow(from, to, 0)
		}
	}
}

func (e *Ensemble) needFaults() {
	e.t.Helper()
	if !e.options.Faults {
		e.t.Fatal(errNoFaults)
	}
}
