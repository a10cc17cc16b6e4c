package archive

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Suffix is the file name suffix of backups.
const Suffix = lineage.Suffix

// Place specifies where to look for an ensemble's past states: in a backup directory, in a server's own data, or in both.
type Place struct {
	FS      disk.FS
	Backups string             // backup directory; "" if there is none
	Store   *persistence.Store // if nil, Backups must not be shared by several ensembles
	Upto    messages.Zxid      // the last transaction that Store's server has applied; later log entries are ignored
	// Tree is the server's current state; only its ancestors are used. If Tree is nil, the newest branch of history in the files is
	// followed.
	Tree *tree.Shared
}

// File is a backup file in a directory.
type File struct {
	Path string
	Info backup.Info
}

// open selects the files that lead to the current state. cache may be nil.
func (p Place) open(cache *lineage.Cache) (*lineage.History, error) {
	return lineage.Open(lineage.Options{FS: p.FS, Store: p.Store, Dir: p.Backups, Upto: p.Upto, Tree: p.Tree, Cache: cache})
}

// load builds the tree from a snapshot or backup.
func (p Place) load(b *lineage.Base, progress func(persistence.Progress)) (*tree.Tree, error) {
	if !b.Backup {
		return persistence.LoadSnapshot(p.FS, b.Path, p.Store.Dir().DatabaseID, progress)
	}
	t, _, err := backup.LoadTree(p.FS, b.Path, func(done, total int64) {
		progress(persistence.Progress{Phase: "snapshot", Done: done, Total: total})
	})
	return t, err
}
