package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Errors by which OpenDataDir refuses a folder.
var (
	// ErrForeignData says that the folder holds a ZooKeeper database that can't be imported as it is: a ZooKeeper uses it, or has gone on
	// since it was imported.
	ErrForeignData = errors.New("the directory contains a ZooKeeper database")
	// ErrSnapshotMissing says that the folder has been in use but has no snapshot.
	ErrSnapshotMissing = errors.New("the snapshots are missing")
	// ErrLogMissing says that the folder has been in use, and that its log isn't where it should be or has lost its end.
	ErrLogMissing = errors.New("the transaction log is missing or incomplete")
	// ErrFormatVersion says that another version of the program wrote the folder.
	ErrFormatVersion = errors.New("unsupported data directory format version")
)

const (
	ownFolder = "troupe"
	logFolder = "log" // within it
	lockName  = "lock"
)

// DataDirOptions says which folders a server keeps its state in.
type DataDirOptions struct {
	FS      disk.FS
	DataDir string // snapshots and epochs, in <DataDir>/troupe
	LogDir  string // transaction log, in <LogDir>/troupe; "" means DataDir
	// NewDatabaseID is given to a folder that is opened for the first time. The
	// caller draws it at random; it must not be 0.
	NewDatabaseID uint64
	// TrustEmpty starts although snapshots are missing (snapshot.trust.empty).
	TrustEmpty bool
	// DistrustEmpty takes a folder without data for one that has lost it (db.autocreate=false): see DataDir.MayVote.
	DistrustEmpty bool
	// MustExist refuses to make DataDir and LogDir (datadir.autocreate=false).
	MustExist bool

	repairable bool    // see StoreOptions.Repairable
	device     disk.FS // FS without the store's wrappers; nil if there are none
}

// DataDir is an opened and locked data folder.
type DataDir struct {
	SnapshotDir string
	LogDir      string
	EpochDir    string // where ReadEpoch and WriteEpoch keep their files
	DatabaseID  uint64 // what snapshots and log segments must carry
	// Fresh says that no snapshot exists: the caller writes one of the empty tree at
	// zxid 0, or with TrustEmpty of what the log gives, then calls MarkReady, before
	// anything is logged.
	Fresh bool
	// Notices are what a person may want to know of the opening.
	Notices []string

	o          DataDirOptions
	fs         disk.FS
	small      smallfile.Dir
	quarantine quarantine.Area
	format     string
	state      string
	locks      []io.Closer
	unsynced   atomic.Bool // see MayVote
	doubted    *inspection // the inspection at the opening, if it has left a Doubt; otherwise nil
	rebuilt    bool        // the format file was missing or damaged

	zookeeper zookeeperPlace
	permits   []string // files initialize, to be removed when the folder isn't empty any more
	permitted bool     // there was such a file at the start
}

// OpenDataDir locks the folders, makes what is missing and decides whether this
// is a first start. Every step can be cut off by a power failure: the next opening
// goes on from there. Close gives the locks back.
func OpenDataDir(o DataDirOptions) (*DataDir, error) {
	if o.FS == nil || o.DataDir == "" || o.NewDatabaseID == 0 {
		return nil, errors.New("data directory options: FS, DataDir and NewDatabaseID are required")
	}
	d := dirAt(o.FS, o.DataDir, o.LogDir)
	o.LogDir = d.o.LogDir
	d.o = o
	if err := d.open(); err != nil {
		_ = d.Close()
		return nil, err
	}
	return d, nil
}

// dirAt describes a data directory without accessing it. logDir is "" if the log is in dataDir.
func dirAt(fsys disk.FS, dataDir, logDir string) *DataDir {
	logDir = cmp.Or(logDir, dataDir)
	own := path.Join(dataDir, ownFolder)
	d := &DataDir{
		SnapshotDir: path.Join(own, "snapshots"),
		LogDir:      path.Join(logDir, ownFolder, logFolder),
		EpochDir:    own,
		o:           DataDirOptions{DataDir: dataDir, LogDir: logDir},
		fs:          fsys,
		small:       smallfile.Dir{FS: fsys, Name: own},
		format:      path.Join(own, smallfile.Format),
		zookeeper:   zookeeperPlace{dataDir, logDir},
	}
	d.quarantine = quarantine.Area{FS: fsys, Dirs: []string{path.Dir(own), own, d.SnapshotDir, d.LogDir}}
	return d
}

func (d *DataDir) open() error {
	_, missing := d.checkLogDir() // a missing log directory is evidence that the next start needs too
	if err := d.createAndLock(missing == nil); err != nil {
		return err
	}
	if err := d.readFormat(d.o.NewDatabaseID); err != nil {
		return err
	}
	if err := d.dropTemps(); err != nil {
		return err
	}
	return d.validate()
}

func (d *DataDir) notice(format string, args ...any) {
	d.Notices = append(d.Notices, fmt.Sprintf(format, args...))
}

// createAndLock creates the missing directories, and replaces any locks. Unless withLog is true, it leaves dataLogDir alone.
func (d *DataDir) createAndLock(withLog bool) error {
	for _, setting := range [][2]string{{"dataDir", d.o.DataDir}, {"dataLogDir", d.o.LogDir}} {
		if _, err := d.fs.Stat(setting[1]); err != nil && d.o.MustExist {
			return fmt.Errorf("%s: %w; mount its disk or create the directory "+
				"(datadir.autocreate=false prevents the server from creating it)", setting[0], err)
		}
	}
	dirs := []string{d.SnapshotDir}
	if withLog {
		dirs = append(dirs, d.LogDir)
	}
	var parents []string
	for _, dir := range dirs {
		if err := disk.MkdirDurable(d.fs, dir); err != nil {
			return fmt.Errorf("cannot create data directory %s: %w", dir, err)
		}
		parents = append(parents, path.Dir(dir))
	}
	return errors.Join(d.Close(), d.lock(slices.Compact(parents)))
}

