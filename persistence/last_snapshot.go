package persistence

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
)

// LastSnapshot returns the zxid and the modification time of the newest snapshot on disk. It returns false if there is none yet.
func (s *Store) LastSnapshot() (messages.Zxid, time.Time, bool) {
	files, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	if err != nil || len(files) == 0 {
		return 0, time.Time{}, false
	}
	info, err := s.o.FS.Stat(files[0].Path)
	return messages.Zxid(files[0].Zxid), info.ModTime, err == nil
}
