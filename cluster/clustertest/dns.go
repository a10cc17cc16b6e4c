package clustertest

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// DNS is how a host's name lookups behave. With the zero value they succeed immediately.
type DNS struct {
	Delay time.Duration // how long a lookup takes
	Down  bool          // lookups fail after the delay
}

var errNoDNS = errors.New("the name server does not respond")

// IP returns the host's IP address. Dialing it needs no lookup.
func (h *Host) IP() string { return h.ip }

// Lookup resolves a host name, and calls done in a later step unless the process has ended by then.
func (h *Host) Lookup(name string, done func(addresses []string, err error)) {
	life, dns := h.life, h.DNS
	h.net.later(dns.Delay, func() {
		switch to := h.net.hosts[name]; {
		case h.life != life:
		case dns.Down:
			done(nil, fmt.Errorf("lookup %s: %w", name, errNoDNS))
		case to == nil:
			done(nil, fmt.Errorf("lookup %s: %w", name, errNoHost))
		default:
			done([]string{to.ip}, nil)
		}
	})
}

// Dial implements link.Network. The lookup of a host name counts toward the timeout.
func (h *Host) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	name, err := split(address)
	if err != nil || h.DNS == (DNS{}) || h.net.byIP[name] != nil {
		h.dial(address, timeout, done)
		return
	}
	life, dns := h.life, h.DNS
	h.net.later(min(dns.Delay, timeout), func() {
		switch {
		case h.life != life:
		case dns.Down || dns.Delay >= timeout:
			done(nil, fmt.Errorf("connect to %s: lookup %s: %w", address, name, errNoDNS))
		default:
			h.dial(address, timeout-dns.Delay, done)
		}
	})
}
