package status

import (
	"fmt"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// protectLogs replaces the suggestion of a recovery that would discard a missing log. It returns the next command, and an addition to the
// finding or "". The finding of each member names the directory and the zxids.
func (a *assessment) protectLogs(suggested string) (next, warning string) {
	if suggested != recoverCommand {
		return suggested, ""
	}
	var states []recovery.State
	for _, id := range a.ids() {
		if f := a.answers[id].Facts; f != nil && f.history != nil && !a.foreign(f) {
			s := *f.history
			if f.Excluded != nil {
				s.Excluded = cluster.ExclusionKind(f.Excluded.Kind)
			}
			states = append(states, s)
		}
	}
	var ids []messages.ServerID
	report, _ := recovery.Decide(states, 0)
	for _, s := range report.Servers {
		if s.MissingLog != "" {
			ids = append(ids, s.ID)
		}
	}
	if len(ids) == 0 {
		return suggested, ""
	}
	return inspectCommand(ids[0]), fmt.Sprintf("the missing log of %s may hold the only copy of acknowledged writes, so first mount or "+
		"restore it; if it is permanently lost, troupe recover --dry-run shows how to accept the loss", text.Servers(ids))
}
