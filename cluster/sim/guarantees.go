package sim

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/guarantees"
)

// clientView judges a run from what its clients have seen, in addition to the checks that look inside the servers.
type clientView struct {
	witnessed *guarantees.History
	// bug is a planted bug, or nil. Only the clients' history judges a run that has one, so the run continues after a server has broken an
	// invariant.
	bug interceptor
}

// interceptor sees each message before its actor does, and reports whether it has consumed the message.
type interceptor func(*recorder, actor.Context) bool

func (w *World) newClientHistory() *guarantees.History {
	return guarantees.NewHistory(guarantees.Options{
		Now:        func() time.Duration { return time.Duration(w.clock.us) * time.Microsecond },
		ClockDrift: float64(w.plan.drift) / 1000, LocalSessions: w.plan.localSessions, SplitSessionEnds: w.plan.mostEnded > 0,
	})
}

// checkGuarantees fails the run with the first violation in the clients' history. The violated property is the name of the guarantee.
func (w *World) checkGuarantees() {
	report := w.witnessed.Check()
	for guarantee, n := range report.Checked {
		w.stats.Counts["cases checked for "+guarantee] += int64(n)
	}
	if w.bug = nil; len(report.Violations) > 0 {
		w.fail(report.Violations[0].Guarantee, "%s", report.Violations[0].Reason)
	}
}
