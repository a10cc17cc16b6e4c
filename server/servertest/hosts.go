package servertest

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server/client"
)

// separateHosts gives each member its own host, and the test's clients another. The test's process forwards all IP packets between the
// hosts, so it can drop or delay them for each pair and direction.
type separateHosts struct {
	hosts []*host   // by hostID
	wires [][]*wire // by source and destination
	done  chan struct{}
	busy  sync.WaitGroup
}

// wire is one direction between two hosts.
type wire struct {
	dropped atomic.Bool
	delay   atomic.Int64 // in nanoseconds
	queue   chan delayedPacket
}

type delayedPacket struct {
	due  time.Time
	data []byte
}

// hostID returns the index of a member's host. Nil stands for the clients.
func hostID(m *Member) int {
	if m == nil {
		return 0
	}
	return m.ID
}

func hostIP(id int) netip.Addr { return netip.AddrFrom4([4]byte{10, 77, 0, byte(10 + id)}) }

func newSeparateHosts(members int) (*separateHosts, error) {
	n := &separateHosts{done: make(chan struct{}), wires: make([][]*wire, members+1)}
	for id := range members + 1 {
		h, err := newSeparateHost(id)
		if err != nil {
			n.close()
			return nil, err
		}
		n.hosts = append(n.hosts, h)
	}
	for from := range n.hosts {
		for to := range n.hosts {
			w := &wire{queue: make(chan delayedPacket, 4096)}
			n.wires[from] = append(n.wires[from], w)
			n.busy.Go(func() { n.deliverDelayed(w, to) })
		}
		n.busy.Go(func() { n.forward(from) })
	}
	return n, nil
}

func (n *separateHosts) close() {
	close(n.done)
	for _, h := range n.hosts {
		h.close()
	}
	n.busy.Wait()
}

// forward routes the packets that a host sends, until the host is closed.
func (n *separateHosts) forward(from int) {
	buf := make([]byte, 64<<10)
	for {
		size, err := n.hosts[from].tun.Read(buf)
		if err != nil {
			return
		}
		if size < 20 || buf[0]>>4 != 4 { // not IPv4
			continue
		}
		to := int(buf[19]) - 10
		if to < 0 || to >= len(n.hosts) || hostIP(to) != netip.AddrFrom4([4]byte(buf[16:20])) {
			continue
		}
		w := n.wires[from][to]
		delay := time.Duration(w.delay.Load())
		switch {
		case w.dropped.Load():
		case delay > 0 || len(w.queue) > 0: // a packet does not overtake the queue
			select {
			case w.queue <- delayedPacket{time.Now().Add(delay), slices.Clone(buf[:size])}:
			default: // like a router, a wire drops packets when its queue is full
			}
		default:
			n.deliver(to, buf[:size])
		}
	}
}

func (n *separateHosts) deliverDelayed(w *wire, to int) {
	for {
		select {
		case p := <-w.queue:
			select {
			case <-time.After(time.Until(p.due)):
			case <-n.done:
				return
			}
			if !w.dropped.Load() {
				n.deliver(to, p.data)
			}
		case <-n.done:
			return
		}
	}
}

func (n *separateHosts) deliver(to int, packet []byte) {
	_, _ = n.hosts[to].tun.Write(packet) // TCP retransmits a packet that the host cannot accept
}

func (*separateHosts) add(m *Member) ports {
	p := ports{client: 2181, quorum: 2888, election: 3888, admin: 8080}
	if m.e.options.Profile == Production {
		p.client, p.metrics = 2281, 7000
	}
	return p
}

func (*separateHosts) ip(m *Member) string             { return hostIP(m.ID).String() }
func (n *separateHosts) within(m *Member, f func())    { n.hosts[hostID(m)].do(f) }
func (n *separateHosts) routeClient(o *client.Options) { o.Dial = n.dial }

// Only processes run on separate hosts, and they use neither of these.
func (*separateHosts) links(*Member) link.Network { return nil }
func (*separateHosts) disconnect(*Member)         {}

func (n *separateHosts) dial(ctx context.Context, address string) (conn net.Conn, err error) {
	if failed := n.hosts[hostID(nil)].inNetwork(func() { conn, err = new(net.Dialer).DialContext(ctx, "tcp", address) }); failed != nil {
		return nil, failed
	}
	return conn, err
}

func (n *separateHosts) drop(from, to *Member, dropped bool) {
	n.wires[hostID(from)][hostID(to)].dropped.Store(dropped)
}

func (n *separateHosts) slow(from, to *Member, delay time.Duration) {
	n.wires[hostID(from)][hostID(to)].delay.Store(int64(delay))
}
