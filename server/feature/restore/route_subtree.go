package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// PutBack restores a deleted subtree.
var PutBack = adminport.Endpoint[UndeleteRequest, Undeletion]{Pattern: "POST /undelete", JSONErrors: true}

// UndeleteRequest is the request of PutBack.
type UndeleteRequest struct {
	Path   string        `param:"path"`
	As     string        `param:"as"`            // restore it at this path
	At     string        `param:"at"`            // use its state immediately after this zxid
	Zxid   messages.Zxid `param:"zxid" empty:""` // of the deletion; a later one is refused
	DryRun bool          `param:"dry_run" empty:"true"`
}

// Undeletion is one line of the /undelete response. The last line has Finished or Error set.
type Undeletion struct {
	Path      string   `json:"path"`
	As        string   `json:"as"`      // the destination path
	AtZxid    string   `json:"at_zxid"` // the zxid of the deletion, or the requested zxid
	DeletedMs int64    `json:"deleted_ms,omitempty"`
	Session   string   `json:"deleted_by_session,omitempty"`
	User      string   `json:"deleted_by_user,omitempty"` // set in a dry run, if it is known
	Notes     []string `json:"notes,omitempty"`           // see history.Subtree
	Undeleted
	DryRun   bool   `json:"dry_run"`
	Finished bool   `json:"finished"`
	Error    string `json:"error,omitempty"`
}

const (
	servingTimeout   = 30 * time.Second // timeout for the server to resume serving, as after a leader change
	progressInterval = time.Second      // time between progress reports of a long operation
)

// optionalZxid parses a parameter that may be empty.
func optionalZxid(name, text string) (messages.Zxid, error) {
	zxid, err := adminport.ParseZxid(text)
	if err != nil && text != "" {
		return 0, feature.Failf(http.StatusBadRequest, "invalid %s %q: %w", name, text, err)
	}
	return zxid, nil
}

func (s *Service) undelete(c *feature.Call, q UndeleteRequest, send func(...Undeletion) error) error {
	out := Undeletion{Path: q.Path, As: cmp.Or(q.As, q.Path), DryRun: q.DryRun}
	at, err := optionalZxid("at", q.At)
	if err := cmp.Or(checkPath("path", q.Path), err, checkPath("as", out.As)); err != nil {
		return err
	}
	from, err := s.openHistory(c, s.putBacks)
	if err != nil {
		return err
	}
	found, err := findSubtree(c.Context(), from, out.Path, at, q.Zxid)
	if err != nil {
		return err
	}
	out.AtZxid = found.At.String()
	out.DeletedMs = found.TimeMs
	out.Notes = found.Notes
	if found.Session != 0 {
		out.Session = found.Session.String()
	}
	if found.Session != 0 && out.DryRun {
		deletion := history.Change{Session: found.Session, TimeMs: found.TimeMs}
		name, _ := s.authors(c.Context(), []messages.SessionID{found.Session})
		name(&deletion)
		out.User = deletion.User
	}
	out.Error = s.putBack(c, "undelete", q.DryRun, func(t Target, due func() bool) (err error) {
		out.Undeleted, err = Undelete(c.Context(), t, found, out.As, q.DryRun, func(u Undeleted) {
			out.Undeleted = u
			if due() {
				_ = send(out) // a failure cancels the request
			}
		})
		return err
	})
	out.Finished = out.Error == ""
	return send(out)
}

// putBack runs and audits an operation with superuser access to this ensemble, and returns the text of its error. A dry run gets no
// client. due reports whether it is time for a line of progress.
func (s *Service) putBack(c *feature.Call, operation string, dryRun bool, run func(t Target, due func() bool) error) (failure string) {
	t := Target{Read: func(f func(*tree.Tree)) error { return s.readTree(c.Context(), f) }}
	if !s.env.Config.Client.KeeperCompatible { // Keeper's clients have a higher limit
		t.MaxRequest = int(s.env.Config.Limits.FrameMax)
	}
	if !dryRun {
		defer func() { c.Audit(operation, failure != "") }()
		ids := append(slices.Clone(c.Caller.IDs), messages.Identity{Scheme: messages.SchemeSuper})
		ctx, cancel := context.WithTimeout(c.Context(), servingTimeout)
		defer cancel()
		var err error
		if t.Client, err = s.env.Connect(ctx, c.Caller.Address, ids); err != nil {
			return "this server is not serving clients; try another member: " + err.Error()
		}
		defer t.Client.Close()
	}
	reported := time.Now()
	due := func() bool {
		if time.Since(reported) < progressInterval {
			return false
		}
		reported = time.Now()
		return true
	}
	if err := run(t, due); err != nil {
		return err.Error()
	}
	return ""
}

