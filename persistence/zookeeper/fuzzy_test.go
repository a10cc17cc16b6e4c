package zookeeper

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
)

// TestFuzzySnapshots reads the files of a simulated ZooKeeper that wrote snapshots during transactions. The tree must be exact, and
// must remain exact after a round trip through a Troupe snapshot and after further transactions.
func TestFuzzySnapshots(t *testing.T) {
	checked := int64(0)
	for seed := range uint64(100) {
		m := newModel(t, seed)
		m.compress = true
		m.quota("/a")
		for range m.rng.IntN(4) {
			for range m.rng.IntN(60) {
				m.step()
			}
			m.snapshot()
		}
		for range m.rng.IntN(30) {
			m.step()
		}
		m.rollLog()
		s, err := m.read()
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(s.Notices) > 0 || s.Last != m.tree.LastZxid() {
			t.Errorf("seed %d: it ends at %v, not at %v; %q", seed, s.Last, m.tree.LastZxid(), s.Notices)
		}
		m.others = []*tree.Tree{s.Tree, reloaded(t, s.Tree)}
		for range 100 {
			m.same(seed)
			m.step()
		}
		checked += s.Checked
		if t.Failed() {
			return
		}
	}
	if checked == 0 {
		t.Error("no digest was compared")
	}
}

// same compares the other trees with the model's tree.
func (m *model) same(seed uint64) {
	m.Helper()
	for i, other := range m.others {
		if other.Digest() != m.tree.Digest() || other.Summary() != m.tree.Summary() {
			fixturetest.Compare(m.TB, other, fixturetest.Tree(m.tree))
			m.Fatalf("seed %d, tree %d at %v: %+v, expected %+v", seed, i, m.tree.LastZxid(), other.Summary(), m.tree.Summary())
		}
		for _, id := range m.tree.EphemeralOwners() {
			count, bytes := m.tree.EphemeralUse(id)
			if c, b := other.EphemeralUse(id); c != count || b != bytes || !slices.Equal(other.Ephemerals(id), m.tree.Ephemerals(id)) {
				m.Fatalf("seed %d, tree %d: session %v has %q", seed, i, id, other.Ephemerals(id))
			}
		}
		if got, want := other.SweepCandidates(m.time<<1, 1, 0), m.tree.SweepCandidates(m.time<<1, 1, 0); !slices.Equal(got, want) {
			m.Fatalf("seed %d, tree %d: %q may go, expected %q", seed, i, got, want)
		}
	}
}

// quota sets a quota on a subtree.
func (m *model) quota(root string) {
	for _, c := range []struct {
		path string
		data []byte
	}{
		{messages.QuotaPath + root, nil},
		{messages.QuotaPath + root + "/" + messages.QuotaLimitNode, []byte("count=5,bytes=-1")},
		{messages.QuotaPath + root + "/" + messages.QuotaStatNode, []byte("count=0,bytes=0")},
	} {
		n, _ := m.tree.LookupString(messages.ParentPath(c.path))
		m.do(messages.OpCreate, 1, &messages.CreateTxn{Path: c.path, Data: c.data, ACL: m.acls[0], ParentCreates: n.Creates() + 1})
	}
}

// reloaded returns the tree after a round trip through a Troupe snapshot.
func reloaded(t *testing.T, from *tree.Tree) *tree.Tree {
	t.Helper()
	l, s := tree.NewLoader(), from.BeginSnapshot()
	defer s.Close()
	for done := false; !done; {
		var err error
		if done, err = s.Next(l.Add, 100); err != nil {
			t.Fatal(err)
		}
	}
	to, err := l.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return to
}
