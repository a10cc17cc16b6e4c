package persistence

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// StoreOptions say where a server's state lies and how it is written.
type StoreOptions struct {
	FS            disk.FS
	DataDir       string // snapshots
	LogDir        string // transaction log; "" means DataDir
	NewDatabaseID uint64 // for a folder that is new; drawn at random, not 0
	TrustEmpty    bool   // snapshot.trust.empty
	DistrustEmpty bool   // of a member of an ensemble: a new directory does not vote until it has synchronised with a leader
	MustExist     bool   // DataDir and LogDir are not made
	SegmentBytes  int64  // at which a log segment ends; 0 means the default
	GrowBytes     int64  // by which a log segment grows ahead of its use; 0: all of it at once
	NoSync        bool   // forceSync=no
	Compress      bool   // snapshots
	Import        ImportOptions
	// Repairable is for a member of an ensemble. Damage then does not keep the store from opening, and Recover returns a Doubt.
	Repairable bool
	// ValidJoined reports whether the contents of the file "joined" in DataDir are valid. If it is nil, Verify ignores that file.
	ValidJoined func(contents []byte) bool
	// Notice hears of everything a person may want to know that is no error: a torn tail that was cut, a damaged
	// snapshot that an older one replaces.
	Notice func(text string)
}

// Store is the state of one server on disk, locked for this process. It can be recovered from more than once: a
// pipeline that failed is built anew from what is on disk.
type Store struct {
	o      StoreOptions
	dir    *DataDir
	files  *trackedFS // is o.FS
	purger *Purger
	held   atomic.Int64 // transfers that read the files
	soft   atomic.Int64 // readers that have called SoftHold
	// replacing: there is a Replacement.
	replacing atomic.Bool

	retention  retention
	operations *Operations
	repairs    repairJournal
	space      diskSpace
	importer   importer
	handover   handover

	cached      disk.FS // is not recorded in operations
	device      disk.FS // the same, and reads past the page cache
	written     txnlog.Extent
	logEnd      logend.Record
	nextRefresh int64 // of logEnd, in monotonic microseconds
	losses      lossMarkers
	access      accessCheck
	verifier    verifier
	repairLimit rateLimit // belongs to the log's owner

	identity     atomic.Pointer[Identity]
	identityText string // what the file holds
	identityErr  error  // why the file cannot be read; it is not overwritten until a repair has moved it aside

	nextEpochs preparedEpochs
}

// OpenStore opens and locks the folders, and makes them when they are new.
func OpenStore(o StoreOptions) (*Store, error) {
	recording := &recordingFS{FS: o.FS, ops: &Operations{}}
	files := &trackedFS{FS: recording, restoring: map[string]bool{}}
	if o.FS != nil {
		o.FS = files
	}
	dir, err := OpenDataDir(DataDirOptions{
		FS: o.FS, DataDir: o.DataDir, LogDir: o.LogDir, NewDatabaseID: o.NewDatabaseID, TrustEmpty: o.TrustEmpty,
		DistrustEmpty: o.DistrustEmpty, MustExist: o.MustExist, repairable: o.Repairable, device: recording.FS,
	})
	if err != nil {
		return nil, err
	}
	recording.dir = dir
	if o.Notice == nil {
		o.Notice = func(string) {}
	}
	for _, text := range dir.Notices {
		o.Notice(text)
	}
	s := &Store{o: o, dir: dir, files: files, operations: recording.ops, purger: &Purger{
		FS: o.FS, SnapshotDir: dir.SnapshotDir, LogDir: dir.LogDir, DatabaseID: dir.DatabaseID,
	}}
	s.purger.removable, s.cached, s.device = s.space.removable, recording.FS, disk.Uncached(recording.FS)
	s.space.store, s.importer.store, s.handover.store, s.verifier.store = s, s, s, s
	s.repairs.notice = o.Notice
	s.logEnd = logend.Record{Files: smallfile.Dir{FS: s.cached, Name: dir.EpochDir}, LogDir: dir.LogDir, Waiting: s.operations.foreground}
	s.losses.dir = s.logEnd.Files
	s.losses.refresh()
	s.access.mounts = slices.DeleteFunc([]string{o.DataDir, dir.o.LogDir}, func(dir string) bool { return !disk.MountPoint(s.cached, dir) })
	s.importer.prepared.Store(o.Import.Prepared)
	s.o.Import.Prepared = nil
	if dir.rebuilt {
		s.repairs.add(Repair{Problem: dir.format + " was missing or damaged", Action: "rebuilt it from the other files"})
	}
	if err := s.loadIdentity(); err != nil {
		_ = dir.Close()
		return nil, err
	}
	return s, nil
}

// Dir tells where the files are.
func (s *Store) Dir() *DataDir { return s.dir }

