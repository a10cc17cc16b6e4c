package clienttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server"
)

// peerNetwork carries the connections between the members of an ensemble.
type peerNetwork struct {
	*network
	members []peer
	owners  map[string]int // the member that listens on each quorum or election address
}

type peer struct {
	isolated bool
	running  context.Context // ends when the member stops
	stop     context.CancelFunc
}

func newPeerNetwork(members int) *peerNetwork {
	n := &peerNetwork{network: newNetwork(), members: make([]peer, members), owners: map[string]int{}}
	for i := range n.members {
		n.members[i].running, n.members[i].stop = context.WithCancel(n.ctx)
	}
	return n
}

// attach connects a server that is about to start to the network.
func (n *peerNetwork) attach(id int, o *server.Options) {
	o.Network = peerLinks{Network: link.NewTCP(link.DefaultTCPOptions()), peers: n, member: id - 1}
	n.update(func() {
		if m := &n.members[id-1]; m.running.Err() != nil {
			m.running, m.stop = context.WithCancel(n.ctx)
		}
		for _, m := range o.Config.Ensemble.Membership.Members {
			for _, a := range m.Addresses {
				n.owners[net.JoinHostPort(a.Host, strconv.Itoa(a.QuorumPort))] = int(m.ID) - 1
				n.owners[net.JoinHostPort(a.Host, strconv.Itoa(a.ElectionPort))] = int(m.ID) - 1
			}
		}
	})
}

// stop breaks the connections of a member, and refuses new ones until the next attach.
func (n *peerNetwork) stop(member int) { n.update(func() { n.members[member].stop() }) }

func (n *peerNetwork) setIsolated(member int, isolated bool) {
	n.update(func() { n.members[member].isolated = isolated })
}

func (n *peerNetwork) isIsolated(member int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.members[member].isolated
}

// connected returns the members that are neither stopped nor isolated.
func (n *peerNetwork) connected() (members []int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i, m := range n.members {
		if !m.isolated && m.running.Err() == nil {
			members = append(members, i)
		}
	}
	return members
}

func (n *peerNetwork) dial(ctx context.Context, from int, address string) (engine.Transport, error) {
	n.mu.Lock()
	to, known := n.owners[address]
	n.mu.Unlock()
	if !known {
		return nil, errors.New("the address belongs to no member of the test's ensemble")
	}
	var source, target context.Context
	open := func() bool { return !n.members[from].isolated && !n.members[to].isolated }
	if _, err := n.await(ctx, open); err != nil {
		return nil, err
	}
	n.update(func() { source, target = n.members[from].running, n.members[to].running })
	if source.Err() != nil || target.Err() != nil {
		return nil, errors.New("the member is stopped")
	}
	far, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	bothRunning, cancel := context.WithCancel(source)
	context.AfterFunc(target, cancel)
	conn, err := n.relay(bothRunning, far, direction{open: open}, direction{open: open})
	if err != nil {
		return nil, err
	}
	return engine.NewTCPTransport(conn)
}

// peerLinks is one member's view of a peerNetwork. It listens on real ports and relays the connections that it dials.
type peerLinks struct {
	link.Network
	peers  *peerNetwork
	member int
}

// Dial implements link.Network.
func (l peerLinks) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		transport, err := l.peers.dial(ctx, l.member, address)
		if err != nil {
			done(nil, fmt.Errorf("connect to %s: %w", address, err))
			return
		}
		done(transport, nil)
	}()
}
