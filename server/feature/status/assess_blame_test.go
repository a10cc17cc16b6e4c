package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature"
)

// TestHeadlineNamesTheCause covers members that are out through no fault of their own or of the network.
func TestHeadlineNamesTheCause(t *testing.T) {
	unreadable := func(w *world) {
		w.facts(1).findings = []feature.Finding{{Code: "sync_learner_failing", Degraded: true, KeepsOut: 3}}
		w.looks(3, 5).Outage = &Outage{Failures: 4, Leader: 1, Reason: "the leader closed the connection"}
	}
	for name, c := range map[string]struct {
		change                   func(*world)
		findings, headline, next string
	}{
		"the leader cannot read its files": {unreadable, "degraded one_more_loss 0, degraded sync_learner_failing 1",
			"server 1 cannot read its own files to synchronize server 3", "troupe status 1"},
		"the elected leader cannot read its files": {func(w *world) { w.allLook(); unreadable(w) },
			"down no_leader 0, degraded sync_learner_failing 1", "server 1 cannot read its own files", troubleshootingHelp},
		"two lost disks": {func(w *world) {
			w.looks(2, 5)
			w.answers[1], w.answers[3] = &Answer{ID: 1, Unjoined: true}, &Answer{ID: 3, Unjoined: true}
		}, "down no_quorum 0, degraded member_excluded 1, degraded member_excluded 3", "servers 1, 3 each have lost data", recoverCommand},
		"one lost disk": {func(w *world) { w.gone(3); w.answers[3].Unjoined = true }, "degraded one_more_loss 0, degraded member_excluded 3",
			"server 3 has lost data", "troupe status 3"},
	} {
		w := newWorld(t, three)
		c.change(w)
		r := w.assess(t)
		if codes(r) != c.findings || r.Uncertain || !strings.Contains(r.Findings[0].Text, c.headline) || r.Findings[0].Next != c.next {
			t.Errorf("%s: %+v", name, r.Findings)
		}
	}
}
