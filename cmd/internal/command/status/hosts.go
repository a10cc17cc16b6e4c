package status

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// hostOf returns the host by which the membership knows a member. If the report lacks it, it returns the host of the client address.
func hostOf(m status.Member) string {
	if host := m.Host(); host != "" && !net.ParseIP(host).IsUnspecified() {
		return host
	}
	return text.Host(m.ClientAddress)
}

// addressHidesHost reports whether a member's client address does not show its host.
func addressHidesHost(m status.Member) bool { return hostOf(m) != text.Host(m.ClientAddress) }

// withHost adds the host to a sentence that starts with "server ID". A host that several members share identifies none, and is omitted.
func withHost(r *status.Report, sentence string) string {
	for _, m := range r.Members {
		subject := fmt.Sprintf("server %d", m.ID)
		rest, found := strings.CutPrefix(sentence, subject)
		if !found || strings.IndexAny(rest, " :") != 0 {
			continue
		}
		host := hostOf(m)
		if host == "" || slices.ContainsFunc(r.Members, func(other status.Member) bool { return other.ID != m.ID && hostOf(other) == host }) {
			break
		}
		address, hasAddress := strings.CutPrefix(rest, " (")
		if !hasAddress {
			return fmt.Sprintf("%s (%s)%s", subject, host, rest)
		}
		if addressHidesHost(m) {
			return fmt.Sprintf("%s (%s, %s", subject, host, address)
		}
	}
	return sentence
}
