package backup

import (
	"path"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// shareDirectories lets members with other user ids add and remove archived logs, if their group may write to the backup directory. It
// also covers directories that lack the group's permission. Only the owner of a directory can do that, so every member tries.
func (s *Schedule) shareDirectories() {
	if bucket.IsURL(s.o.Dir) {
		return
	}
	logs := path.Join(s.o.Dir, lineage.LogsName)
	disk.InheritGroupWrite(s.o.FS, logs)
	names, _ := s.o.FS.ReadDir(logs) // the listing reports any error
	for _, name := range names {
		if strings.HasPrefix(name, messages.DirectoryID(s.o.Store.Dir().DatabaseID).String()) {
			disk.InheritGroupWrite(s.o.FS, path.Join(logs, name))
		}
	}
}
