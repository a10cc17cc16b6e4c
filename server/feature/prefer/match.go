package prefer

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Matches reports whether an entry of leader.prefer names a member: by its id, by a host in its line, or by the first labels of such a
// host, as the name of a pod does. The name of the member's machine stands for a wildcard address. Names are never resolved, so that the
// result does not depend on DNS.
func Matches(entry string, m messages.Member, machine string) bool {
	if id, err := strconv.Atoi(entry); err == nil {
		return id == int(m.ID)
	}
	entry = canonical(entry)
	return slices.ContainsFunc(m.Addresses, func(a messages.MemberAddress) bool {
		host := canonical(a.Host)
		switch ip, err := netip.ParseAddr(host); {
		case ip.IsUnspecified():
			host = canonical(machine)
		case err == nil:
			return host == entry
		}
		return strings.HasPrefix(host+".", entry+".")
	})
}

// canonical returns the same text for all spellings of a host.
func canonical(host string) string {
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}
