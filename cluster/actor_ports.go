package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// ports makes this server listen where peer.UpdatePorts specifies.
type ports struct {
	m                *member
	election, quorum portGroup
	retrying         bool // a retryListening is scheduled

	clientAddress string // the one that is in use, as this server's line has it
	clientErrors  link.LogLimit
}

// portGroup holds the ports at which other servers connect for one purpose.
type portGroup struct {
	name    string
	target  link.SetTarget
	port    peer.Port
	open    []openPort
	closing []*actor.PID // the listeners of ports that are being closed
	opened  int          // counts the listeners, so that no name is used twice
	tries   int          // failed attempts to open the first port while another process had it
	errors  link.LogLimit
}

type openPort struct {
	address  string
	port     int
	listener *actor.PID
}

// retryListening is the timer message to retry opening a port.
type retryListening struct{}

// listenRetryInterval is the time between two attempts to open a port.
const listenRetryInterval = time.Second

func newPorts(m *member) *ports {
	own, _ := m.Membership.Member(m.Self.ID)
	return &ports{
		m: m, clientAddress: own.Client(),
		election: portGroup{name: "electionlistener", target: link.SetTarget{Purpose: messages.ForElection}, port: peer.ElectionPort},
		quorum:   portGroup{name: "quorumlistener", target: link.SetTarget{Purpose: messages.ForLearning}, port: peer.QuorumPort},
	}
}

func (p *ports) groups() []*portGroup { return []*portGroup{&p.election, &p.quorum} }

// start accepts connections at the ports that were opened before the peer started.
func (p *ports) start(ctx actor.Context, election *actor.PID) error {
	p.election.target.Target = election
	own, listed := p.m.Membership.Member(p.m.Self.ID)
	acceptors := []engine.Acceptor{p.m.ElectionAcceptor, p.m.QuorumAcceptor}
	for i, g := range p.groups() {
		if acceptors[i] == nil {
			p.retryLater() // the name of this server's own host may be resolved later
			continue
		}
		var port openPort
		if listed {
			port = p.portsOf(g, own)[0]
		}
		if err := p.listen(ctx, g, port, acceptors[i]); err != nil {
			return err
		}
	}
	return nil
}

// has reports whether a child is one of the listeners.
func (p *ports) has(child *actor.PID) bool {
	isChild := func(port openPort) bool { return child.Equal(port.listener) }
	return slices.ContainsFunc(p.groups(), func(g *portGroup) bool {
		return slices.ContainsFunc(g.closing, child.Equal) || slices.ContainsFunc(g.open, isChild)
	})
}

// closed forgets a listener that has stopped, and reports whether its port was being closed.
func (p *ports) closed(child *actor.PID) bool {
	for _, g := range p.groups() {
		if i := slices.IndexFunc(g.closing, child.Equal); i >= 0 {
			g.closing = slices.Delete(g.closing, i, i+1)
			return true
		}
	}
	return false
}

// portsOf returns the ports of one of this server's lines.
func (p *ports) portsOf(g *portGroup, own messages.Member) (all []openPort) {
	for _, at := range own.Addresses {
		if p.m.ListenOnAllIPs {
			at.Host = ""
		}
		port := openPort{address: net.JoinHostPort(at.Host, strconv.Itoa(g.port(at))), port: g.port(at)}
		if !slices.Contains(all, port) {
			all = append(all, port)
		}
	}
	return all
}

func (p *ports) listen(ctx actor.Context, g *portGroup, port openPort, acceptor engine.Acceptor) (err error) {
	o := link.DefaultListenerOptions()
	o.Links[messages.ForElection] = p.m.electionLinks()
	o.Links[messages.ForLearning] = p.m.learnerLinks()
	targets := []link.SetTarget{g.target}
	if g == &p.election {
		targets = append(targets, link.SetTarget{Purpose: messages.ForCalls, Target: p.m.Calls})
	}
	g.opened++
	props := link.NewListener(p.m.rt, acceptor, p.m.Self, targets, o)
	if port.listener, err = ctx.SpawnNamed(props, fmt.Sprintf("%s-%d", g.name, g.opened)); err == nil {
		g.open = append(g.open, port)
	}
	return err
}

