package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	// recentRejection is how long a rejection is reported after the connections have dropped below the limit. Without it, the finding
	// would flicker for an application whose connections come and go.
	recentRejection = 10 * time.Second
	maxAddresses    = 5 // that one finding names
)

// connectionFindings reports the connection limits that are reached now, or that have just caused a rejection.
func connectionFindings(env *feature.Env) (found []feature.Finding) {
	limits := env.Config.Client
	open, total := map[string]int{}, 0
	for _, c := range env.Runtime.Conns.All() {
		// Connections without a session include the caller's own, and those that are about to be rejected. The limits do not
		// apply to the server's own sessions, such as those of the console and of stages.
		if host, _, err := net.SplitHostPort(c.Stats.Remote); err == nil && !c.Stats.InProcess && c.Stats.Session.Load() != 0 {
			open[host]++
			total++
		}
	}
	rejected := connection.RejectedSince(env.Runtime, env.Runtime.Clock.MonoUs()-recentRejection.Microseconds())
	if limits.MaxTotal > 0 && (total >= limits.MaxTotal || slices.Contains(rejected, "")) {
		found = append(found, feature.Finding{
			Code: "connection_limit", Degraded: true,
			Text: fmt.Sprintf("new connections are rejected because of maxCnxns=%d: close unused ones, or raise the limit", limits.MaxTotal),
		})
	}
	full := slices.DeleteFunc(slices.Collect(maps.Keys(open)), func(host string) bool { return open[host] < limits.MaxPerIP })
	full = slices.DeleteFunc(append(full, rejected...), func(host string) bool { return host == "" || limits.MaxPerIP <= 0 })
	if len(full) == 0 {
		return found
	}
	slices.SortFunc(full, func(a, b string) int { return cmp.Or(open[b]-open[a], strings.Compare(a, b)) })
	full = slices.Compact(full)
	names := strings.Join(full[:min(len(full), maxAddresses)], ", ")
	if len(full) > maxAddresses {
		names += fmt.Sprintf(" and %d more", len(full)-maxAddresses)
	}
	return append(found, feature.Finding{
		Code: "address_connection_limit",
		Text: fmt.Sprintf("new connections from %s are rejected because of maxClientCnxns=%d: fix the application that leaks "+
			"connections, or raise the limit", names, limits.MaxPerIP),
	})
}
