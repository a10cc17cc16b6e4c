package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// A backup directory on the disk of the data gives way to the data. It leaves free the space for the next log reservation and the next
// snapshot, and a margin for bursts of writes. Every member checks this, because a follower keeps the files from when it was the leader.

const (
	// spaceInterval is how often the free space is checked.
	spaceInterval = time.Second
	// marginDivisor determines the margin, which is the size of the archive divided by it.
	marginDivisor = 3
	// minGain is the number of bytes that are always worth removing. Fewer are removed only if they are a hundredth of what is missing.
	minGain = 1 << 20
	// freeingInterval is how often the free space is checked while the file system frees removed files in steps.
	freeingInterval = 100 * time.Millisecond
	// shortenedPrefix and the ensemble id name a file in the backup directory. It has the fields shortenedAt and cut, for restarts.
	shortenedPrefix = lineage.ShortenedPrefix
)

var errNoSpace = errors.New("backup.dir shares a disk with the data, which needs the remaining space; enlarge the disk or move backup.dir")

// space is the state of the removals for lack of disk space.
type space struct {
	mu     sync.Mutex
	cache  lineage.Cache
	listed bool
	used   int64 // at least the size of the files that may be removed, unless another server writes to the directory

	shared   atomic.Bool // the last result of Schedule.spare
	separate atomic.Bool // the directory was on another disk when the two disks could last be told apart

	reclaimable        atomic.Int64 // the size of the archived logs and the scheduled backups, without the newest backup
	onLog, onSnapshots atomic.Bool  // the disks that the directory shares

	noting      sync.Mutex    // serializes the writes of the file with shortenedPrefix
	cut         atomic.Uint64 // the log up to this zxid is not archived, because it had no space or was purged too early
	shortenedAt atomic.Int64  // in Unix milliseconds; 0 if history was never shortened
}

// archivedFile is a scheduled backup or an archived log segment.
type archivedFile struct {
	path string
	size int64
	last messages.Zxid
}

func totalSize(files []archivedFile) (bytes int64) {
	for _, f := range files {
		bytes += f.size
	}
	return bytes
}

// spare is Store.SpareBytes for the backup directory. Two full disks look like one, so the previous result for shared then stands.
func (s *Schedule) spare() (bytes, logOnly int64, shared bool) {
	if bucket.IsURL(s.o.Dir) {
		return 0, 0, false
	}
	var free int64
	var err error
	bytes, logOnly, shared = s.o.Store.SpareBytes(func() (int64, error) {
		free, err = s.o.FS.Free(s.o.Dir)
		return free, err
	})
	if err == nil && (free > 0 || !shared) {
		s.space.separate.Store(!shared)
	}
	shared = shared && !s.space.separate.Load()
	s.space.shared.Store(shared)
	return bytes, logOnly, shared
}

// trimForLog is trimArchive for a burst that fills the disk between two checks. The log waits for it, so it never touches another disk.
func (s *Schedule) trimForLog() {
	if s.space.shared.Load() {
		s.trimArchive(context.Background())
	}
}

// trimArchive removes the files whose space the data needs.
func (s *Schedule) trimArchive(context.Context) {
	if err := s.freeSpaceFor(0); err != nil {
		s.o.Log.Debug().Err(err).Msg("failed to remove backups to free disk space; retrying")
	}
}

