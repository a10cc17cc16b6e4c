package auth

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// IP is the scheme "ip": the id is the client's address, an ACL entry means an address or addr/bits.
type IP struct{}

// Scheme is "ip".
func (IP) Scheme() string { return messages.SchemeIP }

// Authenticate returns the client's address again, whatever the credentials are.
func (IP) Authenticate(peer Peer, _ []byte) ([]messages.Identity, error) {
	return []messages.Identity{PeerIdentity(peer)}, nil
}

// PeerIdentity is the identity that each connection has from its start.
func PeerIdentity(peer Peer) messages.Identity {
	return messages.Identity{Scheme: messages.SchemeIP, ID: hostOf(peer.Remote)}
}

func hostOf(remote string) string {
	ap, err := netip.ParseAddrPort(remote)
	if err != nil {
		return remote
	}
	return ap.Addr().Unmap().WithZone("").String()
}

// Matches compares the leading bits. An entry that means IPv4 addresses in the form of IPv6 ones matches these, as clients at a socket for
// both kinds are known by their IPv4 addresses.
func (IP) Matches(id, aclID string) bool {
	addr, err := netip.ParseAddr(id)
	return err == nil && covers(aclID, addr.Unmap())
}

// covers reports whether the id of an ACL entry includes an address, which must be unmapped.
func covers(aclID string, addr netip.Addr) bool {
	prefix, ok := parsePrefix(aclID)
	return ok && prefix.Contains(addr)
}

// ValidID accepts an address with or without a number of bits, as ZooKeeper does: it knows no zones, and no IPv6 addresses that end like
// IPv4 ones.
func (IP) ValidID(aclID string) bool {
	_, ok := parsePrefix(aclID)
	return ok && !(strings.Contains(aclID, ":") && strings.Contains(aclID, "."))
}

// Proves is false: an address doesn't identify a person.
func (IP) Proves() bool { return false }

func parsePrefix(s string) (netip.Prefix, bool) {
	host, bits, cut := strings.Cut(s, "/")
	addr, ok := parseIP(host)
	if !ok {
		return netip.Prefix{}, false
	}
	n := addr.BitLen()
	if cut {
		var err error
		if n, err = strconv.Atoi(bits); err != nil || n < 0 || n > addr.BitLen() {
			return netip.Prefix{}, false
		}
	}
	const mapped = 96 // bits in front of an IPv4 address that is written as an IPv6 one
	if addr.Is4In6() && n >= mapped {
		addr, n = addr.Unmap(), n-mapped
	}
	return netip.PrefixFrom(addr, n), true
}

// parseIP reads an address. As in ZooKeeper, zeros in front of a number of an IPv4 address don't count: 010.1.2.3 is 10.1.2.3.
func parseIP(s string) (addr netip.Addr, ok bool) {
	if addr, err := netip.ParseAddr(s); err == nil {
		return addr, addr.Zone() == ""
	}
	parts := strings.Split(s, ".")
	if len(parts) != 4 {
		return addr, false
	}
	var b [4]byte
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil {
			return addr, false
		}
		b[i] = byte(n)
	}
	return netip.AddrFrom4(b), true
}
