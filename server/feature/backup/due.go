package backup

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/server/config"
)

// newestTime returns the time of the last of the backups that is not dated in the future, or the zero time.
func newestTime(backups []lineage.Backup, now time.Time) time.Time {
	for _, b := range slices.Backward(backups) {
		if !postdated(b, now) {
			return b.Info.Time
		}
	}
	return time.Time{}
}

// due reports whether a backup is due, by the schedule or because the current timeline has none yet. Manual backups do not count: the log
// is archived only from a scheduled backup on, and only a scheduled backup removes old files.
func (s *Schedule) due(h *lineage.History, now time.Time) bool {
	own := scheduled(h.Backups, now)
	return len(own) == 0 || Due(s.o.Every, s.scheduledAt, now) || own[len(own)-1].Info.Zxid < h.Current().Start
}

// Due reports whether a backup is due at now, given the time of the last one.
func Due(every config.Schedule, last, now time.Time) bool {
	if every.Interval > 0 {
		return !now.Before(last.Add(every.Interval))
	}
	year, month, day := now.Date()
	at := time.Date(year, month, day, 0, int(every.At/time.Minute), 0, 0, now.Location())
	if at.After(now) {
		at = time.Date(year, month, day-1, 0, int(every.At/time.Minute), 0, 0, now.Location())
	}
	return last.Before(at)
}
