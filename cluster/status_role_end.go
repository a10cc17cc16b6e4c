package cluster

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// RoleEnd records why a server's last role ended, so that status can explain why the server does not serve.
type RoleEnd struct {
	Reason string
	Leader messages.ServerID // the leader of that role, which may be this server
	CutOff bool              // the others had stopped responding, so they may have considered this server absent while it still served
	// Failures counts the consecutive roles that ended before they served clients. It is 0 if the last role served.
	Failures int
	FirstUs  int64 // when the first role ended since the server last served, in monotonic microseconds
	LastUs   int64 // when the last role ended
}

// cutOffReasons holds a phrase of each reason with which package zab ends a role after a timeout.
var cutOffReasons = []string{"has been silent", "has received nothing", "no response from a quorum", "was stalled"}

// recordEnd records the end of the current role. It must be called before the view is withdrawn.
func (a *peerActor) recordEnd(reason string) {
	now := a.m.rt.Clock.MonoUs()
	end := &RoleEnd{Reason: reason, Leader: a.status.Leader, FirstUs: now, LastUs: now}
	end.CutOff = slices.ContainsFunc(cutOffReasons, func(phrase string) bool { return strings.Contains(reason, phrase) })
	if _, serving := a.state.(*serving); a.view.Load() == nil && (!serving || a.status.Lagging || a.m.rt.DiskStall().Stalled) {
		end.Failures = 1
		if last := a.status.LastEnd; last != nil {
			end.Failures, end.FirstUs = last.Failures+1, last.FirstUs
		}
	}
	a.status.LastEnd = end
	if end.CutOff {
		a.timeouts.add(end.Leader, now, 10*a.syncLimitUs())
	}
}

func (a *peerActor) syncLimitUs() int64 { return int64(a.m.SyncLimit) * a.m.Tick.Microseconds() }

// timeouts recognizes a member that keeps losing the same leader, as on a slow link. It may be in sync for a moment in between, but the
// ensemble cannot rely on it.
type timeouts struct {
	leader   messages.ServerID
	lastUs   int64
	repeated bool
}

func (t *timeouts) add(leader messages.ServerID, nowUs, withinUs int64) {
	*t = timeouts{leader: leader, lastUs: nowUs, repeated: leader == t.leader && nowUs-t.lastUs <= withinUs}
}

// noteUnsteady marks a role that starts soon after repeated timeouts with its leader.
func (a *peerActor) noteUnsteady() {
	t, now := a.timeouts, a.m.rt.Clock.MonoUs()
	if t.repeated && t.leader == a.status.Leader && t.leader != a.m.Self.ID && now-t.lastUs <= 10*a.syncLimitUs() {
		a.status.UnsteadyUntilUs = now + 2*a.syncLimitUs()
	}
}
