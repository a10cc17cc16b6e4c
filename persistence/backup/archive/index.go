package archive

import (
	"context"

	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Index caches the metadata of the backups in a directory, so that only new files are opened. It is not safe for concurrent use.
type Index struct {
	cache lineage.Cache
}

// List returns the backups of all ensembles in a directory, sorted by zxid. unreadable has an error for each file that has the backup
// suffix but cannot be read. A missing directory is treated as empty.
func (x *Index) List(fsys disk.FS, dir string) (files []File, unreadable []error, err error) {
	backups, unreadable, err := x.cache.Backups(bucket.Mount(context.Background(), fsys, dir), nil, dir)
	for _, b := range backups {
		files = append(files, File{b.Path, b.Info})
	}
	return files, unreadable, err
}

// List calls Index.List on a new Index.
func List(fsys disk.FS, dir string) (files []File, unreadable []error, err error) {
	return new(Index).List(fsys, dir)
}
