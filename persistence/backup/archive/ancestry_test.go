package archive

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// member is a data directory that a test writes to. Times are given in seconds after epochZero.
type member struct {
	t     *testing.T
	fs    disk.FS
	store *persistence.Store
	state *persistence.Recovered
}

var epochZero = time.Now().Add(time.Hour).Truncate(time.Second)

func second(n int) time.Time { return epochZero.Add(time.Duration(n) * time.Second) }

func newMember(t *testing.T, fsys disk.FS, directory uint64, ensemble messages.EnsembleID) *member {
	s, err := persistence.OpenStore(persistence.StoreOptions{FS: fsys, DataDir: fmt.Sprint("/server", directory), NewDatabaseID: directory})
	disktest.Must(t, err)
	r, err := s.Recover(func() int64 { return 0 }, nil)
	disktest.Must(t, err)
	m := &member{t, fsys, s, r}
	m.identify(ensemble)
	return m
}

func (m *member) identify(id messages.EnsembleID) {
	disktest.Must(m.t, m.store.SetIdentity(persistence.Identity{Roster: messages.Roster{Ensemble: id}}))
}

// create logs the creation of a node in its own segment.
func (m *member) create(epoch, counter uint32, at int, path string, data []byte) {
	m.append(epoch, counter, at, path, data)
	disktest.Must(m.t, m.state.Log.Roll())
}

// append logs the creation of a node in the current segment.
func (m *member) append(epoch, counter uint32, at int, path string, data []byte) {
	h := messages.TxnHeader{Zxid: messages.MakeZxid(epoch, counter), Time: second(at).UnixMilli(), Op: messages.OpCreate}
	body := &messages.CreateTxn{Path: path, Data: data, ACL: messages.WorldACL(messages.PermAll), ParentCreates: int64(at)}
	encoded, err := messages.EncodeTxn(&h, body)
	disktest.Must(m.t, err)
	disktest.Must(m.t, m.state.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}))
	disktest.Must(m.t, m.state.Log.Sync())
}

// archive saves a backup and copies the log.
func (m *member) archive(at int) {
	info, directory := backup.Of(m.state.Tree.Summary(), second(at), "", ""), m.store.Dir().DatabaseID
	info.Ensemble = m.store.EnsembleID()
	_, err := backup.SaveTree(m.fs, fmt.Sprintf("%s/%d-%d%s", backups, directory, at, Suffix), m.state.Tree, directory, info)
	disktest.Must(m.t, err)
	_, err = new(Copier).Copy(m.place(), 0)
	disktest.Must(m.t, err)
}

func (m *member) place() Place {
	return Place{FS: m.fs, Backups: backups, Store: m.store, Upto: m.state.Tree.LastZxid(), Tree: tree.NewShared(m.state.Tree)}
}

// expect checks which of the nodes /a to /z existed at the given time. If want starts with "!", the rest is the expected error text.
func (m *member) expect(at int, want string) {
	m.t.Helper()
	s, err := TreeAt(m.t.Context(), m.place(), When{Time: second(at)}, nil)
	if text, fails := strings.CutPrefix(want, "!"); fails || err != nil {
		if !fails || err == nil || !strings.Contains(err.Error(), text) {
			m.t.Errorf("second %d: error %v, want %q", at, err, want)
		}
		return
	}
	got := ""
	for name := 'a'; name <= 'z'; name++ {
		if _, ok := s.Tree.LookupString("/" + string(name)); ok {
			got += string(name)
		}
	}
	if got != want {
		m.t.Errorf("second %d: nodes %q, want %q", at, got, want)
	}
}

// sharedDirectory returns a member whose backup directory also has another ensemble's files, with the same zxids and the node /y.
func sharedDirectory(t *testing.T, otherID messages.EnsembleID) *member {
	fsys := disktest.New(t, backups)
	ours := newMember(t, fsys, 1, 0)
	other := newMember(t, fsys, 2, otherID)
	for i := range uint32(3) {
		ours.create(1, i+1, int(10*i+10), "/"+string('a'+rune(i)), nil)
		other.create(1, i+1, int(10*i+10), "/"+string('x'+rune(i)), nil)
		other.archive(int(10*i + 11))
	}
	ours.archive(31)
	ours.identify(0xa) // simulates an upgrade: earlier files without an id still belong to this ensemble
	disktest.Must(t, fsys.Remove(ours.store.Dir().LogDir+"/log.0000000100000002"))
	return ours
}

// ForeignHistories returns places in which only another ensemble or an abandoned branch has the node /y. It is for the tests of package
// history, which imports this package.
func ForeignHistories(t *testing.T) []Place {
	return []Place{sharedDirectory(t, 0).place(), sharedDirectory(t, 0xb).place(), recoveredMember(t).place()}
}

