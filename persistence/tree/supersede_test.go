package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// The counters of a restored node must exceed those of a node deleted before a restart, and those of writes made after the restore was
// prepared.
func TestSupersession(t *testing.T) {
	for _, lateWrites := range []int{3, 30} {
		live := newTestTree(t)
		live.create("/gone", "")
		live.create("/hot", "")
		backup, err := load(live.snapshotRecords())
		if err != nil {
			t.Fatal(err)
		}
		for range 50 {
			live.set("/gone", "x")
		}
		h := messages.TxnHeader{Zxid: live.LastZxid() + 1}
		if err := live.Apply(&h, &messages.DeleteTxn{Path: "/gone"}, &Result{}); err != nil {
			t.Fatal(err)
		}
		if live.Tree, err = load(live.snapshotRecords()); err != nil {
			t.Fatal(err)
		}
		s, zxid := backup.Supersede(backup.LastZxid()), messages.MakeZxid(9, 5)
		backup.Restore(zxid, live.ConfigNode())
		s.Anticipate(NewShared(live.Tree), 10)
		for range lateWrites {
			live.set("/hot", "x")
		}
		if outdated := s.Finish(live.Tree, 5000); outdated != (lateWrites > 10) {
			t.Errorf("%d late writes: outdated is %v", lateWrites, outdated)
		}
		live.Tree = backup
		restored, err := load(live.snapshotRecords())
		if err != nil || restored.SessionDelay() != 5000 {
			t.Fatalf("the restored tree does not survive a restart: %v", err)
		}
		for path, seen := range map[string]int32{"/gone": 50, "/hot": int32(lateWrites)} {
			if n, _ := restored.LookupString(path); n.Version() <= seen || n.Version() >= UnknownWrites || n.Mzxid() != zxid {
				t.Errorf("%s has %+v, and clients have seen version %d", path, n.Stat(), seen)
			}
		}
	}
}

// Folding preserves every upper bound, and does not spread a counter that is close to overflow to other paths.
func TestTombstonesAreBounded(t *testing.T) {
	var s tombstones
	s.add(0, Counters{Creates: 1 << 30})
	const paths = 5 * tombstoneBuckets
	for i := int32(1); i < paths; i++ {
		s.add(uint64(i), Counters{Version: i})
	}
	for i := int32(1); i < paths; i++ {
		if c := s.get(uint64(i)); c.Version < i || c.Creates != 0 {
			t.Fatalf("path %d has %+v", i, c)
		}
	}
	if len(s.exact) > maxExactTombstones || s.get(0).Creates != 1<<30 {
		t.Errorf("%d exact entries, and the large one is %+v", len(s.exact), s.get(0))
	}
}
