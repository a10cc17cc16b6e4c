package recovery

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
)

// A recovery warns of writes that may exist only on lost servers. If a responding server shows that a longer log has existed, a disk may
// still hold it, so the operator must accept that loss by naming its range.

// unknownEnd is the end of a missing log that may be longer than its record, which lags by seconds and may be lost too.
const unknownEnd = messages.Zxid(math.MaxInt64)

// mayHaveForgotten reports whether a member may have acknowledged writes that it cannot contribute.
func (d *decision) mayHaveForgotten(id messages.ServerID) bool {
	s := d.state(id)
	return !survives(s) || s.incomplete()
}

// mayLackWrites reports whether a quorum may have acknowledged a write that no complete history contains.
func (d *decision) mayLackWrites(forgotten func(messages.ServerID) bool) bool {
	return slices.ContainsFunc(d.rules, func(rule quorum.Rule) bool { return rule.Quorum(forgotten) })
}

// missing describes the writes that may exist only on the lost servers, or returns "" if no such writes are possible.
func (d *decision) missing() string {
	if !d.mayLackWrites(d.mayHaveForgotten) {
		return ""
	}
	var gone []string
	for _, m := range d.members.Members {
		if d.mayHaveForgotten(m.ID) && m.Role == messages.Participant {
			gone = append(gone, strconv.Itoa(int(m.ID)))
		}
	}
	after := d.best.Last.String()
	if t := timeOf(d.best.LastMs); t != nil {
		after += " at " + t.Format(time.RFC3339)
	}
	return fmt.Sprintf("writes after %s, if servers %s acknowledged any that reached none of the survivors", after, strings.Join(gone, ", "))
}

// discardedEnd returns the end of a server's log if acknowledged writes may lie between the chosen history and that end, and otherwise 0.
func (d *decision) discardedEnd(s *State) messages.Zxid {
	// A fenced member counts as incomplete, and the check after the fence must not find a loss that the operator has not seen.
	afterFence := func(id messages.ServerID) bool { return d.mayHaveForgotten(id) || d.needsFence(d.state(id), d.best.ID) }
	if d.best == nil || s.Doubt == nil || s.class == classForeign || !d.mayLackWrites(afterFence) {
		return 0
	}
	recorded := &State{Current: max(s.Current, s.Doubt.Recorded.Epoch()), Last: s.Doubt.Recorded, Abstains: true}
	switch reason := s.Doubt.Reason; {
	case recorded.Last != 0 && (recorded.Last > s.Last || !s.Doubt.loads()) && d.rank(recorded, d.best) > 0:
		return recorded.Last
	case s.Doubt.Closed:
		return 0
	case reason == persistence.DoubtLogMissing, reason == persistence.DoubtSnapshotsLost && s.Last == 0:
		return unknownEnd
	}
	return 0
}

// describeLoss fills in Report.Loss and Server.MissingLog.
func (d *decision) describeLoss() {
	var highest messages.Zxid
	for i := range d.report.Servers {
		row := &d.report.Servers[i]
		s := d.state(row.ID)
		if s == nil {
			continue
		}
		if end := d.discardedEnd(s); end != 0 {
			highest = max(highest, end)
			row.MissingLog = formatRange(s.Last, end)
			d.report.Loss = formatRange(d.best.replicated().Last, highest)
		}
	}
}

// lossObstacle describes the missing logs, or returns "" if there are none or the operator has accepted their loss.
func (d *decision) lossObstacle() string {
	if d.report.Loss == "" || covers(d.acceptedLoss, d.report.Loss) {
		return ""
	}
	var logs strings.Builder
	if d.acceptedLoss != "" {
		fmt.Fprintf(&logs, "The accepted range %q is invalid or does not cover them.\n", d.acceptedLoss)
	}
	for _, row := range d.report.Servers {
		if row.MissingLog != "" {
			fmt.Fprintf(&logs, "Server %d lacks %s: %s.\n", row.ID, row.MissingLog, text.Printable(d.state(row.ID).Doubt.Cause))
		}
	}
	return fmt.Sprintf("A recovery would discard the transactions %s (excluding the first), which may have been acknowledged: first "+
		"mount or restore a missing log.\n%sOnly if these logs are permanently lost, run troupe recover with --accept-loss %[1]s",
		d.report.Loss, &logs)
}

// formatRange names the transactions after one zxid, up to and including another.
func formatRange(after, end messages.Zxid) string {
	if end == unknownEnd {
		return after.String() + "..end"
	}
	return after.String() + ".." + end.String()
}

// parseRange is the inverse of formatRange.
func parseRange(text string) (after, end uint64, ok bool) {
	first, second, _ := strings.Cut(text, "..")
	if second == "end" {
		second = unknownEnd.String()
	}
	after, firstErr := strconv.ParseUint(first, 0, 64)
	end, secondErr := strconv.ParseUint(second, 0, 64)
	return after, end, firstErr == nil && secondErr == nil
}

// covers reports whether accepted is a valid range that includes all of loss.
func covers(accepted, loss string) bool {
	acceptedAfter, acceptedEnd, ok := parseRange(accepted)
	after, end, _ := parseRange(loss)
	return ok && acceptedAfter <= after && end <= acceptedEnd
}
