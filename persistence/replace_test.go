package persistence

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// backupTree returns a tree as it might be in a backup. It has a different history, and a session with an ephemeral node.
func backupTree(t *testing.T, epoch uint32, nodes int) *tree.Tree {
	t.Helper()
	_, r := historyStore(t, disk.NewMemFS(), 0)
	if err := r.ApplyHistory(history(epoch, 1, nodes)); err != nil {
		t.Fatal(err)
	}
	var result tree.Result
	apply := func(session messages.SessionID, body messages.TxnBody) {
		h := messages.TxnHeader{Zxid: r.Tree.LastZxid() + 1, Session: session}
		if err := r.Tree.Apply(&h, body, &result); err != nil {
			t.Fatal(err)
		}
	}
	apply(7, &messages.CreateSessionTxn{Timeout: 4000})
	apply(7, &messages.CreateTxn{Path: "/e", Owner: messages.SessionOwner(7), ParentCreates: 99})
	return r.Tree
}

func replaceWith(s *Store, r *Recovered, from *tree.Tree) (*Recovered, error) {
	p, err := s.PrepareReplacement(from, RestoreZxid(r.Tree.LastZxid().Epoch(), from.LastZxid()), r.Tree.ConfigNode())
	if err != nil {
		return nil, err
	}
	defer p.Abort()
	return p.Install(r)
}

