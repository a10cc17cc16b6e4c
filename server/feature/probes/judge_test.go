package probes

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// TestJudgeConditions checks the stops that are refused although all three members reply to heartbeats. Server 1 leads.
func TestJudgeConditions(t *testing.T) {
	type conditions = map[messages.ServerID]feature.Condition
	m, err := messages.ParseMembership("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*cluster.Status, conditions)
		safe   []messages.ServerID
		reason string
	}{
		"healthy":               {func(*cluster.Status, conditions) {}, []messages.ServerID{1, 2, 3}, ""},
		"the leader's log lags": {func(s *cluster.Status, _ conditions) { s.Durable-- }, []messages.ServerID{1}, "lagging: server 1"},
		"a full disk":           {func(s *cluster.Status, _ conditions) { s.Learners[0].DiskFull = true }, []messages.ServerID{2}, "server 2"},
		"an unknown condition":  {func(_ *cluster.Status, c conditions) { delete(c, 3) }, []messages.ServerID{2, 3}, "could not elect"},
		"a stalled disk": {func(_ *cluster.Status, c conditions) { c[3] = feature.Condition{DiskStalled: true} },
			[]messages.ServerID{3}, "stalled disk: server 3"},
		"unusable files": {func(_ *cluster.Status, c conditions) { c[3] = feature.Condition{FilesUnusable: true} },
			[]messages.ServerID{3}, "damaged files: server 3"},
		"a follower's slow disk": {func(_ *cluster.Status, c conditions) { c[3] = feature.Condition{DiskSlow: true} },
			[]messages.ServerID{2, 3}, "too slow for an election: server 3"},
		"the leader's slow disk": {func(_ *cluster.Status, c conditions) { c[1] = feature.Condition{DiskSlow: true} },
			[]messages.ServerID{1, 2, 3}, ""},
		"a member that has just caught up": {func(_ *cluster.Status, c conditions) { c[3] = feature.Condition{Unsteady: true} },
			[]messages.ServerID{3}, "lagging: server 3"},
		"no link between the followers": {func(_ *cluster.Status, c conditions) { c[2] = feature.Condition{Unlinked: []int{3}} },
			[]messages.ServerID{2, 3}, "between servers 2, 3"},
	} {
		s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: messages.Leading, Members: m}, Phase: zab.PhaseBroadcast}
		s.Durable, s.Learners = 9, []zab.LearnerStatus{{ID: 2, Synced: true, Acked: 9}, {ID: 3, Synced: true, Acked: 9}}
		known := conditions{1: {}, 2: {}, 3: {}}
		c.change(&s, known)
		standing, err := Judge(s, 0, 9, known)
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range m.Voters() {
			if known[id].DiskSlow && !standing.member(id).InStep {
				t.Errorf("%s: server %d is not in sync", name, id)
			}
			if err := standing.CheckStop(id); (err == nil) != slices.Contains(c.safe, id) || err != nil && !strings.Contains(err.Error(), c.reason) {
				t.Errorf("%s: stopping server %d: %v; want %v to be safe, and the reason %q", name, id, err, c.safe, c.reason)
			}
		}
	}
}
