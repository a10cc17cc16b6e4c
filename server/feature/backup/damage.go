package backup

import (
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// The leader copies a damaged segment again if its own log still has it. For any other damage it saves a new backup, and only then removes
// the damaged data. Until then, a restore reports the damage instead of returning an older state.

// filesToVerify returns the files that a restore of the newest state reads. They include the newest scheduled backup and the log after it,
// even if a manual backup is newer, because its owner may remove that at any time.
func (s *Schedule) filesToVerify(fsys disk.FS, h *lineage.History) (files []storedFile) {
	own := scheduled(h.Backups, s.o.Now())
	if len(own) == 0 || s.o.VerifyRate == 0 || !s.o.Leads() {
		return nil
	}
	add := func(f storedFile) {
		var err error
		if f.stat, err = storedStat(fsys, f.path); err == nil {
			files = append(files, f)
		}
	}
	base := own[len(own)-1]
	newest := h.Backups[len(h.Backups)-1]
	add(storedFile{path: base.Path})
	if newest.Path != base.Path {
		add(storedFile{path: newest.Path})
	}
	for _, l := range h.Archived {
		for _, segment := range h.SegmentsAfter(l, base.Info.Zxid) {
			add(storedFile{path: segment.Path, first: segment.First, directory: l.Directory})
		}
	}
	return files
}

// recopyDamaged replaces the damaged copies of this server's log, and reports whether a backup must replace other files now. Such backups
// have a pause between them, in case the storage damages each one.
func (s *Schedule) recopyDamaged(place archive.Place, h *lineage.History, now time.Time) (needsBackup bool) {
	for _, f := range s.verifier.damaged() {
		if f.directory != h.Own.Directory || f.recopied || place.Recopy(h, f.path, f.first) != nil {
			needsBackup = true
			continue
		}
		s.o.Log.Warn().Err(f.problem).Str("file", f.path).Msg("replaced a damaged file of the archived log with a new copy")
		s.verifier.update(f, func(f *storedFile) {
			f.problem = nil
			f.recopied = true
		})
	}
	return needsBackup && now.Sub(s.replacedAt).Abs() >= s.pause
}

// removeDamaged removes the damaged data that the new backup with the path saved has replaced. It keeps the intact start of a segment, a
// manual backup, and a file that is only unreadable.
func (s *Schedule) removeDamaged(place archive.Place, damaged []storedFile, saved string) error {
	for _, f := range damaged {
		var err error
		switch {
		case !errors.Is(f.problem, disk.ErrDamaged) || f.path == saved:
		case f.first != 0:
			s.noteShortened()
			err = place.Shorten(f.path, f.intact)
		case s.isScheduledName(path.Base(f.path)):
			err = disk.RemoveIfExists(place.FS, f.path)
		}
		s.o.Log.Warn().Err(f.problem).Str("file", f.path).Str("backup", saved).Msg("replaced a damaged file with a new backup")
		s.verifier.update(f, func(f *storedFile) { f.problem = nil })
		s.replacedAt = s.o.Now()
		if err != nil {
			return fmt.Errorf("remove damaged data: %w", err)
		}
	}
	return nil
}

// Damage returns an error if a file that a restore needs is damaged or unreadable, and has not been replaced yet.
func (s *Schedule) Damage() error {
	damaged := s.verifier.damaged()
	if len(damaged) == 0 {
		return nil
	}
	return fmt.Errorf("%s is damaged or unreadable, and the leader has not replaced it yet", damaged[0].path)
}
