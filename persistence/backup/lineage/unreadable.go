package lineage

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// generatedName matches the name of a scheduled backup or the default name of a manual one. It captures the time, the ensemble id of a
// scheduled backup, and the zxid.
var generatedName = regexp.MustCompile(`^(?:scheduled-(\w+)-([0-9a-f]{16})|troupe-\w+)-0x([0-9a-f]+)\.backup(?:\.age)?$`)

// infoFromName returns what the name of a backup shows. Only a scheduled backup gets an ensemble id. An unknown zxid is Unlimited.
func infoFromName(name string) backup.Info {
	parts := generatedName.FindStringSubmatch(name)
	if parts == nil {
		return backup.Info{Zxid: Unlimited}
	}
	at, _ := time.Parse("20060102T150405Z", parts[1])
	ensemble, _ := strconv.ParseUint(parts[2], 16, 64)
	zxid, _ := strconv.ParseUint(parts[3], 16, 64)
	return backup.Info{Time: at, Ensemble: messages.EnsembleID(ensemble), Zxid: messages.Zxid(zxid)}
}

// Locked is a backup that no key decrypts. Its Path is only its name, and its Info has only what that shows.
type Locked struct {
	Backup
	Err error
}

// Locked returns the locked backups of the last listing that may belong to an ensemble, or to any ensemble if the id is 0. The owner of a
// manual backup is unknown, so these are included only on request.
func (c *Cache) Locked(ensemble messages.EnsembleID, manual bool) (locked []Locked) {
	for _, name := range slices.Sorted(maps.Keys(c.backups)) {
		err := c.backups[name].err
		if !errors.Is(err, encryption.ErrKey) {
			continue
		}
		info := infoFromName(name)
		if (info.Ensemble == 0 && manual) || (info.Ensemble != 0 && (ensemble == 0 || info.Ensemble == ensemble)) {
			locked = append(locked, Locked{Backup{Path: name, Info: info}, err})
		}
	}
	return locked
}

// LockedBackups returns this ensemble's locked backups. A server does not depend on manual backups, so they count only without a Store.
func (h *History) LockedBackups() []Locked { return h.o.Cache.Locked(h.ensemble, h.o.Store == nil) }

// DamagedBackups returns this ensemble's scheduled backups that cannot be opened because of damage. Info has only what the name shows.
func (h *History) DamagedBackups() (damaged []Backup) {
	for name, cached := range h.o.Cache.backups {
		invalid := errors.Is(cached.err, disk.ErrDamaged) || errors.Is(cached.err, backup.ErrNoBackup)
		if info := infoFromName(name); invalid && info.Ensemble != 0 && info.Ensemble == h.ensemble {
			damaged = append(damaged, Backup{Path: bucket.Join(h.o.Dir, name), Info: info})
		}
	}
	return damaged
}

// KeyError returns the error for one of this ensemble's files that no key decrypts, or nil if there is none.
func (h *History) KeyError() error {
	if locked := h.LockedBackups(); len(locked) > 0 {
		return locked[len(locked)-1].Err
	}
	for _, l := range h.Archived {
		for _, s := range slices.Backward(l.skipped) {
			if errors.Is(s.err, encryption.ErrKey) {
				return s.err
			}
		}
	}
	return nil
}

// UnreadableAfter returns the error for a file of this ensemble that was skipped and may hold a state later than zxid, or nil. Such a
// file is a locked or scheduled backup whose name does not rule that out, the newest segment of an archived log, or a whole archived log.
// In a shared directory, the latter counts only if its server has saved one of the backups, because it may belong to another ensemble.
func (h *History) UnreadableAfter(zxid messages.Zxid) error {
	for _, locked := range h.LockedBackups() {
		if locked.Info.Ensemble == 0 && locked.Info.Zxid > zxid {
			return fmt.Errorf("a manual backup may be later (move it away if it is not): %w", locked.Err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(h.o.Cache.backups)) {
		info := infoFromName(name)
		unreadable := h.o.Cache.backups[name].err
		if unreadable != nil && info.Ensemble != 0 && info.Ensemble == h.ensemble && info.Zxid > zxid {
			return fmt.Errorf("a later backup cannot be read: %w", unreadable)
		}
	}
	for _, l := range h.Archived {
		for _, s := range l.skipped {
			if !errors.Is(s.err, fs.ErrNotExist) && s.newest && !h.continuesAfter(l.Directory, s.last) {
				return s.err
			}
		}
	}
	for _, directory := range slices.Sorted(maps.Keys(h.unreadableLogs)) {
		if !h.shared || slices.ContainsFunc(h.Backups, func(b Backup) bool { return b.directory == directory }) {
			return h.unreadableLogs[directory]
		}
	}
	return nil
}

// continuesAfter reports whether a server has archived a readable segment that starts after a zxid, in any of its directories.
func (h *History) continuesAfter(directory messages.DirectoryID, zxid messages.Zxid) bool {
	return slices.ContainsFunc(h.Archived, func(l *Log) bool {
		return l.Directory == directory && len(l.Segments) > 0 && l.Segments[len(l.Segments)-1].First > zxid
	})
}

// BoundsUnreadable reports whether segment i is the last proof that the log's unreadable segments do not hold the newest state.
func (l *Log) BoundsUnreadable(i int) bool { return i == len(l.Segments)-1 && len(l.skipped) > 0 }
