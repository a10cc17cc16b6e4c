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

// distrust prevents this server from voting until Synced is called.
func (d *DataDir) distrust() error {
	if !d.MayVote() {
		return nil
	}
	const text = "This server has no data, or has lost some. It doesn't vote until it has copied a leader's.\n"
	if err := disk.WriteFileAtomic(d.fs, d.small.Path(unsyncedName), []byte(text)); err != nil {
		return fmt.Errorf("record that this server must not vote: %w", err)
	}
	d.unsynced.Store(true)
	return nil
}

// WithdrawVote durably prevents this server from voting until Synced is called, even if its files pass their checks again.
func (d *DataDir) WithdrawVote() error {
	d.permitted = false // a permit for the former data must not let the remaining data vote
	return errors.Join(d.spendPermits(), d.distrust())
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
	if err := d.small.Remove(unsyncedName); err != nil {
		return err
	}
	d.unsynced.Store(false)
	return nil
}

func exists(fsys disk.FS, name string) bool {
	_, err := fsys.Stat(name)
	return err == nil || !errors.Is(err, fs.ErrNotExist)
}
