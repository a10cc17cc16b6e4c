package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// backupListCall returns a member's archive.Catalog. Its argument specifies whether to determine the ranges.
const backupListCall = "backup-list"

// backupListRoute responds with an archive.Catalog; ?ranges adds the ranges that a point-in-time restore covers. The leader provides
// the catalog, because it saves the scheduled backups and performs restores. If it cannot, this server lists its own backup.dir.
func (a *Server) backupListRoute(w http.ResponseWriter, r *http.Request) {
	withRanges, err := flag(r.URL.Query(), "ranges")
	if err != nil {
		a.fail(w, http.StatusBadRequest, err)
		return
	}
	w, release, ok := a.acquireSlot(a.slots.history, w, r)
	if !ok {
		return
	}
	defer release()
	var leaderErr error
	if _, member := a.env.Ensemble(); member {
		var c *archive.Catalog
		c, leaderErr = members.CallLeader(r.Context(), a.leaderID, func(ctx context.Context, id messages.ServerID) (*archive.Catalog, error) {
			switch id {
			case 0:
				return nil, members.Transient(errors.New("the ensemble has no leader"))
			case a.env.Members.Self():
				return a.catalog(ctx, withRanges)
			}
			return members.Ask[*archive.Catalog](ctx, a.env.Members, id, backupListCall, withRanges)
		})
		if leaderErr == nil {
			a.addOtherMembers(r.Context(), c)
			a.writeJSON(w, http.StatusOK, c)
			return
		}
		if a.leaderID() == a.env.Members.Self() { // a second attempt would wait for a hung location again
			a.fail(w, http.StatusInternalServerError, leaderErr)
			return
		}
	}
	c, err := a.catalog(r.Context(), withRanges)
	if err != nil {
		a.fail(w, http.StatusInternalServerError, err)
		return
	}
	if leaderErr != nil {
		c.Problems = append(c.Problems,
			fmt.Sprintf("the directory and the ranges are those of server %d, not those of the leader: %v", c.Server, leaderErr))
		a.addOtherMembers(r.Context(), c)
	}
	a.writeJSON(w, http.StatusOK, c)
}

// otherListsTimeout limits the wait for the other members' catalogs. The console waits eight seconds for the whole list.
const otherListsTimeout = 5 * time.Second

// addOtherMembers adds the backups that only other members have, because they saved them on their own disks as earlier leaders. A name is
// listed once, so that it identifies the file to restore.
func (a *Server) addOtherMembers(ctx context.Context, c *archive.Catalog) {
	if bucket.IsURL(c.Dir) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, otherListsTimeout)
	defer cancel()
	for _, other := range members.AskAll[archive.Catalog](ctx, a.env.Members, backupListCall, false) {
		if other.Err != nil && other.ID != c.Server {
			c.Problems = append(c.Problems, fmt.Sprintf("cannot list the backups on server %d: %s", other.ID,
				members.Problem(other.Err, otherListsTimeout)))
		}
		for _, e := range other.Value.Backups {
			if other.ID != c.Server && indexOfBackup(c, path.Base(e.File)) < 0 {
				e.Server = other.ID
				c.Backups = append(c.Backups, e)
			}
		}
	}
	slices.SortStableFunc(c.Backups, func(x, y archive.Entry) int { return x.Time.Compare(y.Time) })
}

func indexOfBackup(c *archive.Catalog, name string) int {
	return slices.IndexFunc(c.Backups, func(e archive.Entry) bool { return path.Base(e.File) == name })
}

// leaderID returns this server's leader, or 0 if it has none.
func (a *Server) leaderID() messages.ServerID {
	s, _ := a.env.Ensemble()
	return s.Leader
}

// catalog lists this server's backup.dir. It works while the server is not serving, too.
func (a *Server) catalog(ctx context.Context, withRanges bool) (*archive.Catalog, error) {
	place := archive.Place{FS: a.env.FS, Backups: a.env.Config.Backup.Dir, Store: a.env.Store, Upto: lineage.Unlimited, Keys: a.env.BackupKeys}
	view := a.env.View()
	if view != nil {
		place.Upto, place.Tree = view.LastZxid(), view.Tree
	}
	c, err := place.Catalog(ctx, withRanges && view != nil) // only a serving member knows which part of its log is committed
	if err != nil {
		return nil, err
	}
	c.Server = a.env.Members.Self()
	for _, f := range feature.FindingsOf(&a.env.Features) {
		if f.Code == "backup_failing" {
			c.Problems = append(c.Problems, "recent writes may be only in the servers' own logs, and not in backup.dir, because "+f.Text)
		}
	}
	return c, nil
}

// registerBackupListCall lets other members list and read this server's backups.
func (a *Server) registerBackupListCall() {
	a.env.Members.Handle(backupFileCall, a.serveBackupFile)
	members.HandleJSON(a.env.Members, backupListCall, func(ctx context.Context, withRanges bool) (*archive.Catalog, error) {
		if withRanges { // the headers alone are cheap, and the caller may hold this server's last slot
			if err := a.slots.history.acquire(ctx); err != nil {
				return nil, err
			}
			defer a.slots.history.release()
		}
		return a.catalog(ctx, withRanges)
	})
}
