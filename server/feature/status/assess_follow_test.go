package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/takeover"
)

// following returns an ensemble whose three servers follow ZooKeeper and are in sync.
func following(t *testing.T) *world {
	w := newWorld(t, three)
	for id := range w.answers {
		f := w.facts(id)
		f.State, f.Leader, f.Learners = Observer, 0, nil
		f.Following = &Following{
			Following: takeover.Following{Phase: zookeeper.PhaseFollowing, Leader: "old1:2888", Epoch: 7, Zxid: 9}, PhaseSeconds: 60,
		}
	}
	return w
}

func TestAssessFollowing(t *testing.T) {
	for name, c := range map[string]struct {
		script  func(w *world)
		verdict Severity
		says    string // the summary, or the text of a finding
		next    string
	}{
		"all is well": {func(*world) {}, OK, "3 of 3 servers follow ZooKeeper at old1:2888 and are in sync", "troupe takeover --dry-run"},
		"one is behind": {func(w *world) {
			w.facts(2).Following.Behind, w.facts(2).Following.BehindSeconds = 900, 12
		}, Degraded, "server 2 (zk2:2181) has been lagging behind ZooKeeper for 12 s, currently by 900 transactions", "troupe status 2"},
		"one copies": {func(w *world) {
			w.facts(2).Following.Phase = zookeeper.PhaseCopying
		}, OK, "server 2 (zk2:2181) has been copying ZooKeeper's data for 60 s", "troupe status --watch"},
		"one differs": {func(w *world) {
			w.facts(2).Following.Phase, w.facts(2).Following.Reason = zookeeper.PhaseStopped, "its data differ"
		}, Degraded, "serves no clients: its data differ", "troupe help migration"},
		"one is configured wrongly": {func(w *world) {
			w.facts(3).Following = nil
		}, Degraded, "does not follow ZooKeeper", "troupe takeover --dry-run"},
		"one is gone": {func(w *world) {
			w.answers[3] = &Answer{ID: 3, Problem: "connection refused"}
		}, Degraded, "server 3 (zk3:2181) does not respond", "troupe status 3"},
		"ZooKeeper elects": {func(w *world) {
			for id := range w.answers {
				w.facts(id).Following.Phase = zookeeper.PhaseLooking
			}
		}, Down, "no server can reach a ZooKeeper leader", "troupe takeover --dry-run"},
		"followZookeeper is wrong": {func(w *world) {
			for id := range w.answers {
				f := w.facts(id).Following
				f.Phase, f.Zxid, f.Reason = zookeeper.PhaseLooking, 0, "old1:2881 refuses"
			}
		}, Down, "no server has reached ZooKeeper yet, so clients are waiting: old1:2881 refuses", "troupe help migration"},
		"one is late": {func(w *world) {
			late := *w.facts(3)
			for id, answer := range newWorld(t, three).answers {
				w.answers[id] = answer
			}
			w.answers[messages.ServerID(3)].Facts = &late
		}, Degraded, "server 3 (zk3:2181) follows ZooKeeper, but the other servers have their own leader", "troupe takeover --dry-run"},
	} {
		t.Run(name, func(t *testing.T) {
			w := following(t)
			c.script(w)
			r := w.assess(t)
			said := r.Summary == c.says
			next := false
			for _, f := range r.Findings {
				said = said || strings.Contains(f.Text, c.says)
				next = next || f.Next == c.next
			}
			if r.Verdict != c.verdict || !said || !next {
				t.Errorf("%s: %s\n%+v", r.Verdict, r.Summary, r.Findings)
			}
		})
	}
}

// TestAssessFollowingAlone checks a standalone server, which has no membership.
func TestAssessFollowingAlone(t *testing.T) {
	alone := following(t).facts(1)
	alone.ID = 0
	r := Assess(Question{Now: noon}, []Answer{{Facts: alone}})
	if r.Verdict != OK || r.Summary != "1 of 1 servers follow ZooKeeper at old1:2888 and are in sync" || len(r.Members) != 1 {
		t.Errorf("%s: %s, %+v", r.Verdict, r.Summary, r.Members)
	}
}

// TestFollowTrail checks that lag is measured from when the server was last in sync, even across a leader change.
func TestFollowTrail(t *testing.T) {
	const second = 1_000_000
	var trail followTrail
	at := func(now int64, phase zookeeper.Phase, zxid, proposed messages.Zxid) *Following {
		return trail.following(now*second, &zookeeper.Status{Phase: phase, Zxid: zxid, Proposed: proposed})
	}
	for _, c := range []struct {
		now            int64
		phase          zookeeper.Phase
		zxid, proposed messages.Zxid
		lasts, behind  int64
	}{
		{100, zookeeper.PhaseCopying, 0, 0, 0, 0}, {110, zookeeper.PhaseCopying, 0, 0, 10, 10},
		{111, zookeeper.PhaseFollowing, 5, 5, 0, 0}, {120, zookeeper.PhaseFollowing, 7, 9, 9, 9},
		{121, zookeeper.PhaseLooking, 7, 9, 0, 10}, {130, zookeeper.PhaseFollowing, 9, 9, 0, 0},
	} {
		if f := at(c.now, c.phase, c.zxid, c.proposed); f.PhaseSeconds != c.lasts || f.BehindSeconds != c.behind {
			t.Errorf("at %d it has been %s for %d s, and is %d s behind; want %d and %d", c.now, c.phase, f.PhaseSeconds, f.BehindSeconds,
				c.lasts, c.behind)
		}
	}
	if at(140, zookeeper.PhaseTakenOver, 9, 9) != nil {
		t.Error("who has taken over still follows")
	}
}
