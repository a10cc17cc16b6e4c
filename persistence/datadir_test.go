package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

func testDataDirOptions(fsys disk.FS) DataDirOptions {
	return DataDirOptions{FS: fsys, DataDir: "/data", LogDir: "/txlog", NewDatabaseID: disktest.DatabaseID}
}

// smallSegments are the options of a log whose segments end after a few records.
func smallSegments(fsys disk.FS, dir string, databaseID uint64) txnlog.Options {
	o := txnlog.DefaultOptions()
	o.FS, o.Dir, o.DatabaseID = fsys, dir, databaseID
	o.SegmentBytes, o.MinFreeBytes, o.ZeroAheadBytes = txnlog.MinSegmentBytes, 0, 0
	return o
}

// firstStart does what a server does on a folder: open it, write the empty snapshot
// if it is fresh, log some transactions.
func firstStart(o DataDirOptions) (*DataDir, error) {
	d, err := OpenDataDir(o)
	if err != nil {
		return nil, err
	}
	if d.Fresh {
		w, err := snapshot.Create(snapshot.Options{FS: o.FS, Dir: d.SnapshotDir, DatabaseID: d.DatabaseID})
		if err != nil {
			return d, err
		}
		if _, err := w.Commit(); err != nil {
			return d, err
		}
		if err := d.MarkReady(); err != nil {
			return d, err
		}
	}
	l, _, err := txnlog.Open(smallSegments(o.FS, d.LogDir, d.DatabaseID))
	if err != nil {
		return d, err
	}
	for z := l.LastZxid() + 1; z <= 3; z++ {
		if err := l.Append(z, []byte("a transaction")); err != nil {
			return d, err
		}
	}
	return d, l.Close()
}

// TestFirstStartCrashes cuts the power after each change of a first start. Whatever
// the disk then holds, the next start works, and so does the one after a clean run.
func TestFirstStartCrashes(t *testing.T) {
	for changes := 0; ; changes++ {
		m := disk.NewMemFS()
		f := disktest.NewFaultFS(m)
		f.CutPower(changes)
		_, err := firstStart(testDataDirOptions(f))
		if err != nil && !errors.Is(err, disktest.ErrPowerCut) {
			t.Fatalf("%d changes: %v", changes, err)
		}
		for seed := range uint64(40) {
			var rng *rand.Rand
			if seed > 0 {
				rng = rand.New(rand.NewPCG(seed, 0))
			}
			c := m.CrashClone(rng)
			again := testDataDirOptions(c)
			again.NewDatabaseID = 77
			d, startErr := firstStart(again)
			if startErr != nil {
				t.Fatalf("%d changes, seed %d: %v\n%s", changes, seed, startErr, disktest.Files(c))
			}
			if err == nil && d.DatabaseID != disktest.DatabaseID {
				t.Errorf("seed %d: the database became another one", seed)
			}
			l, _, err := txnlog.Open(smallSegments(c, d.LogDir, d.DatabaseID))
			disktest.Must(t, err)
			if l.LastZxid() != 3 {
				t.Errorf("%d changes, seed %d: log ends at %d", changes, seed, l.LastZxid())
			}
		}
		if err == nil {
			return
		}
	}
}

func TestDataDirLayout(t *testing.T) {
	m := disk.NewMemFS()
	d, err := firstStart(testDataDirOptions(m))
	disktest.Must(t, err)
	var files []string
	for line := range strings.Lines(disktest.Files(m)) {
		files = append(files, strings.Fields(line)[0])
	}
	want := []string{"/data/troupe/format", "/data/troupe/lock", "/data/troupe/snapshots/snapshot.0000000000000000",
		"/txlog/troupe/lock", "/txlog/troupe/log/log.0000000000000001"}
	if !slices.Equal(files, want) {
		t.Errorf("files: %q", files)
	}
	disktest.Must(t, d.Close())
	o := testDataDirOptions(m)
	o.NewDatabaseID = 5
	d, err = OpenDataDir(o)
	disktest.Must(t, err)
	if d.Fresh || d.DatabaseID != disktest.DatabaseID {
		t.Errorf("second start: %+v", d)
	}
}

func TestDataDirLocked(t *testing.T) {
	m := disk.NewMemFS()
	d, err := OpenDataDir(testDataDirOptions(m))
	disktest.Must(t, err)
	if _, err := OpenDataDir(testDataDirOptions(m)); !errors.Is(err, disk.ErrLocked) || !strings.Contains(err.Error(), "/data/troupe") {
		t.Errorf("a second server: %v", err)
	}
	// The same log folder under another data folder is as wrong.
	o := testDataDirOptions(m)
	o.DataDir = "/elsewhere"
	if _, err := OpenDataDir(o); !errors.Is(err, disk.ErrLocked) {
		t.Errorf("a second server on the log folder: %v", err)
	}
	disktest.Must(t, d.Close())
	d, err = OpenDataDir(testDataDirOptions(m))
	disktest.Must(t, err)
	disktest.Must(t, d.Close())
	disktest.Must(t, d.Close())
}

// Epoch files alone are no data, and a ZooKeeper's data beside ours are no matter.
func TestDataDirBesideZooKeeper(t *testing.T) {
	m := disk.NewMemFS()
	disktest.Must(t, m.MkdirAll("/data/version-2"))
	_, err := m.Create("/data/version-2/acceptedEpoch")
	disktest.Must(t, err)
	d, err := firstStart(testDataDirOptions(m))
	disktest.Must(t, err)
	disktest.Must(t, d.Close())
	_, err = m.Create("/data/version-2/snapshot.5")
	disktest.Must(t, err)
	_, err = OpenDataDir(testDataDirOptions(m))
	disktest.Must(t, err)
}

