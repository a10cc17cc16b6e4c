package zookeeper

import (
	"testing"

	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
)

// TestRecordedLeaders replays two consecutive leaders of a real ensemble: a snapshot taken under load, all kinds of transactions, and a
// DIFF after the leader change. The learner's tree must equal ZooKeeper's at the end, and at each step for which ZooKeeper sends a
// digest.
func TestRecordedLeaders(t *testing.T) {
	for _, name := range []string{"peer-3.4.14", "peer-3.8.4", "peer-3.9.5"} {
		t.Run(name, func(t *testing.T) {
			want := fixturetest.Read(t, name)
			first, second := fixturetest.Unpacked(t, name+".1"), fixturetest.Unpacked(t, name+".2")
			l := listen(t)
			w := startWorld(t, l.Addr().String())
			play(t, l, first)
			play(t, l, second)
			w.await("the last transaction", func(l *testLearner) bool { return l.tree.LastZxid() == want.Zxid })
			w.inspect(func(l *testLearner) {
				fixturetest.Compare(t, l.tree, want)
				if l.checked == 0 && name != "peer-3.4.14" {
					t.Error("no digest was compared")
				}
				t.Logf("%d digests fitted; %q", l.checked, l.notes)
			})
		})
	}
}
