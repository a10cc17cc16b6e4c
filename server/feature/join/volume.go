package join

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server/config"
)

// CheckDataVolume returns an error if a server that is about to join has a transaction log but no data directory. The store would refuse
// that too, but only after the join. Until then the server would appear to have lost its data, and a recovery would give up its log.
func CheckDataVolume(fsys disk.FS, c *config.Config) error {
	data := c.Data
	own, log := path.Join(data.Dir, "troupe"), path.Join(data.LogDir, "troupe", "log")
	if _, err := fsys.Stat(own); !errors.Is(err, fs.ErrNotExist) || data.SnapTrustEmpty {
		return nil
	}
	if segments, _ := txnlog.ListSegments(fsys, log); len(segments) == 0 { // the store reports an unreadable directory
		return nil
	}
	return fmt.Errorf("%s: %w, but there is a transaction log in %s; mount the disk of dataDir. If that disk is permanently lost, wait "+
		"until the other members have a leader, and then move the log away. If no member has the data, set snapshot.trust.empty=true to "+
		"start from the log alone", own, persistence.ErrSnapshotMissing, log)
}