func reopen(t *testing.T, fsys disk.FS) (*Store, *Recovered) {
	t.Helper()
	s, err := OpenStore(StoreOptions{FS: fsys, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
	if err != nil {
		t.Fatal(err)
	}
	return s, recoverStore(t, s)
}

// After a power failure at any point, the next start finds either the old state or the restored one.
func TestReplacementSurvivesPowerCuts(t *testing.T) {
	for cut := 0; ; cut++ {
		fsys := disk.NewMemFS()
		fault := disktest.NewFaultFS(fsys)
		s, r := historyStore(t, fault, 3)
		before := r.Tree.Digest()
		from := backupTree(t, 2, 2)
		fault.CutPower(cut)
		_, err := replaceWith(s, r, from)
		_, found := reopen(t, fsys.CrashClone(nil))
		if d := found.Tree.Digest(); d != before && d != from.Digest() {
			t.Fatalf("cut %d: the tree is at %v, which is neither the old nor the restored state", cut, found.Tree.LastZxid())
		}
		if err == nil {
			if found.Tree.Digest() != from.Digest() {
				t.Fatalf("cut %d: the restored state was reported durable and isn't", cut)
			}
			return
		}
	}
}

// The log continues after a restore, and a learner cannot be synchronized across the restore from the log alone.
func TestLogAfterRestore(t *testing.T) {
	fsys := disk.NewMemFS()
	s, r := historyStore(t, fsys, 3)
	r, err := replaceWith(s, r, backupTree(t, 1, 9))
	if err != nil {
		t.Fatal(err)
	}
	restored := r.Tree.LastZxid()
	if floor, _, err := s.LogFloor(restored); floor != messages.MakeZxid(1, 3) || err != nil {
		t.Errorf("before anything is logged the log ends at %v, %v", floor, err)
	}
	if err := errors.Join(r.ApplyHistory(history(2, 1, 2)), r.Log.Close(), s.Close()); err != nil {
		t.Fatal(err)
	}
	s, again := reopen(t, fsys)
	if again.Tree.Digest() != r.Tree.Digest() || again.Replayed != 2 {
		t.Errorf("after a restart the tree is at %v, %d replayed", again.Tree.LastZxid(), again.Replayed)
	}
	if _, ok, err := s.LogFloor(messages.MakeZxid(1, 3)); ok || err != nil {
		t.Errorf("a learner could go from the old state to the transactions behind the restore: %v %v", ok, err)
	}
	if _, err := s.Truncate(again, messages.MakeZxid(1, 3), noTime); err == nil {
		t.Error("a restore behind which something was logged was cut off")
	}
}

// A restore that the other members do not have is truncated, and the earlier state is fully preserved.
func TestRestoreIsGivenUp(t *testing.T) {
	for name, forget := range map[string]bool{"with the log": false, "after a release that has removed the log": true} {
		fsys := disk.NewMemFS()
		s, r := historyStore(t, fsys, 3)
		if err := s.WriteSnapshot(r.Tree); err != nil {
			t.Fatal(err)
		}
		if err := r.ApplyHistory(history(1, 4, 5)); err != nil {
			t.Fatal(err)
		}
		r, err := replaceWith(s, r, backupTree(t, 5, 9))
		if err == nil && forget {
			err = r.Log.Reset(uint64(r.Tree.LastZxid()))
		}
		if err == nil {
			err = errors.Join(r.Log.Close(), s.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		s, r = reopen(t, fsys)
		if r, err = s.Truncate(r, messages.MakeZxid(1, 5), noTime); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		want := messages.MakeZxid(1, 5)
		if forget {
			want = messages.MakeZxid(1, 3)
		}
		if last := r.Tree.LastZxid(); last != want || s.MayVote() == forget {
			t.Errorf("%s: the tree is at %v, votes: %v", name, last, s.MayVote())
		}
		if err := errors.Join(r.ApplyHistory(history(2, 1, 1)), r.Log.Close(), s.Close()); err != nil {
			t.Fatal(err)
		}
		if _, again := reopen(t, fsys); again.Tree.Digest() != r.Tree.Digest() {
			t.Errorf("%s: after a restart the tree is at %v", name, again.Tree.LastZxid())
		}
	}
}

// A learner has installed a committed restore and then a second restore that is never committed. The first restore must remain.
func TestSecondRestoreIsGivenUp(t *testing.T) {
	fsys := disk.NewMemFS()
	s, r := historyStore(t, fsys, 3)
	restore := func(epoch uint32, nodes int) messages.Zxid {
		from := backupTree(t, 1, nodes)
		from.Restore(RestoreZxid(epoch, from.LastZxid()), r.Tree.ConfigNode())
		var err error
		if r, err = installFrom(s, r, from.LastZxid(), snapshotChunk(t, from)); err != nil {
			t.Fatal(err)
		}
		return from.LastZxid()
	}
	first := restore(1, 9)
	want := r.Tree.Digest()
	restore(2, 5)
	r, err := s.Truncate(r, first, noTime)
	if err != nil {
		t.Fatal(err)
	}
	if last := r.Tree.LastZxid(); last != first || r.Tree.Digest() != want {
		t.Errorf("the tree is at %v, and the first restore is %v", last, first)
	}
	if r, err = s.Truncate(r, messages.MakeZxid(1, 3), noTime); err != nil {
		t.Fatal(err)
	}
	if last := r.Tree.LastZxid(); last != messages.MakeZxid(1, 3) {
		t.Errorf("without the first restore the tree is at %v", last)
	}
}

func TestReplacementChecks(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 3)
	p, err := s.PrepareReplacement(backupTree(t, 1, 1), messages.MakeZxid(1, 2), r.Tree.ConfigNode())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Install(r); err == nil {
		t.Error("a restore was installed below the last transaction")
	}
	p.Abort()
	if _, err := s.PrepareReplacement(backupTree(t, maxRestoreEpoch+1, 1), RestoreZxid(1, 1), r.Tree.ConfigNode()); err == nil {
		t.Error("a backup is accepted behind whose zxids there is no room")
	}
	var result tree.Result
	other := tree.New()
	h := messages.TxnHeader{Zxid: 1}
	members := &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("server.1=a:1:2\nversion=1")}
	if err := other.Apply(&h, members, &result); err != nil {
		t.Fatal(err)
	}
	if p, err = s.PrepareReplacement(backupTree(t, 1, 1), RestoreZxid(1, 1), other.ConfigNode()); err != nil {
		t.Fatal(err)
	}
	defer p.Abort()
	if _, err := p.Install(r); !errors.Is(err, ErrMembersChanged) {
		t.Errorf("%v", err)
	}
}

// The outcome of a restore is looked up by its zxid, possibly after another leader's history was applied to the restored tree.
func TestReplacementKeepsItsZxid(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 3)
	p, err := s.PrepareReplacement(backupTree(t, 1, 9), RestoreZxid(1, 0), r.Tree.ConfigNode())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Abort()
	if r, err = p.Install(r); err == nil {
		err = r.ApplyHistory(history(2, 1, 2))
	}
	if err != nil {
		t.Fatal(err)
	}
	if kept, err := s.Replaced(p.Zxid()); !kept || err != nil {
		t.Errorf("the restore %v is not found: %v", p.Zxid(), err)
	}
}