func (d *DataDir) lock(folders []string) error {
	for _, folder := range folders {
		locks, err := LockFolder(d.fs, folder)
		if errors.Is(err, disk.ErrLocked) {
			return fmt.Errorf("data directory %s is in use: %w; stop the other server or give this server its own dataDir", folder, err)
		}
		if err != nil {
			return err
		}
		d.locks = append(d.locks, locks)
	}
	return nil
}

// LockFolder takes the lock that a server has on the folder in which it keeps its files, or fails with disk.ErrLocked. It is on a file
// and on the folder itself: the file may be removed under a running server by whoever cleans up old files, and systemd-tmpfiles
// leaves a folder alone that is locked.
func LockFolder(fsys disk.FS, folder string) (io.Closer, error) {
	file, err := fsys.Lock(path.Join(folder, lockName))
	if err != nil {
		return nil, fmt.Errorf("lock data directory %s: %w", folder, err)
	}
	locks := closers{file}
	self, err := fsys.Lock(folder)
	if errors.Is(err, disk.ErrLocked) {
		_ = locks.Close()
		return nil, fmt.Errorf("lock data directory %s: %w", folder, err)
	}
	if err == nil { // otherwise the file system has no locks on folders, and that on the file must do
		locks = append(locks, self)
	}
	return locks, nil
}

type closers []io.Closer

// Close implements io.Closer.
func (c closers) Close() error {
	var errs []error
	for _, one := range c {
		errs = append(errs, one.Close())
	}
	return errors.Join(errs...)
}

func (d *DataDir) list() ([]snapshot.File, []txnlog.Segment, error) {
	snapshots, err := snapshot.List(d.fs, d.SnapshotDir)
	if err != nil {
		return nil, nil, err
	}
	segments, err := txnlog.ListSegments(d.fs, d.LogDir)
	return snapshots, segments, err
}

// validate judges all files but the history. Unless that leaves a doubt, it records whether the directory may vote.
func (d *DataDir) validate() error {
	snapshots, segments, err := d.list()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	in := d.inspect()
	if in.Imports, err = d.findImport(snapshots, segments); err != nil {
		return err
	}
	// ZooKeeper's script creates the file in one of these directories, but its server looks for the file in the other.
	d.permits = []string{path.Join(d.o.DataDir, permitName), path.Join(d.o.LogDir, permitName)}
	d.permits = slices.DeleteFunc(d.permits, func(name string) bool { return !exists(d.fs, name) })
	d.permitted = len(d.permits) > 0
	in.Permit, in.Used = d.permitted, d.state == stateReady
	d.Fresh = !in.Snapshots && !in.SnapshotsLost()
	d.unsynced.Store(in.Unsynced)
	switch err := in.doubt(); {
	case errors.Is(err, ErrRepairable):
		d.doubted = in
		return nil
	case err != nil:
		return err
	}
	d.doubted = nil
	if verdict, _ := startup.Decide(in.Facts); verdict == startup.Start {
		err = d.Synced()
	} else {
		err = d.distrust()
	}
	if err != nil || d.Fresh || in.Imports {
		return err
	}
	return errors.Join(d.noticeUnimported(), d.MarkReady()) // the power may have failed just after the first snapshot
}

// MarkReady records that a snapshot is durable. From then on a folder without any
// is refused instead of being taken for a new one.
func (d *DataDir) MarkReady() error {
	d.Fresh = false
	if d.state != stateReady {
		if err := d.writeFormat(stateReady); err != nil {
			return err
		}
	}
	return d.spendPermits()
}

// removeSnapshots returns the directory to its state before the first snapshot. The log must be empty.
func (d *DataDir) removeSnapshots() error {
	snapshots, err := snapshot.List(d.fs, d.SnapshotDir)
	if err != nil || len(snapshots) == 0 {
		return err
	}
	if err := d.writeFormat(stateNew); err != nil {
		return err
	}
	for _, f := range slices.Backward(snapshots) { // the newest is removed last, so an interruption never exposes an older state
		if err := errors.Join(d.fs.Remove(f.Path), disk.SyncNames(d.fs, d.SnapshotDir)); err != nil {
			return fmt.Errorf("remove snapshot %s: %w", f.Path, err)
		}
	}
	d.Fresh = true
	return nil
}

// dropTemps removes what interrupted writers left. No one writes yet, since the
// folder was locked just now.
func (d *DataDir) dropTemps() error {
	for _, dir := range []string{d.EpochDir, d.SnapshotDir, d.LogDir} {
		names, err := d.fs.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("list data directory %s: %w", dir, err)
		}
		for _, name := range names {
			if !strings.HasSuffix(name, disk.TempSuffix) {
				continue
			}
			if err := disk.RemoveIfExists(d.fs, path.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	// What has a name was durable before it got it; the name may not be.
	return errors.Join(disk.SyncNames(d.fs, d.EpochDir), disk.SyncNames(d.fs, d.SnapshotDir))
}

// Close gives the locks back. The files must not be used afterwards.
func (d *DataDir) Close() error {
	err := closers(d.locks).Close()
	d.locks = nil
	return err
}
