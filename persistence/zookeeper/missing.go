package zookeeper

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// ZooKeeper does not record where its history ends, so an incomplete set of files looks like an earlier state. This file detects
// evidence of missing files.

func (r *reader) missing(format string, args ...any) {
	r.state.Missing = append(r.state.Missing, fmt.Sprintf(format, args...))
}

// checkEnd checks for evidence that the newest logs are missing.
func (r *reader) checkEnd() {
	s := &r.state
	dirs := dataDirs(r.o.DataDir, r.o.LogDir)
	logDir := path.Join(dirs[len(dirs)-1], versionDir)
	switch {
	case len(r.logs) == 0 && r.exported():
	case len(r.logs) == 0:
		r.missing("there is no transaction log in %s, so all transactions after the snapshot at %v are missing", logDir, s.Last)
	case s.Replayed == 0 && r.logsEndBeforeSnapshot():
		r.missing("the logs in %s end at %v, before the snapshot at %v, so newer logs are missing", logDir, r.logged, s.SnapshotZxid)
	case s.Current > s.Last.Epoch()+1:
		// One epoch without a transaction is normal: the remaining members elect a leader while an ensemble is being stopped.
		r.missing("the last transaction is %v in epoch %d, but this member has reached epoch %d", s.Last, s.Last.Epoch(), s.Current)
	}
}

// logsEndBeforeSnapshot reports whether the logs, of which there must be at least one, end before the start of the snapshot.
func (r *reader) logsEndBeforeSnapshot() bool {
	return r.logs[len(r.logs)-1].zxid <= r.state.SnapshotZxid && !reached(r.logged, r.state.SnapshotZxid)
}

// exported reports whether the snapshot was written by WriteFolder, which writes no log, and has not been used by ZooKeeper since. If
// ZooKeeper had used it, ZooKeeper would have rewritten the snapshot or started a new epoch.
func (r *reader) exported() bool {
	return r.state.Accepted == r.state.Last.Epoch() && (r.markedAsExport() || r.recordedAsExport())
}

func (r *reader) markedAsExport() bool {
	f, err := r.fs.Open(r.state.Snapshot)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	var head [snapshotHeader]byte
	_, err = io.ReadFull(f, head[:])
	return err == nil && binary.BigEndian.Uint64(head[8:]) == exportDatabase
}

// recordedAsExport recognizes an export whose snapshots lack the mark. It relies on modification times,
// which a copy may not preserve, so it is not used for other exports.
func (r *reader) recordedAsExport() bool {
	name := path.Join(r.o.DataDir, recordName)
	var last record
	b, err := disk.ReadSmallFile(r.fs, name, 1<<12)
	if err != nil || json.Unmarshal(b, &last) != nil || last.Marked || last.Zxid != uint64(r.state.Last) {
		return false
	}
	recorded, err := r.fs.Stat(name)
	if err != nil {
		return false
	}
	written, err := r.fs.Stat(r.state.Snapshot)
	return err == nil && !written.ModTime.After(recorded.ModTime)
}

// CurrentEpoch returns the current epoch of the ZooKeeper member with this dataDir, or 0 if it has no currentEpoch file.
func CurrentEpoch(fsys disk.FS, dataDir string) (uint32, error) {
	epoch, _, err := (&reader{fs: fsys}).epoch(path.Join(dataDir, versionDir, currentEpoch), 0)
	return epoch, err
}
