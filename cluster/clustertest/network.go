package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

// Network connects hosts. All fields may be changed at any time.
type Network struct {
	// Buffer is how many bytes of one direction of a connection are under way or unread before writing has to wait.
	Buffer int
	// Delay is how long bytes from one host to another are under way; nil: no time. Order is kept whatever it says.
	Delay func(from, to string) time.Duration
	// MaxBackoff is TCP's longest pause between retransmissions, which prolongs a stall. With 0, bytes arrive as soon as the stall ends.
	MaxBackoff time.Duration

	steps  *actortest.Steps
	clock  engine.Clock
	rand   *rand.Rand // cuts streams into chunks; nil: what has come arrives at once
	hosts  map[string]*Host
	byIP   map[string]*Host
	conns  []*Conn // those that have not ended on both sides
	resets []*end  // the ends of broken connections that a partition keeps from noticing
	paths  map[path]*state
	dialed int
}

// path is one direction between two hosts.
type path struct{ from, to string }

// state is what is wrong with it.
type state struct {
	stalled, refused bool
	bytesPerSecond   int // of each connection; 0: no limit
	maxWrite         int // bytes; 0: no limit
}

// defaultBuffer is about what two sockets hold.
const defaultBuffer = 128 << 10

// NewNetwork makes one on a dispatcher and a clock. With a seed other than 0 streams arrive in chunks of random sizes, and
// what was under way when a process crashed arrives or not.
func NewNetwork(steps *actortest.Steps, clock engine.Clock, seed uint64) *Network {
	n := &Network{Buffer: defaultBuffer, steps: steps, clock: clock, hosts: map[string]*Host{}, paths: map[path]*state{}}
	n.byIP = map[string]*Host{}
	if seed != 0 {
		n.rand = rand.New(rand.NewPCG(seed, 2))
	}
	return n
}

// Host is the host of that name, which is made if there is none. Its addresses are name:port.
func (n *Network) Host(name string) *Host {
	h := n.hosts[name]
	if h == nil {
		h = &Host{net: n, name: name, listeners: map[string]*listener{}}
		h.ip = fmt.Sprintf("10.0.%d.%d", len(n.byIP)/250, len(n.byIP)%250+1)
		n.hosts[name], n.byIP[h.ip] = h, h
	}
	return h
}

func (n *Network) path(from, to string) *state {
	p := n.paths[path{from, to}]
	if p == nil {
		p = &state{}
		n.paths[path{from, to}] = p
	}
	return p
}

// Stall lets nothing through from one host to the other until Heal. Bytes wait, dials in either direction time out.
func (n *Network) Stall(from, to string) { n.path(from, to).stalled = true }

// Heal ends a Stall: what has waited arrives. A dial that was under way is lost all the same.
func (n *Network) Heal(from, to string) {
	for _, c := range n.conns {
		if e := c.endOf(from); e != nil && e.out.to.host.name == to {
			e.out.awaitRetransmission()
		}
	}
	n.path(from, to).stalled = false
	n.wake()
}

// Partition stalls both directions between each host of the one side and each of the other.
func (n *Network) Partition(side, other []string) {
	for _, a := range side {
		for _, b := range other {
			n.Stall(a, b)
			n.Stall(b, a)
		}
	}
}

// Throttle limits the bandwidth of each connection from one host to the other, so that its queue grows. 0 removes the limit.
func (n *Network) Throttle(from, to string, bytesPerSecond int) {
	n.path(from, to).bytesPerSecond = bytesPerSecond
}

// LoseLarge loses the large packets from one host to the other, as a wrong MTU does. A connection stalls at its first write of more than
// maxBytes, while other connections and new ones work. 0 ends the fault.
func (n *Network) LoseLarge(from, to string, maxBytes int) {
	n.path(from, to).maxWrite = maxBytes
	n.wake()
}

// HealAll ends every Stall, Refuse, Throttle and LoseLarge.
func (n *Network) HealAll() {
	for _, c := range n.conns {
		c.pipes[0].awaitRetransmission()
		c.pipes[1].awaitRetransmission()
	}
	for _, p := range n.paths {
		*p = state{} // pipes keep the pointer
	}
	n.wake()
}

// Refuse turns away, or no longer turns away, dials from one host to the other. Connections that exist stay.
func (n *Network) Refuse(from, to string, refuse bool) { n.path(from, to).refused = refuse }

// Reachable reports whether a dial from one host would get a response from the other.
func (n *Network) Reachable(from, to string) bool {
	return !n.Host(from).vanished && !n.Host(to).vanished && !n.path(from, to).stalled && !n.path(to, from).stalled
}

// Impaired reports whether the path from one host to the other has any fault.
func (n *Network) Impaired(from, to string) bool { return *n.path(from, to) != state{} }

// Conns are the connections that have not ended on both sides, in the order in which they were dialled.
func (n *Network) Conns() []*Conn { return slices.Clone(n.conns) }

func (n *Network) wake() {
	n.deliverResets()
	for _, c := range n.conns {
		c.pipes[0].schedule()
		c.pipes[1].schedule()
	}
}

func (n *Network) delay(from, to string) time.Duration {
	if n.Delay == nil {
		return 0
	}
	return n.Delay(from, to)
}

// Host is one server's place in the network: a link.Network.
type Host struct {
	// DNS is how this host's name lookups behave. It may be changed at any time.
	DNS DNS

	ip        string
	net       *Network
	name      string
	listeners map[string]*listener
	life      int // counts crashes: what belongs to an earlier life does nothing any more
	vanished  bool
}

// Name is the host part of its addresses.
func (h *Host) Name() string { return h.name }

