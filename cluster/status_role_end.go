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
}
