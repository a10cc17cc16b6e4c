package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	// unsyncedName is the name of the marker file for a server that has lost data that it may have acknowledged.
	unsyncedName = "unsynced"
	// permitName is the name of ZooKeeper's marker file that allows a server with an empty directory to vote. It is removed once used.
	permitName = "initialize"
)

// decideVote decides whether the server may vote. If a directory without data must not be trusted, decideVote records that durably
// before any data is written. The argument empty means that nothing was ever logged in this directory, or that everything logged is
// lost.
func (d *DataDir) decideVote(o DataDirOptions, empty bool) error {
	// ZooKeeper's script creates the file in one of these directories, but its server looks for the file in the other
	for _, dir := range []string{o.DataDir, o.LogDir} {
		if name := path.Join(dir, permitName); exists(d.fs, name) {
			d.permits = append(d.permits, name)
		}
	}
	d.permitted = len(d.permits) > 0
	file := path.Join(d.EpochDir, unsyncedName)
	d.unsynced.Store(exists(d.fs, file))
	switch {
	case len(d.permits) > 0, !d.MayVote() && empty && !o.DistrustEmpty && !d.wasRenewed():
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

// distrust prevents this server from voting until Synced is called.
func (d *DataDir) distrust() error {
	d.endIsCurrent.Store(false)
	if !d.MayVote() {
		return nil
	}
	const text = "This server has no data, or has lost some. It doesn't vote until it has copied a leader's.\n"
	if err := disk.WriteFileAtomic(d.fs, path.Join(d.EpochDir, unsyncedName), []byte(text)); err != nil {
		return fmt.Errorf("record that this server must not vote: %w", err)
	}
	d.unsynced.Store(true)
	return nil
}

// spendPermits removes the "initialize" files once the directory has data.
func (d *DataDir) spendPermits() error {
	for _, name := range d.permits {
		if err := disk.RemoveIfExists(d.fs, name); err != nil {
			return fmt.Errorf("%w; this file allows a server with an empty data directory to vote, and must be removed after use", err)
		}
		if err := disk.SyncNames(d.fs, path.Dir(name)); err != nil {
			return err
		}
	}
	d.permits = nil
	return nil
}

// MayVote returns false if the server may have lost transactions that it acknowledged. The vote of such a server could elect a leader
// that lacks acknowledged writes, and its acceptance of an epoch could allow two leaders in that epoch.
func (d *DataDir) MayVote() bool { return !d.unsynced.Load() }

// Synced allows this server to vote again. Call it once the server has durably stored its leader's entire history.
func (d *DataDir) Synced() error {
	if d.MayVote() {
		return nil
	}
	names := []string{logEndName, unsyncedName} // the recorded end of an earlier log no longer applies
	if d.endIsCurrent.Load() {
		names = []string{unsyncedName} // the open log would not record its end again before its next segment
	}
	for _, name := range names {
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
