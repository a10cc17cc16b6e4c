//go:build unix

package bottleneck

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// minMembersTimeout limits the wait for the other members in a short run, because it delays the polls. A server itself waits for seconds
// for a silent one. A longer run waits for a tenth of its duration, because busy members respond late.
const minMembersTimeout = 500 * time.Millisecond

// member is a member in the response of /status. Its totals are zero if it has not responded, or if its release has none.
type member struct {
	ID          int
	RoundTripMs float64 `json:"round_trip_ms"`
	Facts       struct {
		ID     int
		Totals totals
	}
}

type totals struct {
	StartedMs    int64 `json:"started_ms"`
	AtUS         int64 `json:"at_us"`
	CPUUS        int64 `json:"cpu_us"`
	Writes       int64 `json:"writes"`
	Fsyncs       int64 `json:"fsyncs"`
	WrittenBytes int64 `json:"written_bytes"`
}

// fetchMembers returns the members of a server's ensemble, only the server itself if another member is slow, or none if it fails.
func (w *Watcher) fetchMembers(ctx context.Context, port *adminport.Port) []member {
	timeout := min(max(minMembersTimeout, w.Duration/10), requestTimeout)
	var self member
	if getWithin(ctx, max(pollInterval, timeout), port, "/status", url.Values{"member": {"self"}}, &self.Facts) != nil {
		return nil
	}
	var status struct{ Members []member }
	if getWithin(ctx, timeout, port, "/status", nil, &status) != nil {
		self.ID = self.Facts.ID
		return []member{self}
	}
	return status.Members
}

// addMembers adds the round trips, and each member's usage between two readings. Both lists can have several readings of a member. It
// omits the usage of a member that has restarted, or whose statistics an operator has reset.
func (d *diagnoses) addMembers(before, after []member) {
	d.roundTripsUS = map[int]float64{}
	slices.SortStableFunc(after, func(a, b member) int { return cmp.Compare(a.ID, b.ID) })
	for _, m := range after {
		d.roundTripsUS[m.ID] = max(d.roundTripsUS[m.ID], 1000*m.RoundTripMs)
		i := slices.IndexFunc(before, func(earlier member) bool { return earlier.ID == m.ID && earlier.Facts.Totals.AtUS > 0 })
		if i < 0 || slices.ContainsFunc(d.usage, func(u load.MemberUsage) bool { return u.ID == m.ID }) {
			continue
		}
		from := before[i].Facts.Totals
		to := m.Facts.Totals
		if to.StartedMs == from.StartedMs && to.AtUS > from.AtUS && to.Writes >= from.Writes && to.Fsyncs >= from.Fsyncs {
			d.usage = append(d.usage, load.MemberUsage{
				ID: m.ID, Seconds: float64(to.AtUS-from.AtUS) / 1e6, CPUSeconds: float64(to.CPUUS-from.CPUUS) / 1e6,
				Writes: to.Writes - from.Writes, Fsyncs: to.Fsyncs - from.Fsyncs, WrittenBytes: to.WrittenBytes - from.WrittenBytes,
			})
		}
	}
}
