package archive

import (
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Index knows what is in the backups of a folder, and opens only those that are new. One goroutine uses it.
type Index struct {
	cache lineage.Cache
}

// List finds the backups of all ensembles in a folder, sorted by zxid. unreadable tells of others that have their suffix. A folder that is
// missing has none.
func (x *Index) List(fsys disk.FS, dir string) (files []File, unreadable []error, err error) {
	backups, unreadable, err := x.cache.Backups(fsys, dir)
	for _, b := range backups {
		files = append(files, File{b.Path, b.Info})
	}
	return files, unreadable, err
}

// List is that of a new Index.
func List(fsys disk.FS, dir string) (files []File, unreadable []error, err error) {
	return new(Index).List(fsys, dir)
}
