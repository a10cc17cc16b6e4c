package cluster

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// The peer resolves the names of all members ahead of need. A server may never have dialed the next leader, because the server with the
// larger id dials the election link, and the name service may be down by the time of the failover.

// nameRefreshInterval is the time between two lookups of a member's name while no connection is being made.
const nameRefreshInterval = 5 * time.Second

type (
	// refreshNames is the timer for nameRefreshInterval.
	refreshNames struct{}
	// ownNameResolved reports that the first lookup of one of this server's host names has ended, so its ports may open now.
	ownNameResolved struct{}
)

// memberNames is the peer's state for resolving names.
type memberNames struct {
	scheduled bool     // a refreshNames message is due
	stale     []string // the hosts whose last known addresses were in use at the last refresh
}

func isHostName(host string) bool {
	_, err := netip.ParseAddr(host)
	return host != "" && err != nil
}

// resolveNames starts lookups for all known members and for the ZooKeeper servers that this server follows. It does not wait for them.
func (a *peerActor) resolveNames(ctx actor.Context) {
	self, root := ctx.Self(), a.m.rt.System.Root
	used := a.resolveZooKeeperNames()
	if names := link.Names(a.m.Network); names != nil && !a.m.Alone {
		a.m.Board.names.Store(names)
		for _, id := range a.members.Others() {
			for _, host := range hostNames(a.members.Entries(id), false) {
				names.Refresh(host)
				used = true
			}
		}
		for _, host := range hostNames(a.members.Entries(a.m.Self.ID), a.m.Reconfig) {
			if used = true; names.Refresh(host).Pending {
				names.Get(host, 0, func(dns.Result) { root.Send(self, ownNameResolved{}) })
			}
		}
	}
	if used && !a.names.scheduled {
		a.names.scheduled = true
		a.m.rt.Clock.After(nameRefreshInterval, func() { root.Send(self, refreshNames{}) })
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
func (a *peerActor) resolveZooKeeperNames() (used bool) {
	if a.m.Follow == nil {
		return false
	}
	names := link.Names(a.m.Follow.ZooKeeper.Network)
	for _, address := range a.m.Follow.ZooKeeper.Servers {
		if host, _, _ := net.SplitHostPort(address); names != nil && isHostName(host) {
			names.Refresh(host)
			used = true
		}
	}
	return used
}

// refreshNames logs which names have stopped or resumed resolving, and repeats all lookups.
func (a *peerActor) refreshNames(ctx actor.Context) {
	var stale []string
	for _, u := range a.m.Board.UnresolvedNames() {
		if len(u.Cached) == 0 {
			continue // the failed dials are logged
		}
		if stale = append(stale, u.Host); !slices.Contains(a.names.stale, u.Host) {
			a.log.Warn().Uint8("server", uint8(u.Server)).Str("host", u.Host).Strs("addresses", u.Cached).Str("error", u.Problem).
				Msg("a member's host name no longer resolves; using its last known addresses")
		}
	}
	for _, host := range a.names.stale {
		if link.Names(a.m.Network).Peek(host).Err == nil {
			a.log.Info().Str("host", host).Msg("a member's host name resolves again")
		}
	}
	a.names = memberNames{stale: stale}
	a.resolveNames(ctx)
}

// awaitsFirstLookup reports whether the first lookup of the host in address is still in progress.
func (a *peerActor) awaitsFirstLookup(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	names := link.Names(a.m.Network)
	return names != nil && names.Peek(host).Pending
}

// resolveClientAddress replaces the host name in this server's client address with an IP address, so that binding it does not block the
// peer. It prefers IPv4, as net.Listen does. It reports false while the first lookup is in progress.
func (a *peerActor) resolveClientAddress(own messages.Member) (_ messages.Member, ready bool, _ error) {
	names := link.Names(a.m.Network)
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