// Listen implements link.Network. The address must be on this host.
func (h *Host) Listen(address string) (engine.Acceptor, error) {
	if port, ok := strings.CutPrefix(address, h.ip+":"); ok {
		address = h.name + ":" + port
	}
	name, err := split(address)
	switch {
	case err != nil:
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	case name != h.name:
		return nil, fmt.Errorf("listen on %s: this host is %s", address, h.name)
	case h.listeners[address] != nil:
		return nil, fmt.Errorf("listen on %s: address already in use", address)
	}
	l := &listener{host: h, address: address}
	h.listeners[address] = l
	return l, nil
}

// split is the host of an address. (Package net has one too, but this file is to stay clear of real networks.)
func split(address string) (name string, err error) {
	i := strings.LastIndexByte(address, ':')
	if i <= 0 {
		return "", errors.New("the address is not host:port")
	}
	return address[:i], nil
}

// Errors of Dial, as the kernel's.
var (
	errTimeout = errors.New("i/o timeout")
	errRefused = syscall.ECONNREFUSED
	errNoHost  = errors.New("no such host")
)

// dial connects to an address whose host is an IP address, or a name that resolves immediately.
func (h *Host) dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	n, life := h.net, h.life
	end := func(t engine.Transport, err error) {
		if h.life == life {
			done(t, err)
		}
	}
	fail := func(after time.Duration, err error) {
		n.later(after, func() { end(nil, fmt.Errorf("connect to %s: %w", address, err)) })
	}
	name, err := split(address)
	if err != nil {
		fail(0, err)
		return
	}
	if to := n.byIP[name]; to != nil {
		name, address = to.name, to.name+address[len(name):]
	}
	there, back := n.delay(h.name, name), n.delay(name, h.name)
	n.later(min(there, timeout), func() {
		to := n.hosts[name]
		switch {
		case h.life != life:
		case to == nil:
			fail(0, errNoHost)
		case to.vanished || h.vanished || n.path(h.name, name).stalled || n.path(name, h.name).stalled || there+back > timeout:
			fail(timeout-min(there, timeout), errTimeout)
		case to.listeners[address] == nil || n.path(h.name, name).refused:
			fail(back, errRefused)
		default:
			c := n.connect(h, to, address)
			to.listeners[address].offer(&c.ends[1])
			n.later(back, func() {
				if h.life == life {
					done(&c.ends[0], nil)
				}
			})
		}
	})
}

func (n *Network) connect(from, to *Host, address string) *Conn {
	n.dialed++
	c := &Conn{Number: n.dialed, From: from.name, To: to.name, Address: address, net: n}
	back := fmt.Sprintf("%s:%d", from.name, 40_000+n.dialed)
	c.ends[0] = end{conn: c, host: from, life: from.life, remote: address, out: &c.pipes[0], in: &c.pipes[1]}
	c.ends[1] = end{conn: c, host: to, life: to.life, remote: back, out: &c.pipes[1], in: &c.pipes[0]}
	c.pipes[0] = pipe{conn: c, from: &c.ends[0], to: &c.ends[1], cut: -1}
	c.pipes[1] = pipe{conn: c, from: &c.ends[1], to: &c.ends[0], cut: -1}
	for i := range c.pipes {
		p := &c.pipes[i]
		deliver := p.deliver
		p.path = n.path(p.from.host.name, p.to.host.name)
		p.queueDelivery = func() { n.steps.Schedule(deliver) }
	}
	n.conns = append(n.conns, c)
	return c
}

// later makes f a step, after a while or at once.
func (n *Network) later(d time.Duration, f func()) {
	if d <= 0 {
		n.steps.Schedule(f)
		return
	}
	n.clock.After(d, func() { n.steps.Schedule(f) })
}

// Crash ends the process on the host: its listeners close, and its connections break at the peers that it can reach. The process
// receives no further events. A new process may Listen immediately.
func (h *Host) Crash() {
	for _, c := range h.die() {
		if n := h.net; n.rand == nil || n.rand.IntN(2) == 0 {
			c.Reset()
		} else {
			c.endOf(h.name).shut() // the kernel still delivers what was written
		}
	}
}

// Vanish switches the machine off, or cuts it off for good: no other host hears of it. Boot brings it back.
func (h *Host) Vanish() {
	h.die()
	h.vanished = true
}

// Boot brings a machine back that has vanished. It knows nothing of connections to its earlier life, so these break when
// something arrives on them.
func (h *Host) Boot() {
	h.vanished = false
	h.net.wake()
}

func (h *Host) die() (conns []*Conn) {
	for _, c := range h.net.Conns() {
		if e := c.endOf(h.name); e != nil && e.life == h.life {
			conns = append(conns, c)
		}
	}
	h.life++
	clear(h.listeners)
	return conns
}

// listener is an actors.Acceptor.
type listener struct {
	host     *Host
	address  string
	accepted func(engine.Transport)
	backlog  []*end
}

func (l *listener) Start(accepted func(engine.Transport), _ func(error)) {
	l.accepted = accepted
	for _, e := range l.backlog {
		l.offer(e)
	}
	l.backlog = nil
}

func (l *listener) offer(e *end) {
	if l.accepted == nil {
		l.backlog = append(l.backlog, e)
		return
	}
	accepted, life := l.accepted, l.host.life
	l.host.net.steps.Schedule(func() {
		if l.host.life == life {
			accepted(e)
		}
	})
}

func (l *listener) Addr() string { return l.address }

func (l *listener) Close() {
	if l.host.listeners[l.address] == l {
		delete(l.host.listeners, l.address)
	}
	for _, e := range l.backlog {
		e.conn.Reset()
	}
	l.backlog = nil
}
