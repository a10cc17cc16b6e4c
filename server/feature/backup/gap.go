package backup

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
)

// The archive has a gap if the files in the backup directory do not lead to the start of the leader's log (History.Detached). Only a new
// backup bridges it. Every check looks for a gap in the files, so a restart or a change of the leader cannot hide one.

// maxCutWait is how long the wait for an extra backup goes unreported.
const maxCutWait = 2 * extraInterval

var errBehind = errors.New("the log is not archived, because the server has again purged log files before they were uploaded; the store " +
	"may be slower than the ensemble's writes. Archiving resumes with the next backup, within an hour")

// noticePurgedLog records a cut if log files were purged before they were copied to a directory. A gap that only the terms of other
// leaders have left in a member's own directory is no loss, so mustBridge handles it.
func (s *Schedule) noticePurgedLog(h *lineage.History) {
	if bucket.IsURL(s.o.Dir) || !h.Detached() {
		return
	}
	if s.service.stillServes(s.copiedIn) || len(s.service.env.Members.IDs()) <= 1 || h.LostHistory() {
		s.noteCut(s.o.Applied())
	}
}

// mustBridge reports whether a backup is needed now because the archive cannot be continued without a gap. After a cut, extraDue decides,
// unless the last check failed.
func (s *Schedule) mustBridge(h *lineage.History, now time.Time) (bool, error) {
	if s.repaired && (h.Own == nil || len(h.Own.Segments) == 0 || h.Detached()) {
		return true, nil
	}
	switch {
	case !h.Detached():
		return false, nil
	case s.Problem() != nil && !errors.Is(s.Problem(), errBehind):
		return true, nil
	case !bucket.IsURL(s.o.Dir):
		return !s.isCut(h), nil
	case now.Sub(s.bridgedAt).Abs() < bridgeInterval:
		return false, errBehind
	}
	return true, nil
}

// isCut reports whether the log after the newest backup has been cut. No log is copied until the next backup.
func (s *Schedule) isCut(h *lineage.History) bool {
	return len(h.Backups) > 0 && s.cut() > h.Backups[len(h.Backups)-1].Info.Zxid
}

// extraDue reports whether an extra backup is due because of a cut.
func (s *Schedule) extraDue(h *lineage.History, now time.Time) bool {
	return s.isCut(h) && now.Sub(s.scheduledAt) >= extraInterval && now.Sub(s.savedAt).Abs() >= s.pause
}

// noticeWait records whether the leader is waiting for an extra backup.
func (s *Schedule) noticeWait(h *lineage.History, now time.Time) {
	if s.isCut(h) {
		s.cutSince.CompareAndSwap(0, now.UnixMilli())
	} else {
		s.cutSince.Store(0)
	}
}

// Gap returns an error if the newest state has not been restorable for minutes, because the next backup must wait. The pause after a
// backup is a multiple of its duration.
func (s *Schedule) Gap() error {
	since := s.cutSince.Load()
	if waited := s.o.Now().Sub(time.UnixMilli(since)); since != 0 && waited > maxCutWait {
		return fmt.Errorf("the log has not been archived for %v, because a part of it was purged too early or had no space in %s; "+
			"archiving resumes with the next backup, within an hour", waited.Round(time.Second), s.o.Dir)
	}
	return nil
}