// Another ensemble's files may have the same zxids as ours, whether or not they carry an ensemble id. They are neither replayed nor
// removed.
func TestEnsemblesShareADirectory(t *testing.T) {
	for _, otherID := range []messages.EnsembleID{0, 0xb} {
		ours := sharedDirectory(t, otherID)
		ours.expect(25, "ab")
		removed, err := ours.place().RemoveLog(ours.state.Tree.LastZxid())
		if left, _ := txnlog.ListSegments(ours.fs, logDir(backups, 2)); err != nil || removed != 3 || len(left) != 2 {
			t.Errorf("removed %d segments, and left %d of the other ensemble: %v", removed, len(left), err)
		}
	}
}

// recoveredMember returns the survivor of a disaster. The lost members had committed and archived more transactions than it has.
func recoveredMember(t *testing.T) *member {
	fsys := disktest.New(t, backups)
	survivor, lost := newMember(t, fsys, 1, 0xa), newMember(t, fsys, 2, 0xa)
	survivor.create(1, 1, 10, "/a", nil)
	lost.create(1, 1, 10, "/a", nil)
	lost.create(1, 2, 20, "/x", nil)
	lost.create(2, 1, 30, "/y", nil)
	lost.archive(31)
	mark := messages.RecoveryMark{Epoch: messages.RecoveryEpoch(1), LastZxid: messages.MakeZxid(1, 1)}
	survivor.create(mark.Epoch, 1, 40, "/b", nil)
	survivor.create(mark.Epoch, 2, 40, messages.RecoveryPath, mark.Encode())
	survivor.create(mark.Epoch, 3, 50, "/c", nil)
	return survivor
}

func TestAbandonedBranchIsNotReplayed(t *testing.T) {
	survivor := recoveredMember(t)
	for at, want := range map[int]string{15: "a", 25: "a", 35: "a", 45: "ab", 2000: "abc"} {
		survivor.expect(at, want)
	}
	abandoned := messages.MakeZxid(2, 1)
	if _, err := TreeAt(t.Context(), survivor.place(), When{Zxid: abandoned}, nil); err == nil || !strings.Contains(err.Error(), "abandoned") {
		t.Errorf("a zxid of the abandoned branch: %v", err)
	}
	survivor.archive(51)
	wantNoGaps(t, survivor.fs)
}

// A deposed leader keeps its uncommitted proposals in its log when it catches up from a snapshot. These proposals are neither archived
// nor replayed.
func TestUncommittedTailIsNotReplayed(t *testing.T) {
	fsys := disktest.New(t, backups)
	deposed, leader := newMember(t, fsys, 1, 0xa), newMember(t, fsys, 2, 0xa)
	deposed.create(1, 1, 10, "/a", nil)
	deposed.create(1, 2, 20, "/x", nil)
	leader.create(1, 1, 10, "/a", nil)
	leader.create(2, 1, 30, "/b", nil)
	leader.create(2, 2, 40, "/c", nil)
	leader.create(2, 3, 41, "/d", nil)
	leader.archive(41)
	deposed.state.Tree = leader.state.Tree
	disktest.Must(t, deposed.state.Log.StartAfter(uint64(leader.state.Tree.LastZxid())))
	deposed.create(2, 4, 50, "/e", nil)
	deposed.archive(51)
	deposed.expect(25, "a")
	deposed.expect(35, "ab")
}

// No state is reconstructed across a missing segment.
func TestGapIsNotCrossed(t *testing.T) {
	m := newMember(t, disktest.New(t, backups), 1, 0xa)
	for i, path := range []string{"/a", "/a/child", "/b", "/c"} {
		m.create(1, uint32(i+1), 10*i+10, path, nil)
	}
	disktest.Must(t, m.fs.Remove(m.store.Dir().LogDir+"/log.0000000100000002"))
	m.expect(35, "!in no remaining log")
}

// A rebuild does not end early because the only segment of a log cannot be read.
func TestUnreadableLogIsNoticed(t *testing.T) {
	m := newMember(t, disktest.New(t, backups), 1, 0xa)
	m.create(1, 1, 10, "/a", nil)
	m.archive(10)
	m.create(1, 2, 20, "/b", nil)
	m.create(1, 3, 30, "/c", nil)
	_, err := new(Copier).Copy(m.place(), messages.MakeZxid(1, 1))
	disktest.Must(t, err)
	name := logDir(backups, 1) + "/log.0000000100000002"
	disktest.Must(t, disk.WriteFileAtomic(m.fs, name, []byte("damaged")))
	_, err = TreeAt(t.Context(), Place{FS: m.fs, Backups: backups}, Latest(), nil)
	if !errors.Is(err, ErrIncomplete) || !strings.Contains(err.Error(), name) {
		t.Errorf("got %v, want an error that names the segment", err)
	}
}