// started returns a disk on which a server has run and stopped.
func started(t *testing.T) *disk.MemFS {
	t.Helper()
	m := disk.NewMemFS()
	d, err := firstStart(testDataDirOptions(m))
	disktest.Must(t, err)
	disktest.Must(t, d.Close())
	return m
}

func TestDataDirSnapshotsMissing(t *testing.T) {
	m := started(t)
	disktest.Must(t, m.Remove("/data/troupe/snapshots/snapshot.0000000000000000"))
	_, err := OpenDataDir(testDataDirOptions(m))
	if !errors.Is(err, ErrSnapshotMissing) || !strings.Contains(err.Error(), "snapshot.trust.empty") {
		t.Errorf("logs without a snapshot: %v", err)
	}
	o := testDataDirOptions(m)
	o.TrustEmpty = true
	d, err := OpenDataDir(o)
	if err != nil || !d.Fresh {
		t.Fatalf("trusted: %v", err)
	}
	disktest.Must(t, d.Close())
	disktest.Must(t, m.Remove("/txlog/troupe/log/log.0000000000000001"))
	_, err = OpenDataDir(testDataDirOptions(m))
	if !errors.Is(err, ErrSnapshotMissing) || !strings.Contains(err.Error(), "/data/troupe/format") {
		t.Errorf("everything gone: %v", err)
	}
}

// TestDataDirFormatLost flips every byte of the format file, and removes it: the other files tell what was in it.
func TestDataDirFormatLost(t *testing.T) {
	const file = "/data/troupe/format"
	reopen := func(m *disk.MemFS, what string) {
		t.Helper()
		o := testDataDirOptions(m)
		o.NewDatabaseID = 77
		d, err := OpenDataDir(o)
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if d.DatabaseID != disktest.DatabaseID || d.Fresh || len(d.Notices) != 1 || !strings.Contains(d.Notices[0], file) {
			t.Errorf("%s: database %x, fresh %v, %q", what, d.DatabaseID, d.Fresh, d.Notices)
		}
		disktest.Must(t, d.Close())
	}
	m := started(t)
	info, err := m.Stat(file)
	disktest.Must(t, err)
	for off := range info.Size {
		disktest.Flip(t, m, file, off, 0x11)
		reopen(m, fmt.Sprintf("byte %d", off))
	}
	disktest.Must(t, m.Remove(file))
	reopen(m, "removed")
	disktest.Must(t, disk.WriteFileAtomic(m, file, []byte(checkedLine("troupe-data version=2 and=more"))))
	if _, err := OpenDataDir(testDataDirOptions(m)); !errors.Is(err, ErrFormatVersion) {
		t.Errorf("newer version: %v", err)
	}
}

// TestDataDirMixed has lost the format file, and has a snapshot of another server: nobody can tell whose folder it is.
func TestDataDirMixed(t *testing.T) {
	m := started(t)
	disktest.Must(t, m.Remove("/data/troupe/format"))
	w, err := snapshot.Create(snapshot.Options{FS: m, Dir: "/data/troupe/snapshots", DatabaseID: 99, Zxid: 7})
	disktest.Must(t, err)
	_, err = w.Commit()
	disktest.Must(t, err)
	if _, err := OpenDataDir(testDataDirOptions(m)); !errors.Is(err, disk.ErrDamaged) || !strings.Contains(err.Error(), "0000000000000063") {
		t.Errorf("%v", err)
	}
}

func TestDataDirDropsTemps(t *testing.T) {
	m := started(t)
	before := disktest.Files(m)
	left := []string{
		"/data/troupe/format.tmp", "/data/troupe/snapshots/snapshot.0000000000000009.tmp", "/txlog/troupe/log/next.tmp",
	}
	for _, name := range left {
		_, err := m.Create(name)
		disktest.Must(t, err)
	}
	_, err := OpenDataDir(testDataDirOptions(m))
	disktest.Must(t, err)
	if disktest.Files(m) != before {
		t.Errorf("files:\n%s", disktest.Files(m))
	}
}

func TestDataDirUnwritable(t *testing.T) {
	f := disktest.NewFaultFS(disk.NewMemFS())
	f.Inject(disktest.Fault{Op: disktest.OpMkdir, Err: fs.ErrPermission})
	_, err := OpenDataDir(testDataDirOptions(f))
	if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "/data/troupe/snapshots") {
		t.Errorf("%v", err)
	}
}

// TestReadDatabaseID reads what OpenDataDir wrote, beside a server that has the folder locked.
func TestReadDatabaseID(t *testing.T) {
	m := started(t)
	d, err := OpenDataDir(testDataDirOptions(m))
	disktest.Must(t, err)
	defer d.Close()
	if id, err := ReadDatabaseID(m, "/data"); err != nil || id != d.DatabaseID {
		t.Errorf("%x, %v; want %x", id, err, d.DatabaseID)
	}
	if _, err := ReadDatabaseID(m, "/elsewhere"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no database: %v", err)
	}
	disktest.Flip(t, m, "/data/troupe/format", 20, 1)
	if _, err := ReadDatabaseID(m, "/data"); !errors.Is(err, disk.ErrDamaged) {
		t.Errorf("a flipped bit: %v", err)
	}
}
