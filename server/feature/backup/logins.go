package backup

import (
	"context"
	"sync/atomic"
	"time"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// searchInterval is how often a member of an empty ensemble asks the others for their backups, until none of them has an earlier one.
	searchInterval = time.Second
	searchTimeout  = 5 * time.Second
	// searchAttempts is the number of searches after which a member that does not respond is ignored.
	searchAttempts = 120
)

// restoreWait decides whether an unknown user may be in a backup that has not been restored yet.
type restoreWait struct {
	env      *feature.Env
	schedule *Schedule
	ruledOut atomic.Int64 // the number of members when none had backups that this ensemble waits for; a new member may have some
	searches int
}

// awaits reports whether this ensemble is still empty, and a member may have the backups of one that it replaces.
func (w *restoreWait) awaits() bool {
	view, now := w.env.View(), time.UnixMilli(w.env.Runtime.Clock.WallMs())
	if view == nil {
		return false
	}
	own := describe(w.env, view.Tree, now)
	return own.empty && !own.restored && (w.elsewhere() || w.schedule.Starting() || len(predecessors(w.schedule.Listed(), own, now)) > 0)
}

// elsewhere reports whether such backups may be on another member's disk.
func (w *restoreWait) elsewhere() bool {
	return !bucket.IsURL(w.env.Config.Backup.Dir) && int64(len(w.env.Members.IDs())) > max(1, w.ruledOut.Load())
}

// search lists the members' backups. A member that does not respond may have some.
func (w *restoreWait) search(ctx context.Context) {
	view, now := w.env.View(), time.UnixMilli(w.env.Runtime.Clock.WallMs())
	if view == nil || !w.elsewhere() {
		return
	}
	own := describe(w.env, view.Tree, now)
	size := int64(len(w.env.Members.IDs()))
	if !own.empty || own.restored {
		w.ruledOut.Store(size)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	w.searches++
	var listed []file.Info
	for _, answer := range members.AskAll[archive.Catalog](ctx, w.env.Members, backupListCall, false) {
		if answer.Err != nil && w.searches < searchAttempts {
			return
		}
		for _, e := range answer.Value.Backups {
			id, _ := archive.ParseEnsemble(e.Ensemble) // 0 if the backup has no id
			listed = append(listed, file.Info{Ensemble: id, Time: e.Time})
		}
	}
	if len(predecessors(listed, own, now)) == 0 {
		w.ruledOut.Store(size)
	}
}
