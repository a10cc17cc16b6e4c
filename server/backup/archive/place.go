package archive

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Suffix ends the names of backups.
const Suffix = lineage.Suffix

// Place says where the states of an ensemble are looked for: in a folder of backups, in a server's own data, or in both.
type Place struct {
	FS      disk.FS
	Backups string             // "": there are none
	Store   *persistence.Store // nil: there is none, and Backups must not be shared by several ensembles
	Upto    messages.Zxid      // the last transaction that the server of Store has applied; what its log has beyond doesn't count
	// Tree is the server's present state, which selects the line of ancestry. If it is nil, the newest line in the files is followed.
	Tree *tree.Shared
}

// File is a backup in a folder.
type File struct {
	Path string
	Info backup.Info
}

// open selects the files that lead to the present state. cache may be nil.
func (p Place) open(cache *lineage.Cache) (*lineage.History, error) {
	return lineage.Open(lineage.Options{FS: p.FS, Store: p.Store, Dir: p.Backups, Upto: p.Upto, Tree: p.Tree, Cache: cache})
}

// load builds the tree of a base.
func (p Place) load(b *lineage.Base, progress func(persistence.Progress)) (*tree.Tree, error) {
	if !b.Backup {
		return persistence.LoadSnapshot(p.FS, b.Path, p.Store.Dir().DatabaseID, progress)
	}
	t, _, err := backup.LoadTree(p.FS, b.Path, func(done, total int64) {
		progress(persistence.Progress{Phase: "snapshot", Done: done, Total: total})
	})
	return t, err
}
