package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// backupListCall returns a member's archive.Catalog. Its argument specifies whether to determine the ranges.
const backupListCall = "backup-list"

// List returns the catalog of the leader, because it saves the scheduled backups and performs restores. If the leader cannot provide it,
// the server lists its own backup.dir.
var List = adminport.Endpoint[ListRequest, *archive.Catalog]{Pattern: "GET /backups", JSONErrors: true}

// ListRequest is the request of List.
type ListRequest struct {
	Ranges bool `param:"ranges" empty:"true"` // add the ranges that a point-in-time restore covers
}

func (s *Service) list(call *feature.Call, q ListRequest) (*archive.Catalog, error) {
	if err := call.Acquire(s.HistorySlots, feature.MaxQueryLag); err != nil {
		return nil, err
	}
	var leaderErr error
	if _, member := s.env.Ensemble(); member {
		var c *archive.Catalog
		c, leaderErr = members.CallLeader(call.Context(), s.leaderID, func(ctx context.Context, id messages.ServerID) (*archive.Catalog, error) {
			switch id {
			case 0:
				return nil, members.Transient(errors.New("the ensemble has no leader"))
			case s.env.Members.Self():
				return s.catalog(ctx, q.Ranges)
			}
			return members.Ask[*archive.Catalog](ctx, s.env.Members, id, backupListCall, q.Ranges)
		})
		if leaderErr == nil {
			s.addOtherMembers(call.Context(), c)
			return c, nil
		}
		if s.leaderID() == s.env.Members.Self() { // a second attempt would wait for a hung location again
			return nil, leaderErr
		}
	}
	c, err := s.catalog(call.Context(), q.Ranges)
	if err == nil && leaderErr != nil {
		c.Problems = append(c.Problems,
			fmt.Sprintf("the directory and the ranges are those of server %d, not those of the leader: %v", c.Server, leaderErr))
		s.addOtherMembers(call.Context(), c)
	}
	return c, err
}

// otherListsTimeout limits the wait for the other members' catalogs. The console waits eight seconds for the whole list.
const otherListsTimeout = 5 * time.Second

// addOtherMembers adds the backups that only other members have, because they saved them on their own disks as earlier leaders. A name is
// listed once, so that it identifies the file to restore.
func (s *Service) addOtherMembers(ctx context.Context, c *archive.Catalog) {
	if bucket.IsURL(c.Dir) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, otherListsTimeout)
	defer cancel()
	for _, other := range members.AskAll[archive.Catalog](ctx, s.env.Members, backupListCall, false) {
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
func (s *Service) leaderID() messages.ServerID {
	status, _ := s.env.Ensemble()
	return status.Leader
}

// Place returns the location of this server's backups and logs. view is nil if the server is not serving.
func (s *Service) Place(view *actors.View) archive.Place {
	place := archive.Place{FS: s.env.FS, Backups: s.env.Config.Backup.Dir, Store: s.env.Store, Upto: lineage.Unlimited, Keys: s.Keys}
	if view != nil {
		place.Upto, place.Tree = view.LastZxid(), view.Tree
	}
	return place
}

// catalog lists this server's backup.dir. It works while the server is not serving, too.
func (s *Service) catalog(ctx context.Context, withRanges bool) (*archive.Catalog, error) {
	view := s.env.View()
	place := s.Place(view)
	c, err := place.Catalog(ctx, withRanges && view != nil) // only a serving member knows which part of its log is committed
	if err != nil {
		return nil, err
	}
	c.Server = s.env.Members.Self()
	if s.Schedule != nil {
		for _, f := range s.Schedule.Findings() {
			c.Problems = append(c.Problems, "recent writes may be only in the servers' own logs, and not in backup.dir, because "+f.Text)
		}
	}
	return c, nil
}

func (s *Service) serveCatalog(ctx context.Context, withRanges bool) (*archive.Catalog, error) {
	if withRanges { // the headers alone are cheap, and the caller may hold this server's last slot
		if err := s.HistorySlots.Acquire(ctx); err != nil {
			return nil, err
		}
		defer s.HistorySlots.Release()
	}
	return s.catalog(ctx, withRanges)
}
