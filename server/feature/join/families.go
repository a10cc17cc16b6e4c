package join

import (
	"net"
	"slices"
	"strings"
)

// A silent address of a join host prevents a bootstrap, because it may belong to a member of an existing ensemble. But a server listens
// on only one address of its name, so a dual-stack name always has silent addresses. The functions in this file recognize those.

// sameFamily reports whether both addresses are IPv4, or both are IPv6.
func sameFamily(a, b Sighting) bool {
	return strings.HasPrefix(a.Address, "[") == strings.HasPrefix(b.Address, "[")
}

// maxPublishedIPs bounds the size of a Presence on a machine with many addresses, such as a node of Kubernetes.
const maxPublishedIPs = 64

// machineIPs returns the addresses of this machine that a shared name could list.
func machineIPs() (ips []string) {
	interfaces, _ := net.Interfaces() // without them, only names attribute silent addresses
	for _, i := range interfaces {
		addresses, _ := i.Addrs()
		for _, a := range addresses { // an interface that is down, such as kube-ipvs0, can have the addresses of other machines
			if n, ok := a.(*net.IPNet); ok && i.Flags&net.FlagUp != 0 && n.IP.IsGlobalUnicast() && len(ips) < maxPublishedIPs {
				ips = append(ips, n.IP.String())
			}
		}
	}
	return ips
}

// markOwners attributes each silent address of one host to the waiting server that has responded in the other family, and whose machine
// or own name has that address. The lookup function returns the IP addresses of a name.
func markOwners(list []Sighting, lookup func(name string) []string) {
	for i, silent := range list {
		ip, _, _ := net.SplitHostPort(silent.Address)
		for _, s := range list {
			line, waits := lineOf(s.Presence)
			if silent.Presence.Process != 0 || !waits || sameFamily(s, silent) {
				continue
			}
			if slices.Contains(s.Presence.Waiting.IPs, ip) || slices.Contains(lookup(line.Addresses[0].Host), ip) {
				list[i].owner = s.Presence.Process
			}
		}
	}
}

// otherFamilyResponds reports whether a silent address without a known owner is presumed to belong to a server that has responded. That
// requires that the host's servers respond only in the other family, and that each such address can be that of a different server. It
// covers translated addresses. A host with one server names a machine, which may have any number of addresses.
func otherFamilyResponds(round []Sighting, silent Sighting) bool {
	unowned := 0
	servers := map[uint64]bool{}
	candidates := map[uint64]bool{} // the servers that have responded, and have no known address in the silent family
	for _, s := range round {
		process := s.Presence.Process
		switch {
		case s.Host != silent.Host:
		case process != 0 && sameFamily(s, silent):
			return false
		case process == 0 && sameFamily(s, silent) && s.owner == 0:
			unowned++
		case process != 0:
			servers[process] = true
			if !slices.ContainsFunc(round, func(o Sighting) bool { return o.Host == s.Host && o.owner == process }) {
				candidates[process] = true
			}
		}
	}
	return unowned <= len(candidates) || (len(servers) == 1 && len(candidates) == 1)
}