// admitLearners passes the links of learners to a leader actor. If leader is nil, they are refused.
func (p *ports) admitLearners(ctx actor.Context, leader *actor.PID) {
	p.quorum.target.Target = leader
	for _, port := range p.quorum.open {
		ctx.Send(port.listener, p.quorum.target)
	}
}

// update opens the ports of this server's lines, and closes the others. A leader keeps its ports, because its learners' links belong to
// them. So does a server without a line.
func (p *ports) update(ctx actor.Context, e peer.UpdatePorts) {
	p.moveClients(e.Current)
	if len(e.Lines) == 0 {
		return
	}
	for _, g := range p.groups() {
		wanted := p.portsOf(g, e.Lines[0])
		inEffect := len(wanted) // the others are only proposed
		for _, line := range e.Lines[1:] {
			wanted = append(wanted, p.portsOf(g, line)...)
		}
		if !e.Leading {
			g.closeExcept(ctx, wanted)
		}
		for i, port := range wanted {
			p.open(ctx, g, port, i < inEffect)
		}
	}
}

// moveClients moves the client port to the address in this server's line. A line without a client port changes nothing.
func (p *ports) moveClients(own messages.Member) {
	m, address := p.m, own.Client()
	if m.MoveClients == nil || !m.Reconfig || address == "" || address == p.clientAddress {
		return
	}
	own, ready, err := m.resolveClientAddress(own)
	if !ready {
		p.retryLater()
		return
	}
	if err == nil {
		err = m.MoveClients(own)
	}
	if err != nil {
		if p.clientErrors.Allow(err.Error(), m.rt.Clock.MonoUs()) {
			m.log.Error().Err(err).Str("address", address).Msg("failed to listen on the new client address; keeping the old one and retrying")
		}
		p.retryLater()
		return
	}
	p.clientAddress = address
	m.log.Info().Str("address", address).Msg("listening for clients on the new address from the membership; existing connections stay open")
}

func (g *portGroup) closeExcept(ctx actor.Context, wanted []openPort) {
	g.open = slices.DeleteFunc(g.open, func(port openPort) bool {
		if slices.ContainsFunc(wanted, func(o openPort) bool { return o.address == port.address }) {
			return false
		}
		g.closing = append(g.closing, port.listener)
		ctx.Stop(port.listener)
		return true
	})
}

// open opens a port unless it is open. A proposed address may be the same port under another host name, so an open port with that number
// suffices until the change is in effect.
func (p *ports) open(ctx actor.Context, g *portGroup, port openPort, inEffect bool) {
	m := p.m
	same := func(o openPort) bool { return o.address == port.address || (!inEffect && o.port == port.port) }
	if len(g.closing) > 0 || slices.ContainsFunc(g.open, same) {
		return // a port that is being closed may be the same one
	}
	acceptor, err := m.Network.Listen(port.address)
	if err == nil {
		m.log.Info().Str("address", port.address).Msg("listening for other servers")
		err = p.listen(ctx, g, port, acceptor)
	}
	if err == nil {
		return
	}
	if p.bindRetriesExhausted(g, err) {
		m.Failed(fmt.Errorf("failed to bind the election port after %d attempts (electionPortBindRetry): %w", m.ElectionTries, err))
		return
	}
	if !m.awaitsFirstLookup(port.address) && g.errors.Allow(err.Error(), m.rt.Clock.MonoUs()) {
		m.log.Error().Err(err).Msg("failed to listen on this server's member address; retrying")
	}
	p.retryLater()
}

// bindRetriesExhausted counts one failed bind of the election port per retry interval, and reports whether the limit is reached.
func (p *ports) bindRetriesExhausted(g *portGroup, err error) bool {
	if p.m.ElectionTries <= 1 || g.opened > 0 || g != &p.election || !errors.Is(err, syscall.EADDRINUSE) {
		return false
	}
	if !p.retrying { // otherwise the interval is not over, and another event has caused this attempt
		g.tries++
	}
	return g.tries+1 >= p.m.ElectionTries
}

func (p *ports) retryLater() {
	if !p.retrying {
		p.retrying = true
		p.m.postAfter(listenRetryInterval, retryListening{})
	}
}