// readTree waits until the server is serving and then calls f with the tree.
func (s *Service) readTree(ctx context.Context, f func(*tree.Tree)) error {
	for start := time.Now(); ; {
		if v := s.env.View(); v != nil {
			v.Tree.Read(f)
			return nil
		}
		if time.Since(start) > servingTimeout {
			return errors.New("this server stopped serving; repeat the request on another member")
		}
		if err := sleep.For(ctx, progressInterval/10); err != nil {
			return err
		}
	}
}

// ReplaceSubtree restores a subtree of the running ensemble. Sessions are kept.
var ReplaceSubtree = adminport.Endpoint[SubtreeRequest, SubtreeRestore]{Pattern: "POST /restore/subtree", JSONErrors: true}

// SubtreeRequest is the request of ReplaceSubtree.
type SubtreeRequest struct {
	Path   string `param:"path"`
	DryRun bool   `param:"dry_run" empty:"true"`
	Selection
}

// SubtreeRestore is one line of the /restore/subtree response. The last line has Finished or Error set.
type SubtreeRestore struct {
	Difference
	DryRun   bool   `json:"dry_run"`
	Finished bool   `json:"finished"`
	Error    string `json:"error,omitempty"`
}

func (s *Service) replaceSubtree(c *feature.Call, q SubtreeRequest, send func(...SubtreeRestore) error) error {
	if err := checkPath("path", q.Path); err != nil {
		return err
	}
	if err := c.Acquire(s.putBacks, feature.MaxQueryLag); err != nil {
		return err
	}
	then, err := s.selectedTree(c, q)
	if err != nil {
		return BuildError(http.StatusBadRequest, err)
	}
	out := SubtreeRestore{DryRun: q.DryRun}
	out.Error = s.putBack(c, "restoreSubtree", q.DryRun, func(t Target, due func() bool) (err error) {
		if q.DryRun {
			out.Difference, err = Compare(c.Context(), t, q.Path, then)
			s.decodeDetails(c.Context(), out.Difference.Details, then)
			return err
		}
		out.Difference, err = RestoreSubtree(c.Context(), t, q.Path, then, func(d Difference) {
			if due() {
				_ = send(SubtreeRestore{Difference: d}) // a failure cancels the request
			}
		})
		return err
	})
	out.Finished = out.Error == ""
	return send(out)
}

// selectedTree builds the subtree for the requested point in time, or from the named or uploaded backup.
func (s *Service) selectedTree(c *feature.Call, q SubtreeRequest) (*tree.Tree, error) {
	stored, err := s.open(c, q.Selection)
	when := archive.When{Part: archive.Part{Top: q.Path}}
	switch {
	case err != nil:
		return nil, feature.Fail(http.StatusBadRequest, err)
	case stored != nil:
		defer stored.Close()
		return s.receivedTree(c.Context(), stored, q.Path)
	case q.AtZxid != "":
		if when.Zxid, err = optionalZxid("at_zxid", q.AtZxid); err != nil {
			return nil, err
		}
	case q.At != nil:
		when.Time = *q.At
	default:
		return s.receivedTree(c.Context(), c.Upload(), q.Path)
	}
	now := s.env.View()
	if now == nil {
		return nil, errNotServing
	}
	state, err := archive.TreeAt(c.Context(), s.backups.Place(now), when, nil)
	if err != nil {
		return nil, err
	}
	return state.Tree, nil
}

// subtreeDiskReserve is the number of bytes that an uploaded backup must leave free on disk.
const subtreeDiskReserve = 256 << 20

var subtreeFiles atomic.Int64 // numbers the files of uploaded backups

// receivedTree writes an uploaded backup to disk, where it can be verified, and builds its subtree at top.
func (s *Service) receivedTree(ctx context.Context, body io.Reader, top string) (*tree.Tree, error) {
	dir := s.env.Store.Dir().SnapshotDir
	free, err := s.env.FS.Free(dir)
	if err != nil {
		return nil, err
	}
	name := path.Join(dir, fmt.Sprintf("subtree-%d%s", subtreeFiles.Add(1), disk.TempSuffix))
	f, err := disk.CreateFresh(s.env.FS, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = disk.RemoveIfExists(s.env.FS, name) }()
	available := max(free-subtreeDiskReserve, 0)
	n, err := io.Copy(&disk.SteadyWriter{File: f}, io.LimitReader(body, available+1))
	if err = cmp.Or(err, f.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	if n > available {
		return nil, fmt.Errorf("%s has only %s free, which is not enough for the backup: free up space or use another member",
			dir, text.FormatSize(free))
	}
	then, _, err := LoadUpload(ctx, s.env.FS, name, top)
	return then, err
}
