package persistence

import (
	"errors"
	"math"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	// minSpaceGain is the number of additional bytes that must be free before work that failed for lack of space is retried.
	minSpaceGain = 1 << 20
	// shortageRetryUs is the time after which the work is retried even if no space was freed. The work may need less space by then, and
	// the reported free space does not reflect quotas.
	shortageRetryUs = 5 * 60 * 1_000_000
)

// Shortage records the free disk space at the time that an operation failed for lack of space, to avoid pointless retries. Its methods
// use the log, so only the log's owner may call them.
type Shortage struct {
	store *Store
	log   *txnlog.Log
	free  int64 // in bytes; -1 if there was no space even for a small file or the log
	since int64 // monotonic microseconds
	freed bool  // kept files were removed after the failure
}

// Shortage records that work has just failed with disk.ErrFull, and removes kept files to make room for the next attempt. now is in
// monotonic microseconds.
func (s *Store) Shortage(log *txnlog.Log, now int64) *Shortage {
	f := &Shortage{store: s, log: log, since: now}
	f.free = f.measure()
	if f.free >= 0 && !f.freed { // the log has room, so a snapshot did not fit
		f.freed = s.space.trim(s.dir.SnapshotDir)
	}
	return f
}

// Over reports whether the shortage may be over, so that the failed operation is worth retrying.
func (f *Shortage) Over(now int64) bool {
	free := f.measure()
	return free >= 0 && (f.freed || f.free < 0 || free >= f.free+minSpaceGain || now-f.since >= shortageRetryUs)
}

// SaveLater is called when a member that followed in memory has disk space again. At the next Recover, Resume or Close, when no stage
// uses the tree any more, the store installs the tree as if the leader had sent it, and closes the log. Otherwise the leader might send
// everything that it has logged since the disk filled up, which can be far larger than the tree. If saving fails, the earlier state
// remains on disk.
func (f *Shortage) SaveLater(shared *tree.Shared) {
	f.store.handover.left.Store(&leftover{due: saveDue, log: f.log, tree: shared})
}

func (f *Shortage) save(t *tree.Tree) error {
	have, last := messages.Zxid(f.log.LastZxid()), t.LastZxid()
	imported, err := f.store.importer.onlyImported(have)
	if err != nil || imported || last <= have || IsRestore(have) || IsRestore(last) {
		return err // these cases need the checks of a regular synchronization
	}
	previous, _ := f.store.NewestSnapshot()
	err = f.store.WriteSnapshot(t)
	for errors.Is(err, disk.ErrFull) && f.store.space.trim(f.store.dir.SnapshotDir) {
		err = f.store.WriteSnapshot(t)
	}
	if err != nil {
		return err
	}
	return f.store.resetLog(f.log, previous, last)
}

// measure returns the number of free bytes on the data disk or the log disk, whichever has fewer. It returns -1 if the log has no space
// or a small file cannot be written. Kept files give way to both.
func (f *Shortage) measure() int64 {
	fsys, dir := f.store.o.FS, f.store.dir
	_, err := f.log.Headroom()
	for errors.Is(err, disk.ErrFull) && f.store.space.trim(dir.LogDir) {
		f.freed = true
		_, err = f.log.Headroom()
	}
	if errors.Is(err, disk.ErrFull) {
		return -1
	}
	name := path.Join(dir.EpochDir, "space"+disk.TempSuffix)
	file, err := disk.CreateFresh(fsys, name)
	if err == nil {
		_, err = file.Write(make([]byte, 4<<10))
		disk.Discard(fsys, file, name)
	}
	if errors.Is(err, disk.ErrFull) {
		f.store.space.trim(dir.SnapshotDir)
		return -1
	}
	minFree := int64(math.MaxInt64 - minSpaceGain)
	for _, d := range []string{dir.SnapshotDir, dir.LogDir} {
		if free, err := fsys.Free(d); err == nil {
			minFree = min(minFree, free)
		}
	}
	return minFree
}
