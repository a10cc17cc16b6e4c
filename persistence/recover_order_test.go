package persistence

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// noClock is for recoveries whose duration nobody asks for.
func noClock() int64 { return 0 }

// orderStore opens a store on a disk and keeps what it says.
func orderStore(t *testing.T, m disk.FS) (*Store, *[]string) {
	t.Helper()
	var notices []string
	s, err := OpenStore(StoreOptions{
		FS: m, DataDir: "/data", NewDatabaseID: disktest.DatabaseID, SegmentBytes: txnlog.MinSegmentBytes,
		Notice: func(text string) { notices = append(notices, text) },
	})
	disktest.Must(t, err)
	t.Cleanup(func() { disktest.Must(t, s.Close()) })
	return s, &notices
}

// logNodes creates the nodes /n<from> to /n<to>, each with the zxid of its number.
func logNodes(t *testing.T, r *Recovered, from, to int) {
	t.Helper()
	var result tree.Result
	for i := from; i <= to; i++ {
		h := messages.TxnHeader{Zxid: messages.Zxid(i), Op: messages.OpCreate}
		create := &messages.CreateTxn{Path: fmt.Sprintf("/n%d", i), ACL: messages.WorldACL(messages.PermAll), ParentCreates: int64(i)}
		b, err := messages.EncodeTxn(&h, create)
		disktest.Must(t, err)
		disktest.Must(t, r.Log.Append(uint64(i), b))
		disktest.Must(t, r.Log.Sync())
		disktest.Must(t, r.Tree.Apply(&h, create, &result))
	}
}

// records lists what a log has behind a zxid, as a recovery reads it. Their bodies are gone.
func records(t *testing.T, fsys disk.FS, dir string, after uint64) (list []txnlog.Record) {
	t.Helper()
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: fsys, Dir: dir, After: after})
	disktest.Must(t, err)
	defer r.Close()
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return list
		}
		disktest.Must(t, err)
		record.Body = nil
		list = append(list, record)
	}
}

// ownedBytes are the contents of all snapshots and segments.
func ownedBytes(t *testing.T, m *disk.MemFS, s *Store) string {
	t.Helper()
	var all strings.Builder
	for _, dir := range []string{s.dir.SnapshotDir, s.dir.LogDir} {
		names, err := m.ReadDir(dir)
		disktest.Must(t, err)
		for _, name := range names {
			b, err := disk.ReadSmallFile(m, dir+"/"+name, 1<<20)
			disktest.Must(t, err)
			fmt.Fprintf(&all, "%s %q\n", name, b)
		}
	}
	return all.String()
}

// TestRefusedRecoveryChangesNothing has a log with a torn end, which a start would cut, and damage that stops the start. The
// torn end may hold what a person wants to see, so it must still be there; and the next try must find nothing left open.
func TestRefusedRecoveryChangesNothing(t *testing.T) {
	m := disk.NewMemFS()
	s, notices := orderStore(t, m)
	r, err := s.Recover(noClock, nil)
	disktest.Must(t, err)
	logNodes(t, r, 1, 10)
	disktest.Must(t, r.Log.Roll())
	logNodes(t, r, 11, 20)
	all := records(t, m, s.dir.LogDir, 0)
	needed, end := all[4], all[len(all)-1] // the end is that of a crash: no mark, the log is not closed
	disktest.Flip(t, m, end.File, end.Offset+9, 1)
	disktest.Flip(t, m, needed.File, needed.Offset+9, 1)
	before := ownedBytes(t, m, s)
	for range 2 {
		var damage *disk.DamageError
		if _, err := s.Recover(noClock, nil); !errors.As(err, &damage) || damage.File != needed.File || damage.Offset != needed.Offset {
			t.Fatalf("recovered: %v", err)
		}
		if ownedBytes(t, m, s) != before {
			t.Fatal("a recovery that was refused has changed files")
		}
	}
	disktest.Flip(t, m, needed.File, needed.Offset+9, 1)
	again, err := s.Recover(noClock, nil)
	disktest.Must(t, err)
	if last := again.Tree.LastZxid(); last != 19 || again.Log.LastZxid() != 19 || len(*notices) != 1 {
		t.Errorf("recovered to %v, log to %d, notices %v", last, again.Log.LastZxid(), *notices)
	}
	disktest.Must(t, again.Log.Close())
}

