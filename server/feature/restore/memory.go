package restore

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// LoadUpload builds the tree of an uploaded backup that is stored in a temporary file; see archive.Place.Load.
func LoadUpload(ctx context.Context, fsys disk.FS, name, top string) (*tree.Tree, file.Info, error) {
	t, info, err := archive.Place{FS: fsys}.Load(ctx, name, top)
	if err != nil && !errors.Is(err, headroom.ErrInsufficient) {
		err = AboutSent(err, name)
	}
	return t, info, BuildError(http.StatusBadRequest, err)
}

// BuildError gives the failure to build an earlier state a status, or returns nil. A lack of memory gets its own status and a remedy.
func BuildError(status int, err error) error {
	if errors.Is(err, headroom.ErrInsufficient) {
		return problem(http.StatusInsufficientStorage, fmt.Errorf("%w on this server: wait for other restores to finish, restore smaller "+
			"subtrees one by one, or add memory", err))
	}
	return problem(status, err)
}
