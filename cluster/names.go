package cluster

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// nameRefreshInterval is the time between two lookups of a member's name while no connection is being made.
const nameRefreshInterval = 5 * time.Second

// refreshNames is the timer message for nameRefreshInterval.
type refreshNames struct{}

// memberNames keeps the host names of the members resolved.
type memberNames struct {
	m         *member
	lines     peer.ResolveNames
	scheduled bool     // a refreshNames message is due
	stale     []string // the hosts whose last known addresses were in use at the last refresh
	loopback  string   // the result of LoopbackProblem at the last refresh
}

func isHostName(host string) bool {
	_, err := netip.ParseAddr(host)
	return host != "" && err != nil
}

// resolve starts lookups for the given members and for the ZooKeeper servers that this server follows. It does not wait for them.
func (n *memberNames) resolve(lines peer.ResolveNames) {
	m := n.m
	n.lines = lines
	used := m.resolveZooKeeperNames()
	if names := link.Names(m.Network); names != nil && !m.Alone {
		m.Board.names.Store(names)
		for _, host := range hostNames(lines.Others, false) {
			used = true
			names.Refresh(host)
		}
		for _, host := range hostNames(lines.Own, m.Reconfig) {
			used = true
			if names.Refresh(host).Pending { // this server's ports may open when the first lookup has ended
				names.Get(host, 0, func(dns.Result) { m.post(peer.RefreshPorts{}) })
			}
		}
	}
	if used && !n.scheduled {
		n.scheduled = true
		m.postAfter(nameRefreshInterval, refreshNames{})
	}
}

// hostNames returns the host names in server lines, optionally with those of the client addresses.
func hostNames(lines []messages.Member, clients bool) (hosts []string) {
	for _, line := range lines {
		if clients && isHostName(line.ClientAddress) {
			hosts = append(hosts, line.ClientAddress)
		}
		for _, at := range line.Addresses {
			if isHostName(at.Host) {
				hosts = append(hosts, at.Host)
			}
		}
	}
	return hosts
}

// resolveZooKeeperNames reports whether this server follows ZooKeeper servers that have host names.
func (m *member) resolveZooKeeperNames() (used bool) {
	if m.Follow == nil {
		return false
	}
	names := link.Names(m.Follow.ZooKeeper.Network)
	for _, address := range m.Follow.ZooKeeper.Servers {
		if host, _, _ := net.SplitHostPort(address); names != nil && isHostName(host) {
			names.Refresh(host)
			used = true
		}
	}
	return used
}

// refresh logs which names have stopped or resumed resolving, and repeats all lookups.
func (n *memberNames) refresh() {
	m := n.m
	var stale []string
	for _, u := range m.Board.UnresolvedNames() {
		if len(u.Cached) == 0 {
			continue // the failed dials are logged
		}
		stale = append(stale, u.Host)
		if !slices.Contains(n.stale, u.Host) {
			m.log.Warn().Uint8("server", uint8(u.Server)).Str("host", u.Host).Strs("addresses", u.Cached).Str("error", u.Problem).
				Msg("a member's host name no longer resolves; using its last known addresses")
		}
	}
	for _, host := range n.stale {
		if link.Names(m.Network).Peek(host).Err == nil {
			m.log.Info().Str("host", host).Msg("a member's host name resolves again")
		}
	}
	loopback := m.Board.LoopbackProblem()
	if loopback != "" && loopback != n.loopback && !m.ListenOnAllIPs {
		m.log.Warn().Msg(loopback)
	}
	n.stale, n.loopback, n.scheduled = stale, loopback, false
	n.resolve(n.lines)
}

// debianHostAddress is the address that Debian and Ubuntu give a machine's own name in /etc/hosts.
const debianHostAddress = "127.0.1.1"

// LoopbackProblem explains that this server's own name resolves to a loopback address although another member is on another machine, or
// returns "". That is harmless if the server listens on all addresses. LoopbackProblem never blocks.
func (b *StatusBoard) LoopbackProblem() string {
	names, s := b.names.Load(), b.Status()
	self, ok := s.Members.Member(s.ID)
	if names == nil || !ok || !isHostName(self.Addresses[0].Host) {
		return ""
	}
	resolve := func(m messages.Member) net.IP {
		if known := names.Peek(m.Addresses[0].Host).Values; len(known) > 0 {
			return net.ParseIP(known[0])
		}
		return net.ParseIP(m.Addresses[0].Host)
	}
	own := resolve(self)
	elsewhere := func(m messages.Member) bool {
		ip := resolve(m)
		contact, _ := b.Contact(m.ID)
		// A port forward gives another machine a loopback address too.
		forwarded := own.String() == debianHostAddress && ip.IsLoopback() && !ip.Equal(own) && !contact.Up && s.State == messages.Looking
		return ip.IsGlobalUnicast() || forwarded
	}
	if !own.IsLoopback() || !slices.ContainsFunc(s.Members.Members, elsewhere) {
		return ""
	}
	return fmt.Sprintf("server %d resolves its own name %s to %v, where other machines cannot reach it (correct its /etc/hosts or set "+
		"quorumListenOnAllIPs=true, and restart it)", s.ID, self.Addresses[0].Host, own)
}

// awaitsFirstLookup reports whether the first lookup of the host in address is still in progress.
func (m *member) awaitsFirstLookup(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	names := link.Names(m.Network)
	return names != nil && names.Peek(host).Pending
}

// resolveClientAddress replaces the host name in this server's client address with an IP address, so that binding it does not block the
// peer. It prefers IPv4, as net.Listen does. It reports false while the first lookup is in progress.
func (m *member) resolveClientAddress(own messages.Member) (_ messages.Member, ready bool, _ error) {
	names := link.Names(m.Network)
	if names == nil || !isHostName(own.ClientAddress) {
		return own, true, nil
	}
	r := names.Refresh(own.ClientAddress)
	if len(r.Values) == 0 {
		return own, !r.Pending, r.Err
	}
	own.ClientAddress = r.Values[max(0, slices.IndexFunc(r.Values, func(ip string) bool { return net.ParseIP(ip).To4() != nil }))]
	return own, true, nil
}
