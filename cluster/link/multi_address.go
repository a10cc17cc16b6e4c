package link

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// SeveralOptions specify how to dial a server that has several addresses (multiAddress.enabled).
type SeveralOptions struct {
	// AtOnce dials all addresses concurrently and uses the first that connects. Otherwise each attempt uses the next address.
	AtOnce bool
	// Timeout is the connect timeout for each address when AtOnce is set.
	Timeout time.Duration
}

// addressSeparator separates the addresses of one server. It cannot occur in a host name.
const addressSeparator = "|"

// JoinAddresses combines a server's host:port addresses into one address for a network returned by Several.
func JoinAddresses(addresses []string) string { return strings.Join(addresses, addressSeparator) }

// Several wraps a network so that it can dial the result of JoinAddresses. A single address is dialed as usual.
func Several(n Network, o SeveralOptions) Network {
	return &severalNetwork{Network: n, o: o, next: map[string]int{}}
}

type severalNetwork struct {
	Network
	o    SeveralOptions
	mu   sync.Mutex
	next map[string]int // for each server, the index of the address to dial next
}

// Dial implements Network.
func (n *severalNetwork) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	all := strings.Split(address, addressSeparator)
	switch {
	case len(all) == 1:
		n.Network.Dial(address, timeout, done)
	case !n.o.AtOnce:
		n.Network.Dial(n.nextAddress(address, all), timeout, done)
	default:
		race := &dialRace{left: len(all), done: done}
		for _, one := range all {
			n.Network.Dial(one, n.o.Timeout, race.finished)
		}
	}
}

func (n *severalNetwork) nextAddress(address string, all []string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := n.next[address]
	n.next[address] = (i + 1) % len(all)
	return all[i]
}

// dialRace keeps the first of several concurrent connections and closes the others.
type dialRace struct {
	mu     sync.Mutex
	left   int // attempts that have not finished
	won    bool
	failed error // wraps the errors of all failed attempts
	done   func(engine.Transport, error)
}

func (r *dialRace) finished(t engine.Transport, err error) {
	r.mu.Lock()
	r.left--
	won := err == nil && !r.won
	r.won = r.won || won
	if r.failed == nil {
		r.failed = err
	} else if err != nil {
		r.failed = fmt.Errorf("%w; %w", r.failed, err)
	}
	lost := r.left == 0 && !r.won
	r.mu.Unlock()
	switch {
	case won:
		r.done(t, nil)
	case err == nil:
		t.Close()
	case lost:
		r.done(nil, r.failed)
	}
}
