package zookeeper

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TestLoneSnapshots removes the logs of a simulated ZooKeeper that wrote its snapshots during transactions.
func TestLoneSnapshots(t *testing.T) {
	fuzzy := 0
	closed := 0
	for seed := range uint64(100) {
		m := newModel(t, seed)
		var began messages.Zxid
		for range 2 {
			for range 60 {
				m.step()
			}
			began = m.tree.LastZxid()
			m.snapshot()
		}
		for name := range m.files() {
			if strings.HasPrefix(name, logPrefix) {
				m.remove(name)
			}
		}
		s, err := m.read()
		if err != nil || s.SnapshotZxid != began || s.Last > m.tree.LastZxid() {
			t.Fatalf("seed %d: %+v, %v; want the snapshot at %v", seed, s, err, began)
		}
		missing := strings.Join(s.Missing, "\n")
		if strings.Contains(missing, "a multi may be incomplete") {
			fuzzy++
		}
		reloaded(t, s.Tree).Walk(func(path []byte, n tree.Node) bool {
			noAccess := slices.Equal(n.ACL(), messages.WorldACL(0))
			if noAccess {
				closed++
			}
			if max(n.Czxid(), n.Mzxid(), n.Pzxid()) > s.Last || (noAccess && !strings.Contains(missing, "lacks the ACL")) {
				t.Errorf("seed %d: %s is after %v, or its ACL %v is not reported in %q", seed, path, s.Last, n.ACL(), missing)
			}
			return true
		})
	}
	if fuzzy == 0 || closed == 0 {
		t.Errorf("%d snapshots were fuzzy, and %d nodes had no ACL", fuzzy, closed)
	}
}

func TestLoneSnapshotBeforeAnUnfinishedOne(t *testing.T) {
	m := steady(t, 3)
	m.snapshot()
	m.remove("log.1")
	m.write("snapshot.9", nil)
	if s, err := m.read(); err != nil || s.Last != 3 || !strings.Contains(strings.Join(s.Missing, "\n"), "only in the damaged snapshot") {
		t.Errorf("%+v, %v", s, err)
	}
}
