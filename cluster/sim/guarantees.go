package sim

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
)

// clientView judges a run from what its clients have seen, in addition to the checks that look inside the servers.
type clientView struct {
	witnessed *guarantees.History
	refusals  []messages.ErrCode // that the faults and the stages so far can cause
	// checksAtEnd indicates that the clients' history is checked once. A test that drives a world itself gets a check after each await.
	checksAtEnd bool
	// bug is a planted bug, or nil. Only the clients' history judges a run that has one, so the run continues after a server has broken an
	// invariant.
	bug interceptor
}

// interceptor sees each message before its actor does, and reports whether it has consumed the message.
type interceptor func(*recorder, actor.Context) bool

// startClientHistory starts to record new connections, and reports the transactions so far.
func (w *World) startClientHistory() {
	p := &w.plan
	o := guarantees.Options{
		Now:        func() time.Duration { return time.Duration(w.clock.us) * time.Microsecond },
		ClockDrift: float64(p.drift) / 1000, LocalSessions: p.localSessions, LocalUpgrading: p.localUpgrading,
		SplitSessionEnds: p.mostEnded > 0, LinearizableReads: p.linearizable, SkipACL: !w.checksACLs(), EnforceQuota: p.fullAPI,
		SessionLeases: p.leaderTimeout > 0 && p.leaderTimeout < p.syncTime() && p.withoutDetector == 0 && p.drift == 0,
	}
	if w.abilities != nil {
		o.Encode, o.Decode = addPrefix, removePrefix
	}
	w.witnessed = guarantees.NewHistory(o)
	w.witnessed.MayRefuse(w.refusals...)
	for i := range w.history.entries {
		w.reportCommitted(&w.history.entries[i])
	}
}

// mayRefuse allows the servers to fail requests with these codes from now on.
func (w *World) mayRefuse(codes ...messages.ErrCode) {
	w.refusals = append(w.refusals, codes...)
	w.witnessed.MayRefuse(codes...)
}

// reportCommitted passes an entry of the history to the clients' history.
func (w *World) reportCommitted(e *entry) {
	if e.restored != nil {
		w.witnessed.Restored(e.header.Zxid, e.restored)
		return
	}
	_, body, _ := messages.DecodeTxn(e.encoded) // the history has decoded it before
	w.witnessed.Committed(e.header, body)
}

// checkGuarantees fails the run with the first violation in the clients' history. The violated property is the name of the guarantee.
func (w *World) checkGuarantees() {
	w.bug = nil
	w.judgeClients(w.witnessed.Check())
}

func (w *World) judgeClients(report guarantees.Report) {
	for guarantee, n := range report.Checked {
		w.stats.Counts["cases checked for "+guarantee] += int64(n)
	}
	for o, n := range report.Recomputed {
		w.stats.Counts["recomputed: "+o.Op.String()+": "+o.Code.Error()] += int64(n)
	}
	if len(report.Violations) > 0 {
		w.fail(report.Violations[0].Guarantee, "%s", report.Violations[0].Reason)
	}
}
