package zookeeper

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrOccupied indicates that the directory has other data, so ZooKeeper would not start with the exported tree.
var ErrOccupied = errors.New("the directory contains other ZooKeeper data")

// recordName is the name of the file that records which snapshot WriteFolder wrote last. ZooKeeper ignores it.
const recordName = "troupe-export.json"

// record is the content of the file named by recordName. All snapshots with a zxid >= Zxid were written by WriteFolder, because
// WriteFolder refuses to write to a directory that has newer snapshots.
type record struct {
	Zxid uint64 `json:"zxid"`
	// Marked is false in the record of an export whose snapshots lack the mark in their header.
	Marked bool `json:"marked"`
}

// WriteFolder turns dir into a dataDir from which ZooKeeper can start, by writing the tree like WriteSnapshot. It returns the
// snapshot's path and its size in bytes. On success all files are durable, and the snapshot from the previous call is removed. On
// failure the previous snapshot remains usable.
//
// It returns ErrOccupied if dir contains a log, which ZooKeeper would apply on top of the snapshot, or a newer snapshot, which
// ZooKeeper would load instead.
func WriteFolder(fsys disk.FS, dir string, t *tree.Tree, o WriteOptions) (snapshot string, size int64, err error) {
	files := path.Join(dir, versionDir)
	if err := disk.MkdirDurable(fsys, files); err != nil {
		return "", 0, err
	}
	lock, err := fsys.Lock(files)
	if err != nil {
		return "", 0, fmt.Errorf("%s: %w: another export is writing to this directory", files, err)
	}
	defer lock.Close()
	if err := CheckFolder(fsys, dir, t.LastZxid()); err != nil {
		return "", 0, err
	}
	snapshot = path.Join(files, SnapshotName(t.LastZxid()))
	if size, err = writeFile(fsys, snapshot, t, o); err != nil {
		return "", 0, err
	}
	return snapshot, size, removeOlder(fsys, dir, t.LastZxid())
}

// CheckFolder returns ErrOccupied if ZooKeeper would not start from a snapshot with the given zxid in dir.
func CheckFolder(fsys disk.FS, dir string, last messages.Zxid) error {
	logs, err := list(fsys, dir, logPrefix)
	if err != nil {
		return err
	}
	if len(logs) > 0 {
		return fmt.Errorf("%w: ZooKeeper would apply the log %s on top of the snapshot; specify an empty directory", ErrOccupied, logs[0].path)
	}
	snapshots, err := list(fsys, dir, snapshotPrefix)
	if err != nil || len(snapshots) == 0 {
		return err
	}
	if newest := snapshots[len(snapshots)-1]; newest.zxid > last {
		return fmt.Errorf("%w: ZooKeeper would start from %s, which is newer than transaction %v; "+
			"specify an empty directory", ErrOccupied, newest.path, last)
	}
	return nil
}

// writeFile writes the epochs and the snapshot.
func writeFile(fsys disk.FS, name string, t *tree.Tree, o WriteOptions) (int64, error) {
	temp := name + disk.TempSuffix
	f, err := disk.CreateFresh(fsys, temp)
	if err != nil {
		return 0, err
	}
	w := &disk.SteadyWriter{File: f}
	if err = writeSnapshot(w, t, o, exportDatabase); err == nil {
		err = f.Sync()
	}
	if err != nil {
		disk.Discard(fsys, f, temp)
		return 0, fmt.Errorf("write %s: %w", temp, err)
	}
	if err = f.Close(); err == nil {
		err = writeEpochs(fsys, path.Dir(name), t.LastZxid().Epoch())
	}
	if err == nil {
		err = disk.Publish(fsys, temp, name)
	}
	if err != nil {
		disk.Discard(fsys, nil, temp)
	}
	return w.Written, err
}

// writeEpochs writes the epoch files of an ensemble member. The epochs may be ahead of the snapshot but not behind it, and the accepted
// epoch is never less than the current one.
func writeEpochs(fsys disk.FS, dir string, epoch uint32) error {
	for _, name := range []string{acceptedEpoch, currentEpoch} {
		if err := disk.WriteFileAtomic(fsys, path.Join(dir, name), strconv.AppendUint(nil, uint64(epoch), 10)); err != nil {
			return err
		}
	}
	return nil
}

// removeOlder removes the snapshots that WriteFolder wrote earlier, and records the newest one.
func removeOlder(fsys disk.FS, dir string, newest messages.Zxid) error {
	name := path.Join(dir, recordName)
	var before record
	if b, err := disk.ReadSmallFile(fsys, name, 1<<12); err != nil || json.Unmarshal(b, &before) != nil {
		before.Zxid = uint64(newest) // without a record, no existing snapshot is known to be from WriteFolder
	}
	snapshots, err := list(fsys, dir, snapshotPrefix)
	if err != nil {
		return err
	}
	for _, f := range snapshots {
		if uint64(f.zxid) >= before.Zxid && f.zxid < newest {
			if err := disk.RemoveIfExists(fsys, f.path); err != nil {
				return err
			}
		}
	}
	now, err := json.Marshal(record{Zxid: uint64(newest), Marked: true})
	if err != nil {
		return err
	}
	return disk.WriteFileAtomic(fsys, name, now)
}