// TestUnfinishedSegmentsInBucket alternates between two leaders, which leave partial copies of their segments behind.
func TestUnfinishedSegmentsInBucket(t *testing.T) {
	store, fsys := buckettest.Start(t), disktest.New(t, backups)
	a, b := newMember(t, fsys, 1, 0xa), newMember(t, fsys, 2, 0xa)
	copiers, nodes := map[*member]*Copier{a: {}, b: {}}, 0
	write := func(epoch, counter uint32, data []byte) {
		nodes++
		a.append(epoch, counter, nodes, fmt.Sprint("/n", nodes), data)
		b.append(epoch, counter, nodes, fmt.Sprint("/n", nodes), data)
	}
	// archive runs a leader's Copier after it has committed upto, and checks the newest state in the bucket.
	archive := func(leader *member, upto, want messages.Zxid) {
		t.Helper()
		p := leader.place()
		p.Backups, p.Upto = buckettest.URL, upto
		_, err := copiers[leader].Copy(p, 0)
		disktest.Must(t, err)
		s, err := TreeAt(t.Context(), Place{FS: fsys, Backups: buckettest.URL}, Latest(), nil)
		disktest.Must(t, err)
		if s.Tree.LastZxid() != want {
			t.Errorf("the bucket ends at %v, want %v", s.Tree.LastZxid(), want)
		}
	}
	write(1, 1, nil)
	a.archive(1)
	first, err := disk.ReadSmallFile(fsys, backups+"/1-1"+Suffix, 1<<20)
	disktest.Must(t, err)
	store.Put("first"+Suffix, first)

	write(1, 2, nil)
	write(1, 3, nil)
	archive(a, 0x100000002, 0x100000002)
	archive(a, 0x100000003, 0x100000003)
	write(1, 4, nil)
	disktest.Must(t, a.state.Log.Roll())
	write(1, 5, nil)
	archive(a, 0x100000004, 0x100000004) // the newest segment has nothing committed
	archive(a, 0x100000005, 0x100000005)

	write(2, 1, nil)
	archive(b, 0x200000001, 0x200000001)
	disktest.Must(t, a.state.Log.Roll())
	write(2, 2, nil)
	archive(b, 0x200000002, 0x200000002)
	write(3, 1, nil)
	archive(a, 0x300000001, 0x300000001) // its previous segment remains partial

	write(3, 2, nil)
	disktest.Must(t, a.state.Log.Roll())
	write(3, 3, nil)
	archive(a, 0x300000003, 0x300000003) // this one is completed

	for counter := range uint32(8) {
		write(3, 4+counter, make([]byte, currentBytesPerUpload/8))
	}
	archive(a, 0x30000000b, 0x30000000b)
	write(3, 12, nil)
	archive(a, 0x30000000c, 0x30000000b) // a large segment is uploaded less often
	archive(a, 0x30000000c, 0x30000000c)
	disktest.Must(t, a.state.Log.Roll())
	write(3, 13, nil)
	archive(a, 0x30000000d, 0x30000000d) // which does not delay the next segment

	write(3, 14, nil)
	var uploaded atomic.Bool
	store.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/log.") {
			uploaded.Store(true)
		}
		return r.Method == http.MethodGet && uploaded.Swap(false) && buckettest.Fail(w, http.StatusNotFound, "NoSuchKey", "not yet")
	})
	p := a.place()
	p.Backups = buckettest.URL
	if _, err := copiers[a].Copy(p, 0); err == nil {
		t.Error("an upload that could not be read back was not reported")
	}
	archive(a, 0x30000000d, 0x30000000e) // but it was kept
}

// The log of a leader that has saved no backup may be the newest one, unless it may belong to another ensemble.
func TestUnreadableLogDirectory(t *testing.T) {
	m := newMember(t, disktest.New(t, backups), 1, 0xa)
	m.create(1, 1, 10, "/a", nil)
	m.archive(10)
	disktest.Must(t, m.fs.MkdirAll(logDir(backups, 2)+"/timelines"))
	place := Place{FS: m.fs, Backups: backups, Ensemble: 0xa}
	if _, err := TreeAt(t.Context(), place, Latest(), nil); !errors.Is(err, ErrIncomplete) {
		t.Errorf("got %v, want %v", err, ErrIncomplete)
	}
	other := newMember(t, m.fs, 3, 0xb)
	other.create(1, 1, 10, "/b", nil)
	other.archive(10)
	if _, err := TreeAt(t.Context(), place, Latest(), nil); err != nil {
		t.Errorf("in a shared directory: %v", err)
	}
}
