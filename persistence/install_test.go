package persistence

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A snapshot from the leader replaces all state. After a power failure at any point, the next start finds either the old state or the
// new one.
func TestInstallSurvivesPowerCuts(t *testing.T) {
	_, leader := historyStore(t, disk.NewMemFS(), 10)
	if err := leader.ApplyHistory(history(5, 1, 4)); err != nil {
		t.Fatal(err)
	}
	chunk := snapshotChunk(t, leader.Tree)
	for cut := 0; ; cut++ {
		fsys := disk.NewMemFS()
		fault := disktest.NewFaultFS(fsys)
		s, r := historyStore(t, fault, 3)
		before := r.Tree.Digest()
		fault.CutPower(cut)
		_, err := installFrom(s, r, leader.Tree.LastZxid(), chunk)
		again, openErr := OpenStore(StoreOptions{FS: fsys.CrashClone(nil), DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
		if openErr != nil {
			t.Fatalf("cut %d: %v", cut, openErr)
		}
		found, recErr := again.Recover(noTime, nil)
		if recErr != nil {
			t.Fatalf("cut %d: %v", cut, recErr)
		}
		if d := found.Tree.Digest(); d != before && d != leader.Tree.Digest() {
			t.Fatalf("cut %d: the tree is at %v, which is neither the old nor the new state", cut, found.Tree.LastZxid())
		}
		if err == nil {
			if found.Tree.Digest() != leader.Tree.Digest() {
				t.Fatalf("cut %d: the new state was reported durable and isn't", cut)
			}
			return
		}
	}
}

func installFrom(s *Store, r *Recovered, zxid messages.Zxid, chunk []byte) (*Recovered, error) {
	p, err := s.Install(r, zxid)
	if err != nil {
		return nil, err
	}
	if err := p.Add(chunk); err != nil {
		p.Abort()
		return nil, err
	}
	return p.Finish(r)
}

func snapshotChunk(t *testing.T, from *tree.Tree) (chunk []byte) {
	t.Helper()
	image := from.BeginSnapshot()
	defer image.Close()
	emit := func(kind byte, record []byte) error {
		chunk = snapshot.AppendRecord(chunk, kind, record)
		return nil
	}
	for done := false; !done; {
		var err error
		if done, err = image.Next(emit, 100); err != nil {
			t.Fatal(err)
		}
	}
	return chunk
}
