package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

const (
	// minKept is the number of backups, the newest by zxid, that are kept whatever their age is.
	minKept = 3
	// clockTolerance is how far in the future the time of a backup may be without being ignored.
	clockTolerance = time.Minute
)

// postdated reports whether a backup's time is in the future, so that either its server's clock was wrong or this server's clock is.
func postdated(b lineage.Backup, now time.Time) bool { return b.Info.Time.Sub(now) > clockTolerance }

// scheduled returns the backups that the schedule created and may therefore remove, sorted by zxid. Among the backups of one zxid, the
// postdated ones count as the oldest.
func scheduled(files []lineage.Backup, now time.Time) []lineage.Backup {
	var own, others []lineage.Backup
	for _, f := range files {
		switch {
		case !strings.HasPrefix(path.Base(f.Path), scheduledPrefix):
		case postdated(f, now):
			own = append(own, f)
		default:
			others = append(others, f)
		}
	}
	own = append(own, others...)
	slices.SortStableFunc(own, func(a, b lineage.Backup) int { return cmp.Compare(a.Info.Zxid, b.Info.Zxid) })
	return own
}

// prune removes old backups and the archived log segments that no remaining backup needs. It runs after a new backup has been saved,
// and always keeps the new backup. A backup that no key decrypts is never removed, and keeps its log until it has expired.
func (s *Schedule) prune(place archive.Place, h *lineage.History, now time.Time) error {
	own := scheduled(h.Backups, now)
	if len(own) == 0 {
		return nil
	}
	removed := expired(s.o.Keep, own, now)
	damaged := slices.DeleteFunc(h.DamagedBackups(), func(b lineage.Backup) bool { // they expire too, but displace no intact backup
		return b.Info.Time.After(own[removed].Info.Time) || !Outlived(s.o.Keep, len(own)+1, now.Sub(b.Info.Time))
	})
	for _, b := range slices.Concat(own[:removed], damaged) {
		if err := disk.RemoveIfExists(place.FS, b.Path); err != nil {
			return fmt.Errorf("remove an old backup: %w", err)
		}
	}
	all := slices.Clone(own)
	for _, locked := range h.LockedBackups() {
		all = append(all, locked.Backup)
	}
	all = scheduled(all, now)
	logs, err := place.RemoveLog(min(own[removed].Info.Zxid, all[expired(s.o.Keep, all, now)].Info.Zxid))
	if removed+logs > 0 {
		s.o.Log.Info().Int("backups", removed).Int("logs", logs).Msg("removed old backups (backup.keep)")
	}
	return err
}

// expired returns how many of the oldest backups may be removed. The clock may have jumped ahead since the previous backup, so at most one
// backup expires that had not expired by then. If the clock has jumped back, none expires.
func expired(keep config.Retention, own []lineage.Backup, now time.Time) (n int) {
	if keep.Count > 0 {
		return max(len(own)-keep.Count, 0)
	}
	for ; n < len(own)-minKept && !postdated(own[len(own)-2], now); n++ {
		// A postdated backup takes its age from the next backup that has a valid date.
		dated := slices.IndexFunc(own[n:], func(b lineage.Backup) bool { return !postdated(b, now) })
		if dated < 0 || !Outlived(keep, 0, now.Sub(own[n+dated].Info.Time)) {
			break
		}
		if !Outlived(keep, 0, own[len(own)-2].Info.Time.Sub(own[n+dated].Info.Time)) {
			return n + 1
		}
	}
	return n
}

// Outlived reports whether the oldest of count backups, which has the given age, may be removed.
func Outlived(keep config.Retention, count int, age time.Duration) bool {
	if keep.Count > 0 {
		return count > keep.Count
	}
	return age > keep.Age
}

// dropExtra removes the second newest backup if it only replaced a log, and was saved ahead of the schedule. Otherwise such backups would
// displace all older ones.
func (s *Schedule) dropExtra(own []lineage.Backup) error {
	n := len(own)
	if n < 3 || own[n-2].Path != s.extra || Due(s.o.Every, own[n-3].Info.Time, own[n-2].Info.Time.In(s.o.Now().Location())) {
		return nil
	}
	return disk.RemoveIfExists(s.o.FS, own[n-2].Path)
}