// freeSpaceFor removes the oldest history until the data has enough space, even after a new file of the given size has been written. It
// returns errNoSpace and removes nothing if that file cannot fit.
func (s *Schedule) freeSpaceFor(incoming int64) error {
	if _, _, shared := s.spare(); !shared { // a hung file server must not block the lock
		return nil
	}
	p := &s.space
	p.mu.Lock()
	defer p.mu.Unlock()
	spare, logOnly, shared := s.spare()
	missing := func(removed int64) int64 { return (p.used+incoming-removed)/marginDivisor + incoming - removed - spare }
	if !shared || (p.listed && missing(0) <= 0) {
		p.used += incoming
		p.reclaimable.Add(incoming) // the new file must not look like growth until the next listing
		return nil
	}
	_, h, err := s.open(s.o.FS, &p.cache)
	if err != nil {
		return err
	}
	logs, backups := s.removable(h)
	p.listed, p.used = true, totalSize(logs)+totalSize(backups)
	var newest archivedFile
	if n := len(backups); n > 0 {
		newest, backups = backups[n-1], backups[:n-1]
	}
	if incoming > 0 && missing(p.used-newest.size) > 0 {
		return errNoSpace
	}
	selected := oldestHistory(logs, backups, newest.last, missing)
	if lack := -min(logOnly, 0) - totalSize(selected); lack > 0 && newest.size >= lack {
		selected = append(selected, newest) // only this keeps writes from being refused
	}
	p.used += incoming - totalSize(selected)
	p.reclaimable.Store(max(p.used-newest.size, 0))
	return s.discard(selected, spare)
}

// oldestHistory selects files until no bytes are missing. It takes from the logs or from the old backups, whichever are larger, so that a
// busy log does not displace small backups. Log segments after the newest backup go together, because a gap would make the rest useless.
func oldestHistory(logs, backups []archivedFile, newest messages.Zxid, missing func(removed int64) int64) (selected []archivedFile) {
	for {
		lack, logBytes, backupBytes := missing(totalSize(selected)), totalSize(logs), totalSize(backups)
		switch {
		case lack <= 0 || logBytes+backupBytes <= min(lack/100, minGain):
			return selected
		case len(logs) == 0 || (backupBytes > logBytes && logs[0].last > backups[0].last):
			selected, backups = append(selected, backups[0]), backups[1:]
		case logs[0].last > newest:
			slices.Reverse(logs) // a crash then leaves no gap
			selected, logs = append(selected, logs...), nil
		default:
			selected, logs = append(selected, logs[0]), logs[1:]
		}
	}
}

// removable returns this ensemble's archived log segments and scheduled backups, oldest first. It needs no leader, because a full disk may
// be the reason why there is none.
func (s *Schedule) removable(h *lineage.History) (logs, backups []archivedFile) {
	for _, l := range h.Archived {
		for i, segment := range l.Segments {
			if info, err := s.o.Keys.FS(s.o.FS).Stat(segment.Path); err == nil && h.Abandoned(segment.First) == nil {
				logs = append(logs, archivedFile{segment.Path, info.Size, max(l.Last(i), segment.First)})
			}
		}
	}
	slices.SortFunc(logs, func(a, b archivedFile) int { return cmp.Compare(a.last, b.last) })
	for _, b := range scheduled(h.Backups, s.o.Now()) {
		backups = append(backups, archivedFile{b.Path, b.Info.FileBytes, b.Info.Zxid})
	}
	return logs, backups
}

// measure updates the results of Reclaimable.
func (s *Schedule) measure(h *lineage.History) {
	if spare, logOnly, shared := s.spare(); shared {
		logs, backups := s.removable(h)
		s.space.reclaimable.Store(totalSize(logs) + totalSize(backups[:max(len(backups)-1, 0)]))
		s.space.onLog.Store(logOnly != math.MaxInt64)
		s.space.onSnapshots.CompareAndSwap(false, spare != logOnly) // they are also equal just before a snapshot is finished
	}
}

// Reclaimable returns the bytes that the directory would give back to the disk of the snapshots, or else to that of the log. known is
// false until the first listing has finished or failed.
func (s *Schedule) Reclaimable(snapshots bool) (bytes int64, known bool) {
	if (snapshots && s.space.onSnapshots.Load()) || (!snapshots && s.space.onLog.Load()) {
		bytes = s.space.reclaimable.Load()
	}
	return bytes, !s.Starting()
}

