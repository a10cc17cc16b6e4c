package persistence

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// historyStore is a store on a memory disk with n nodes created in epoch 1.
func historyStore(t *testing.T, disk disk.FS, n int) (*Store, *Recovered) {
	t.Helper()
	s, err := OpenStore(StoreOptions{FS: disk, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
	if err != nil {
		t.Fatal(err)
	}
	r := recoverStore(t, s)
	if err := r.ApplyHistory(history(1, 1, n)); err != nil {
		t.Fatal(err)
	}
	if err := r.Log.Sync(); err != nil {
		t.Fatal(err)
	}
	return s, r
}

func noTime() int64 { return 1 }

func recoverStore(t *testing.T, s *Store) *Recovered {
	t.Helper()
	r, err := s.Recover(noTime, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// history is creates of /n<epoch>-<counter>.
func history(epoch uint32, from, to int) []messages.Proposal {
	var items []messages.Proposal
	for i := from; i <= to; i++ {
		zxid := messages.MakeZxid(epoch, uint32(i))
		h := messages.TxnHeader{Zxid: zxid, Time: int64(i), Op: messages.OpCreate}
		body := &messages.CreateTxn{Path: "/n" + zxid.String(), Data: []byte("x"), ACL: []messages.ACL{}, ParentCreates: int64(i)}
		encoded, err := messages.EncodeTxn(&h, body)
		if err != nil {
			panic(err)
		}
		items = append(items, messages.Proposal{Header: h, Body: body, Encoded: encoded})
	}
	return items
}

func TestLogFloor(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 10)
	if err := r.ApplyHistory(history(3, 1, 2)); err != nil {
		t.Fatal(err)
	}
	if err := r.Log.Sync(); err != nil {
		t.Fatal(err)
	}
	for asked, want := range map[messages.Zxid]messages.Zxid{
		0:                       0,
		messages.MakeZxid(1, 4): messages.MakeZxid(1, 4), messages.MakeZxid(1, 99): messages.MakeZxid(1, 10),
		messages.MakeZxid(2, 1): messages.MakeZxid(1, 10), messages.MakeZxid(3, 1): messages.MakeZxid(3, 1),
		messages.MakeZxid(9, 9): messages.MakeZxid(3, 2),
	} {
		if got, ok, err := s.LogFloor(asked); got != want || !ok || err != nil {
			t.Errorf("floor of %v: %v %v %v, want %v", asked, got, ok, err, want)
		}
	}
}

// countingFS counts the bytes that are read from the files that it has opened for reading.
type countingFS struct {
	disk.FS
	read int
}

type countingFile struct {
	disk.File
	fs *countingFS
}

func (c *countingFS) Open(name string) (disk.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return countingFile{f, c}, nil
}

func (f countingFile) ReadAt(b []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(b, off)
	f.fs.read += n
	return n, err
}

// A new leader sends the end of its log to a learner while all clients wait. It does not read the preallocated space for that.
func TestSendingTheLogSkipsPreallocatedSpace(t *testing.T) {
	fs := &countingFS{FS: disk.NewMemFS()}
	s, err := OpenStore(StoreOptions{FS: fs, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 16 << 20})
	if err != nil {
		t.Fatal(err)
	}
	r := recoverStore(t, s)
	if err := errors.Join(r.ApplyHistory(history(1, 1, 10)), r.Log.Sync()); err != nil {
		t.Fatal(err)
	}
	for _, zxid := range []messages.Zxid{messages.MakeZxid(1, 9), messages.MakeZxid(1, 10)} {
		for name, step := range map[string]func() (bool, error){
			"LogFloor": func() (bool, error) {
				floor, _, err := s.LogFloor(zxid)
				return floor == zxid, err
			},
			"TxnSum": func() (bool, error) {
				_, ok, err := s.TxnSum(zxid)
				return ok, err
			},
			"ReadLog": func() (bool, error) {
				next, err := s.nextLogged(zxid - 1)
				return next == zxid, err
			},
		} {
			fs.read = 0
			if found, err := step(); !found || err != nil || fs.read == 0 || fs.read > 2<<20 {
				t.Errorf("%s at %v: found %v, error %v, read %d bytes", name, zxid, found, err, fs.read)
			}
		}
	}
}

// A log that jumps to where a snapshot had brought the tree can't be read across the jump: what is before it leads nowhere.
func TestLogFloorEndsAtAJump(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 10)
	if err := r.Log.StartAfter(uint64(messages.MakeZxid(1, 20))); err != nil {
		t.Fatal(err)
	}
	for _, p := range history(3, 1, 2) {
		if err := r.Log.Append(uint64(p.Header.Zxid), p.Encoded); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Log.Sync(); err != nil {
		t.Fatal(err)
	}
	for asked, want := range map[messages.Zxid]messages.Zxid{
		messages.MakeZxid(1, 4): 0, messages.MakeZxid(1, 10): 0, messages.MakeZxid(1, 19): 0,
		messages.MakeZxid(1, 20): messages.MakeZxid(1, 20), messages.MakeZxid(3, 1): messages.MakeZxid(3, 1),
	} {
		if got, ok, err := s.LogFloor(asked); got != want || ok != (want != 0) || err != nil {
			t.Errorf("floor of %v: %v %v %v, want %v", asked, got, ok, err, want)
		}
	}
}

// A learner whose history has a tail that its leader never had: exactly the tail goes, and
// the tree is what the log says.
func TestTruncateRebuildsTheTree(t *testing.T) {
	disk := disk.NewMemFS()
	s, r := historyStore(t, disk, 10)
	r, err := s.Truncate(r, messages.MakeZxid(1, 7), noTime)
	if err != nil {
		t.Fatal(err)
	}
	if last := r.Tree.LastZxid(); last != messages.MakeZxid(1, 7) || r.Log.LastZxid() != uint64(last) || r.Tree.NodeCount() != nodesWith(7) {
		t.Fatalf("the tree is at %v with %d nodes, the log at %x", last, r.Tree.NodeCount(), r.Log.LastZxid())
	}
	if err := r.ApplyHistory(history(4, 1, 1)); err != nil {
		t.Fatal(err)
	}
}

func nodesWith(n int) int { return tree.New().NodeCount() + n }

// The position that a leader asks to be cut to may not be in this server's log: it tells where it ended up.
func TestTruncateEndsBeforeAMissingRecord(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 3)
	if err := r.ApplyHistory(history(2, 1, 1)); err != nil {
		t.Fatal(err)
	}
	r, err := s.Truncate(r, messages.MakeZxid(1, 5), noTime)
	if err != nil || r.Tree.LastZxid() != messages.MakeZxid(1, 3) {
		t.Fatalf("%v, %v", r, err)
	}
}

// Whoever has logged a transaction of an epoch knows that all before it is committed: a leader that lacks it has lost its data.
func TestTruncateKeepsWhatIsCommitted(t *testing.T) {
	s, r := historyStore(t, disk.NewMemFS(), 10)
	if err := r.ApplyHistory(history(2, 1, 3)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Truncate(r, messages.MakeZxid(1, 7), noTime); err == nil || !strings.Contains(err.Error(), "0x100000008") {
		t.Errorf("%v", err)
	}
	r, err := s.Recover(noTime, nil)
	if err != nil || r.Tree.LastZxid() != messages.MakeZxid(2, 3) {
		t.Fatalf("refused, and then %v, %v", r, err)
	}
	r, err = s.Truncate(r, messages.MakeZxid(2, 1), noTime)
	if err != nil || r.Tree.LastZxid() != messages.MakeZxid(2, 1) {
		t.Errorf("%v, %v", r, err)
	}
}
