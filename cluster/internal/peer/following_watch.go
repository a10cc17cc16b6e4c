package peer

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
)

// Intervals and thresholds for the warnings about following ZooKeeper.
const (
	followCheckInterval = 10 * time.Second
	followLogIntervalMs = 60_000 // minimum time between repeated warnings
	followLagThreshold  = 10_000 // in transactions
)

// followCheckDue is the timer event for the periodic check of the connection to ZooKeeper.
type followCheckDue struct{}

// followWatch decides when to warn that ZooKeeper's leader is unreachable or that this server is lagging. Times are monotonic milliseconds.
type followWatch struct {
	scheduled    bool
	leaderlessMs int64 // since when no leader has been found; 0 if there is a leader
	behind       int   // the lag at the last check, in transactions
	quietUntilMs int64 // no warning is logged before
}

func (f *following) scheduleCheck() {
	if !f.watch.scheduled {
		f.watch.scheduled = true
		f.m.after(followCheckInterval, followCheckDue{})
	}
}

func (f *following) check() {
	m, now := f.m, f.m.nowMs()
	f.watch.scheduled = false
	if !f.active() {
		return
	}
	if text := f.watch.warning(m.in.ZooKeeper, now); text != "" && now >= f.watch.quietUntilMs {
		f.watch.quietUntilMs = now + followLogIntervalMs
		m.log(Warn, text)
	}
	f.scheduleCheck()
}

// warning returns the warning to log, or "" if there is none. A problem is reported only if two consecutive checks find it.
func (w *followWatch) warning(s *zookeeper.Status, nowMs int64) string {
	wasBehind := w.behind
	w.behind = 0
	switch {
	case s == nil:
	case s.Phase != zookeeper.PhaseLooking:
		w.leaderlessMs = 0
		if s.Phase == zookeeper.PhaseFollowing {
			w.behind = s.Behind()
		}
		if min(w.behind, wasBehind) >= followLagThreshold {
			return fmt.Sprintf("this server is %d transactions behind ZooKeeper's leader", w.behind)
		}
	case w.leaderlessMs == 0:
		w.leaderlessMs = nowMs
	default:
		return fmt.Sprintf("no ZooKeeper leader found for %d s; client writes are waiting: %s", (nowMs-w.leaderlessMs)/1000, s.Reason)
	}
	return ""
}
