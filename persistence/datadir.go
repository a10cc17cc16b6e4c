package persistence

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/persistence/disk"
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

	repairable bool // see StoreOptions.Repairable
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

	o        DataDirOptions
	fs       disk.FS
	format   string
	state    string
	locks    []io.Closer
	unsynced atomic.Bool // see MayVote
	logLost  bool        // there are snapshots, and the folder of the log didn't exist
	missing  error       // that the snapshots are missing, if DataDirOptions.repairable has let the directory open anyway

	endIsCurrent atomic.Bool // the endOfLog file describes the open log, and not one that has been lost
	rebuilt      bool        // the format file was missing or damaged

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
	if o.LogDir == "" {
		o.LogDir = o.DataDir
	}
	own := path.Join(o.DataDir, ownFolder)
	d := &DataDir{
		SnapshotDir: path.Join(own, "snapshots"),
		LogDir:      path.Join(o.LogDir, ownFolder, logFolder),
		EpochDir:    own,
		o:           o,
		fs:          o.FS,
		format:      path.Join(own, formatName),
		zookeeper:   zookeeperPlace{o.DataDir, o.LogDir},
	}
	if err := d.open(o); err != nil {
		_ = d.Close()
		return nil, err
	}
	return d, nil
}

func (d *DataDir) open(o DataDirOptions) error {
	if err := d.refuseMissing(o); err != nil {
		return err
	}
	for _, dir := range []string{d.SnapshotDir, d.LogDir} {
		if err := disk.MkdirDurable(d.fs, dir); err != nil {
			return fmt.Errorf("cannot create data directory %s: %w", dir, err)
		}
	}
	if err := d.lock(o); err != nil {
		return err
	}
	if err := d.readFormat(o.NewDatabaseID); err != nil {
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

// refuseMissing refuses a folder that isn't there and should be, before anything is made: most likely its disk isn't mounted.
func (d *DataDir) refuseMissing(o DataDirOptions) error {
	for _, folder := range [][2]string{{"dataDir", o.DataDir}, {"dataLogDir", o.LogDir}} {
		if _, err := d.fs.Stat(folder[1]); err != nil && o.MustExist {
			return fmt.Errorf("%s: %w; mount its disk or create the directory "+
				"(datadir.autocreate=false prevents the server from creating it)", folder[0], err)
		}
	}
	return d.refuseWithoutLog(o)
}

func (d *DataDir) lock(o DataDirOptions) error {
	folders := []string{path.Join(o.DataDir, ownFolder)}
	if other := path.Join(o.LogDir, ownFolder); other != folders[0] {
		folders = append(folders, other)
	}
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

// validate decides whether what is there can be started from.
func (d *DataDir) validate() error {
	err := d.validateFiles(d.o)
	d.missing = nil
	if d.o.repairable && errors.Is(err, ErrSnapshotMissing) {
		d.Fresh, d.missing = false, err
		return nil
	}
	return err
}

func (d *DataDir) validateFiles(o DataDirOptions) error {
	snapshots, segments, err := d.list()
	if err != nil {
		return err
	}
	d.Fresh = len(snapshots) == 0
	imports, err := d.findImport(snapshots, segments)
	if err != nil {
		return err
	}
	if !imports && !d.Fresh {
		if err := d.noticeUnimported(); err != nil {
			return err
		}
	}
	empty := len(segments) == 0 && (d.Fresh || snapshots[0].Zxid == 0) && !imports
	if err := d.decideVote(o, empty); err != nil {
		return err
	}
	switch {
	case imports:
		return nil // by Store.Recover
	case !d.Fresh && d.state == stateNew:
		return d.MarkReady() // power went between the first snapshot and that
	case !d.Fresh, o.TrustEmpty, len(segments) == 0 && (d.state == stateNew || !d.MayVote()):
		return nil
	case len(segments) == 0:
		return fmt.Errorf("%s: %w, and so is the transaction log, but this directory has been used before; restore the files. If they are "+
			"permanently lost: in an ensemble, %s; on a standalone server, remove %s to start with an empty tree",
			d.SnapshotDir, ErrSnapshotMissing, txnlog.CopyRemedy, d.format)
	}
	return fmt.Errorf("%s: %w, but there is a transaction log in %s; restore the snapshots, or set snapshot.trust.empty=true to start from "+
		"the log alone; to start an ensemble member without data, also empty %s", d.SnapshotDir, ErrSnapshotMissing, d.LogDir, d.LogDir)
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
		if err != nil {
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
	var errs []error
	for _, l := range d.locks {
		errs = append(errs, l.Close())
	}
	d.locks = nil
	return errors.Join(errs...)
}
