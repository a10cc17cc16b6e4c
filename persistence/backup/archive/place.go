package archive

import (
	"context"
	"errors"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Suffix is the file name suffix of backups.
const Suffix = lineage.Suffix

// Place specifies where to look for an ensemble's past states: in a backup directory, in a server's own data, or in both.
type Place struct {
	FS      disk.FS
	Backups string             // backup directory or s3:// URL; "" if there is none
	Store   *persistence.Store // if nil, and if several ensembles share Backups, Ensemble must be set
	Upto    messages.Zxid      // the last transaction that Store's server has applied; later log entries are ignored
	// Tree is the server's current state; only its ancestors are used. If Tree is nil, the newest branch of history in the files is
	// followed.
	Tree *tree.Shared
	// Ensemble selects the files of one ensemble in Backups. It is ignored if Store is set.
	Ensemble messages.EnsembleID
	// Keys decrypts the files in Backups, and encrypts new ones. It may be nil.
	Keys *encryption.Keys
	// Memory limits the trees that are built. If it is nil, headroom.Process does.
	Memory *headroom.Budget
}

// ErrShared reports that a backup directory has files of several ensembles, and that Place.Ensemble must select one of them.
var ErrShared = lineage.ErrShared

// ParseEnsemble parses an ensemble id in the form that a Catalog has.
func ParseEnsemble(text string) (messages.EnsembleID, error) {
	id, err := strconv.ParseUint(text, 16, 64)
	if err != nil || id == 0 {
		return 0, errors.New("expected an ensemble id of 16 hexadecimal digits, as troupe backup list shows it")
	}
	return messages.EnsembleID(id), nil
}

// mounted returns the place with a file system that can read and change p.Backups.
func (p Place) mounted() Place {
	p.FS = bucket.Mount(context.Background(), p.FS, p.Backups)
	return p
}

// File is a backup file in a directory.
type File struct {
	Path string
	Info backup.Info
}

// open selects the files that lead to the current state. cache may be nil.
func (p Place) open(cache *lineage.Cache) (*lineage.History, error) {
	return lineage.Open(lineage.Options{
		FS: p.FS, Store: p.Store, Dir: p.Backups, Upto: p.Upto, Tree: p.Tree, Cache: cache, Ensemble: p.Ensemble, Keys: p.Keys,
	})
}
