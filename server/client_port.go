package server

import (
	"errors"
	"net"
	"sync"
	"syscall"

	"github.com/troupekeeper/troupe/actors/engine"
)

// clientPort is a listener for clients that can move to another address while the server runs. Existing connections stay open, and new
// connections to the old address are refused.
type clientPort struct {
	listen func(address string) (engine.Acceptor, error)
	tls    *engine.TLSPort // adds TLS to each connection; nil for plaintext
	// runtime provides the event loop that accepts connections. If it is nil, a goroutine accepts them. It must be set before Start.
	runtime *engine.Runtime

	mu       sync.Mutex
	address  string // as requested; the system may have chosen the actual port
	current  engine.Acceptor
	closed   bool
	accepted func(engine.Transport) // nil until Start
	failed   func(error)
}

func openClientPort(listen func(string) (engine.Acceptor, error), address string) (*clientPort, error) {
	now, err := listen(address)
	if err != nil {
		return nil, err
	}
	return &clientPort{listen: listen, address: address, current: now}, nil
}

// Start implements engine.Acceptor.
func (p *clientPort) Start(accepted func(engine.Transport), failed func(error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.accepted, p.failed = accepted, failed
	if p.tls != nil {
		p.accepted = func(t engine.Transport) { p.tls.Admit(t, accepted) }
	}
	p.activate(p.current)
}

// Addr implements engine.Acceptor.
func (p *clientPort) Addr() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current.Addr()
}

// Close implements engine.Acceptor.
func (p *clientPort) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.current.Close()
}

// Move opens a new address and then closes the current one. On error the current address stays open.
func (p *clientPort) Move(address string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || address == p.address {
		return nil
	}
	next, err := p.listen(address)
	if errors.Is(err, syscall.EADDRINUSE) && samePort(address, p.address) {
		// The wildcard address and a specific address cannot share a port, so close the old one first.
		p.current.Close()
		if next, err = p.listen(address); err != nil {
			back, lost := p.listen(p.address)
			if lost != nil {
				return errors.Join(err, lost)
			}
			p.activate(back)
		}
	}
	if err != nil {
		return err
	}
	p.current.Close()
	p.address = address
	p.activate(next)
	return nil
}

// activate makes next the current acceptor, and starts it if the port has been started.
func (p *clientPort) activate(next engine.Acceptor) {
	if p.current = next; p.accepted == nil {
		return
	}
	if p.runtime != nil {
		p.current = p.runtime.AcceptOnLoop(next)
	}
	p.current.Start(p.accepted, p.failed)
}

func samePort(a, b string) bool {
	_, first, errA := net.SplitHostPort(a)
	_, second, errB := net.SplitHostPort(b)
	return errA == nil && errB == nil && first == second
}
