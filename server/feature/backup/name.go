package backup

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// FileName returns the default name of a backup. It contains the time in UTC, so that names sort chronologically, and the zxid. A
// possibly incomplete backup has a different prefix, so that a pattern for complete backups does not match it.
func FileName(i file.Info) string {
	if i.Incomplete {
		return fileName("incomplete-", i, "")
	}
	return fileName("troupe-", i, "")
}

// scheduledPrefix is the name prefix of scheduled backups. The schedule never removes other files.
const scheduledPrefix = "scheduled-"

// scheduledName returns the file name of a scheduled backup. The name includes the ensemble id (or the data directory's id if there is
// none), because two ensembles may save the same zxid in the same second.
func scheduledName(i file.Info, store *persistence.Store) string {
	return fileName(scheduledPrefix, i, ownerOf(i.Ensemble, store)+"-")
}

// temporaryName returns the name of a scheduled backup while it is written, without disk.TempSuffix. The name includes the writer, so that
// a server recognizes its own leftovers.
func temporaryName(i file.Info, store *persistence.Store) string {
	return fileName(scheduledPrefix, i, writerOf(i.Ensemble, store)+"-")
}

// isScheduledName reports whether a name is that of one of this ensemble's scheduled backups, finished or not.
func (s *Schedule) isScheduledName(name string) bool {
	return strings.HasPrefix(name, scheduledPrefix) && strings.Contains(name, "-"+ownerOf(s.o.Store.EnsembleID(), s.o.Store)+"-")
}

// writeTestName returns the name of the object with which the leader tests a bucket.
func (s *Schedule) writeTestName() string {
	return "write-test-" + ownerOf(s.o.Store.EnsembleID(), s.o.Store) + disk.TempSuffix
}

// isSegmentCopy reports whether a name is that of a plain or encrypted log segment.
func isSegmentCopy(name string) bool {
	_, ok := disk.ParseNumberedName("log.", strings.TrimSuffix(name, encryption.Suffix))
	return ok
}

func writerOf(ensemble messages.EnsembleID, store *persistence.Store) string {
	return ownerOf(ensemble, store) + "-" + messages.DirectoryID(store.Dir().DatabaseID).String()
}

func ownerOf(ensemble messages.EnsembleID, store *persistence.Store) string {
	if ensemble == 0 {
		return messages.DirectoryID(store.Dir().DatabaseID).String()
	}
	return ensemble.String()
}

func fileName(prefix string, i file.Info, owner string) string {
	return fmt.Sprintf("%s%s-%s%v%s", prefix, i.Time.UTC().Format("20060102T150405Z"), owner, i.Zxid, archive.Suffix)
}
