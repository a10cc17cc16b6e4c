package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	// unsyncedName is the file that says that this server has lost data which it may have acknowledged.
	unsyncedName = "unsynced"
	// permitName is ZooKeeper's: it permits an empty folder to vote, and is removed when it is read.
	permitName = "initialize"
)

// decideVote notes durably, before there is any data, that a folder without data is distrusted. empty: nothing was ever logged here,
// or all of it is lost.
func (d *DataDir) decideVote(o DataDirOptions, empty bool) error {
	for _, dir := range []string{o.DataDir, o.LogDir} { // ZooKeeper's script writes it to the one, its server reads it in the other
		if name := path.Join(dir, permitName); exists(d.fs, name) {
			d.permits = append(d.permits, name)
		}
	}
	d.permitted = len(d.permits) > 0
	file := path.Join(d.EpochDir, unsyncedName)
	d.unsynced.Store(exists(d.fs, file))
	switch {
	case len(d.permits) > 0, !d.MayVote() && empty && !o.DistrustEmpty:
		if err := d.Synced(); err != nil {
			return err
		}
		if !d.Fresh {
			return d.spendPermits()
		}
	case d.logLost, d.Fresh && empty && o.DistrustEmpty:
		return d.distrust()
	}
	return nil
}

// distrust takes the vote from this server until Synced.
func (d *DataDir) distrust() error {
	if !d.MayVote() {
		return nil
	}
	const text = "This server has no data, or has lost some. It doesn't vote until it has copied a leader's.\n"
	if err := disk.WriteFileAtomic(d.fs, path.Join(d.EpochDir, unsyncedName), []byte(text)); err != nil {
		return fmt.Errorf("note that this server must not vote: %w", err)
	}
	d.unsynced.Store(true)
	return nil
}

// spendPermits removes the files initialize, once the folder isn't empty any more.
func (d *DataDir) spendPermits() error {
	for _, name := range d.permits {
		if err := disk.RemoveIfExists(d.fs, name); err != nil {
			return fmt.Errorf("%w; it permits an empty folder to vote, and must not do so again", err)
		}
		if err := disk.SyncNames(d.fs, path.Dir(name)); err != nil {
			return err
		}
	}
	d.permits = nil
	return nil
}

// MayVote is false for a server that may have forgotten what it has acknowledged: its vote could elect a leader without acknowledged
// writes, and its promise could let two leaders lead in one epoch.
func (d *DataDir) MayVote() bool { return !d.unsynced.Load() }

// Synced gives this server its vote: it has, durably, all that its leader has.
func (d *DataDir) Synced() error {
	if d.MayVote() {
		return nil
	}
	for _, name := range []string{logEndName, unsyncedName} { // what was missing isn't missed any more
		if err := disk.RemoveIfExists(d.fs, path.Join(d.EpochDir, name)); err != nil {
			return err
		}
	}
	if err := disk.SyncNames(d.fs, d.EpochDir); err != nil {
		return err
	}
	d.unsynced.Store(false)
	return nil
}

func exists(fsys disk.FS, name string) bool {
	_, err := fsys.Stat(name)
	return err == nil || !errors.Is(err, fs.ErrNotExist)
}