// Close completes a deferred repair (see Guard.Defer), closes a log that KeepLog has kept open, and unlocks the directories.
func (s *Store) Close() error {
	s.verifier.closeFile()
	s.handover.finish()
	s.nextEpochs.discard(s.o.FS, func(preparedEpoch) bool { return true })
	return s.dir.Close()
}

// WriteSnapshot writes a tree that nobody changes meanwhile.
func (s *Store) WriteSnapshot(t *tree.Tree) error {
	w, err := s.CreateSnapshot(t.LastZxid())
	if err != nil {
		return err
	}
	return writeTree(w, t)
}

func writeTree(w *snapshot.Writer, t *tree.Tree) (err error) {
	defer w.Abort()
	image := t.BeginSnapshot()
	defer image.Close()
	for done := false; !done; {
		if done, err = image.Next(w.Append, progressEvery); err != nil {
			return err
		}
	}
	_, err = w.Commit()
	return err
}

// CreateSnapshot begins a snapshot at a zxid, after removing the kept files whose space it probably needs.
func (s *Store) CreateSnapshot(zxid messages.Zxid) (*snapshot.Writer, error) {
	s.TrimKept(false)
	return snapshot.Create(snapshot.Options{
		FS: s.o.FS, Dir: s.dir.SnapshotDir, DatabaseID: s.dir.DatabaseID, Zxid: uint64(zxid), Compress: s.o.Compress,
		Check: func(string) error { return s.verifier.replaceDamaged(s.dir.snapshotPath(zxid)) },
	})
}

// Held reports whether Hold or SoftHold currently prevents purging.
func (s *Store) Held() bool {
	if held := s.held.Load() > 0; held || s.soft.Load() == 0 {
		return held
	}
	_, crowded := s.space.crowdedAfter(0)
	return !crowded
}

// Trust notes that a snapshot was just written, so that Purge needn't read it.
func (s *Store) Trust(snapshot string) { s.purger.Trust(snapshot) }

// Crowded tells how many bytes snapshots and log take, and whether that is too much to wait for the next purge.
func (s *Store) Crowded() (used int64, tooMuch bool) {
	return s.space.crowdedAfter(s.space.afterPurge.Load())
}

// Purge removes snapshots and log segments that recovery doesn't need, keeping so many snapshots (at least
// MinRetain). trust names a snapshot that was just written, "" for none. It returns the number of files removed.
func (s *Store) Purge(retain int, trust string) (removed int, err error) {
	if trust != "" {
		s.purger.Trust(trust)
	}
	if s.Held() {
		return 0, nil // the files are being read; the next snapshot's purge removes them
	}
	s.purger.Retain = retain
	plan, err := s.purger.Run()
	s.TrimKept(false)
	snapshots, logs := s.Sizes()
	s.space.afterPurge.Store(snapshots + logs)
	return len(plan.Snapshots) + len(plan.Segments) + len(plan.Temps), err
}

// Room is how many bytes the log has on its disk, those in use included.
func (s *Store) Room() (int64, error) {
	free, err := s.o.FS.Free(s.dir.LogDir)
	return free + dirSize(s.o.FS, s.dir.LogDir), err
}

// logOptions are those of the log. Where its disk is small, it takes less of it at a time.
func (s *Store) logOptions() (txnlog.Options, error) {
	o := txnlog.DefaultOptions()
	o.FS, o.Dir, o.DatabaseID, o.NoSync, o.Ends = s.o.FS, s.dir.LogDir, s.dir.DatabaseID, s.o.NoSync, s.logEnd.TrySet
	o.SegmentBytes, o.Written = cmp.Or(s.o.SegmentBytes, o.SegmentBytes), &s.written
	o.Durable = s.logEnd.Advance
	room, err := s.Room()
	o.GrowBytes = min(cmp.Or(s.o.GrowBytes, o.SegmentBytes), max(room/8, leastGrowth))
	o.MinFreeBytes = min(o.MinFreeBytes, room/8)
	return o, err
}

// leastGrowth is the least number of bytes by which a log grows: with less, reserving them costs more than it spares.
const leastGrowth = 64 << 10

// Sizes are the bytes in use by snapshots and by the log, without kept files.
func (s *Store) Sizes() (snapshots, logs int64) {
	snapshots, _ = dirSizes(s.o.FS, s.dir.SnapshotDir)
	logs, _ = dirSizes(s.o.FS, s.dir.LogDir)
	return snapshots, logs
}

// dirSize returns the bytes of all files in a directory.
func dirSize(fs disk.FS, dir string) int64 {
	data, kept := dirSizes(fs, dir)
	return data + kept
}

func dirSizes(fs disk.FS, dir string) (data, kept int64) {
	names, _ := fs.ReadDir(dir)
	for _, name := range names {
		info, err := fs.Stat(dir + "/" + name)
		switch {
		case err != nil || info.IsDir:
		case strings.HasPrefix(name, quarantine.Prefix):
			kept += info.Size
		default:
			data += info.Size
		}
	}
	return data, kept
}