// discard removes files and waits until their space is free. spare is the result of Schedule.spare before the removal.
func (s *Schedule) discard(files []archivedFile, spare int64) error {
	if len(files) == 0 {
		return nil
	}
	for _, f := range files {
		s.skipUpto(f.last)
	}
	s.noteShortened() // in case of a crash; it is repeated below, because the disk may be full
	for _, f := range files {
		if err := disk.RemoveIfExists(s.o.Keys.FS(s.o.FS), f.path); err != nil {
			s.space.listed = false
			return fmt.Errorf("free disk space for the data: %w", err)
		}
	}
	s.o.Log.Warn().Int("files", len(files)).Int64("bytes", totalSize(files)).
		Msg("removed the oldest backups or archived logs, because the data needs the disk space")
	target := spare + totalSize(files)
	for now, _, _ := s.spare(); now < target; {
		time.Sleep(freeingInterval)
		before := now
		now, _, _ = s.spare()
		if now <= before {
			break
		}
	}
	s.noteShortened()
	return nil
}

// admitSegment makes room for the copy of a log segment that ends at a zxid. The error matches errNoSpace if the segment must be skipped.
func (s *Schedule) admitSegment(size int64, last, newestBackup messages.Zxid) error {
	if s.cut() > newestBackup {
		return errNoSpace
	}
	err := s.freeSpaceFor(size)
	if errors.Is(err, errNoSpace) {
		s.noteCut(last)
	} else if err == nil && s.cut() > newestBackup {
		err = errNoSpace // the preceding segments have been removed
	}
	return err
}

func (s *Schedule) cut() messages.Zxid { return messages.Zxid(s.space.cut.Load()) }

// skipUpto raises the zxid that cut returns.
func (s *Schedule) skipUpto(zxid messages.Zxid) {
	for old := s.cut(); old < zxid; old = s.cut() {
		s.space.cut.CompareAndSwap(uint64(old), uint64(zxid))
	}
}

// noteCut records that the log up to a zxid is not archived.
func (s *Schedule) noteCut(last messages.Zxid) {
	s.skipUpto(last)
	s.noteShortened()
}

func (s *Schedule) noteShortened() {
	s.space.noting.Lock()
	defer s.space.noting.Unlock()
	ms := s.o.Now().UnixMilli()
	s.space.shortenedAt.Store(ms)
	_ = bucket.WriteFile(s.o.FS, s.o.Dir, s.shortenedName(), fmt.Appendln(nil, ms, s.space.cut.Load())) // only a restart needs it
}

func (s *Schedule) shortenedName() string {
	return shortenedPrefix + ownerOf(s.o.Store.EnsembleID(), s.o.Store)
}

// readShortened adopts the values that noteShortened has written before a restart or on another member. applied is Place.Upto.
func (s *Schedule) readShortened(applied messages.Zxid) {
	if bucket.IsURL(s.o.Dir) {
		return
	}
	var ms int64
	var cut uint64
	text, _ := disk.ReadSmallFile(s.o.FS, bucket.Join(s.o.Dir, s.shortenedName()), 64)
	_, _ = fmt.Sscan(string(text), &ms, &cut) // both stay 0 if the file is missing or damaged
	if old := s.space.shortenedAt.Load(); ms > old {
		s.space.shortenedAt.CompareAndSwap(old, ms)
	}
	if applied != lineage.Unlimited && messages.Zxid(cut) <= applied {
		s.skipUpto(messages.Zxid(cut))
	}
}

// Shortened returns when history was last removed or lost. ok is false unless retention would still keep that history.
func (s *Schedule) Shortened() (at time.Time, ok bool) {
	ms := s.space.shortenedAt.Load()
	kept := max(s.o.Keep.Age, time.Duration(s.o.Keep.Count)*cmp.Or(s.o.Every.Interval, 24*time.Hour))
	return time.UnixMilli(ms), ms != 0 && s.o.Now().Sub(time.UnixMilli(ms)).Abs() < kept
}