// TestRecoverBesideCoveredDamage damages what the newest snapshot has, in the segment that a start must read and append to.
func TestRecoverBesideCoveredDamage(t *testing.T) {
	m := disk.NewMemFS()
	s, notices := orderStore(t, m)
	r, err := s.Recover(noClock, nil)
	disktest.Must(t, err)
	logNodes(t, r, 1, 10)
	disktest.Must(t, s.WriteSnapshot(r.Tree))
	logNodes(t, r, 11, 15)
	want := r.Tree.Digest()
	disktest.Must(t, r.Log.Close())
	all := records(t, m, s.dir.LogDir, 0)
	disktest.Flip(t, m, all[6].File, all[6].Offset+9, 1)
	r, err = s.Recover(noClock, nil)
	disktest.Must(t, err)
	if r.SnapshotZxid != 10 || r.Replayed != 5 || r.Tree.Digest() != want {
		t.Errorf("%d transactions on the snapshot of %v, another tree: %v", r.Replayed, r.SnapshotZxid, r.Tree.Digest() != want)
	}
	if len(*notices) != 1 || !strings.Contains((*notices)[0], "the snapshot at zxid 0xa contains") {
		t.Errorf("notices %v", *notices)
	}
	logNodes(t, r, 16, 18)
	disktest.Must(t, r.Log.Close())
	r, err = s.Recover(noClock, nil)
	disktest.Must(t, err)
	if r.Tree.LastZxid() != 18 {
		t.Errorf("recovered to %v", r.Tree.LastZxid())
	}
	disktest.Must(t, r.Log.Close())
	// Without that snapshot the damage counts again.
	disktest.Must(t, m.Remove(s.dir.SnapshotDir+"/snapshot.000000000000000a"))
	if _, err := s.Recover(noClock, nil); !errors.Is(err, disk.ErrDamaged) {
		t.Errorf("recovered without what was damaged: %v", err)
	}
}

// A server that leaves a role in good order goes on with its tree and what its log has beyond it; a
// tree that the log doesn't reach is of no use.
func TestResume(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 5)
	kept := r.Tree
	for _, p := range history(1, 6, 8) {
		if err := r.Log.Append(uint64(p.Header.Zxid), p.Encoded); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Log.Close(); err != nil {
		t.Fatal(err)
	}
	left := kept.BeginSnapshot() // the role ends while a snapshot is being written
	r, err := s.Resume(kept, noTime, nil)
	if err != nil || r.Tree != kept || kept.LastZxid() != messages.MakeZxid(1, 8) {
		t.Fatalf("%v at %v, %v", r.Tree == kept, kept.LastZxid(), err)
	}
	if done, err := left.Next(func(byte, []byte) error { return errors.New("it is written on") }, 1); !done || err != nil {
		t.Errorf("the snapshot of the role before: done %v, %v", done, err)
	}
	kept.BeginSnapshot().Close()
	if err := r.Log.Close(); err != nil {
		t.Fatal(err)
	}
	var result tree.Result
	for _, p := range history(1, 9, 9) { // committed elsewhere, and never logged here
		if err := kept.Apply(&p.Header, p.Body, &result); err != nil {
			t.Fatal(err)
		}
	}
	r, err = s.Resume(kept, noTime, nil)
	if err != nil || r.Tree == kept || r.Tree.LastZxid() != messages.MakeZxid(1, 8) {
		t.Fatalf("%v at %v, %v", r.Tree == kept, r.Tree.LastZxid(), err)
	}
}
