package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/internal/access"
)

func writeAnswer(w io.Writer, answer any) error { return json.NewEncoder(w).Encode(answer) }

// Undeletion is one line of the /undelete response. The last line has Finished or Error set.
type Undeletion struct {
	Path      string `json:"path"`
	As        string `json:"as"`      // the destination path
	AtZxid    string `json:"at_zxid"` // the zxid of the deletion, or the requested zxid
	DeletedMs int64  `json:"deleted_ms,omitempty"`
	Session   string `json:"deleted_by_session,omitempty"`
	User      string `json:"deleted_by_user,omitempty"` // set in a dry run, if it is known
	restore.Undeleted
	DryRun   bool   `json:"dry_run"`
	Finished bool   `json:"finished"`
	Error    string `json:"error,omitempty"`
}

const (
	servingTimeout   = 30 * time.Second // timeout for the server to resume serving, as after a leader change
	progressInterval = time.Second      // time between progress reports of a long operation
)

// undeleteRoute restores a deleted subtree and reports progress as JSON lines:
//
//	POST /undelete?path=/app&dry_run=true    only reports what would be done
//	POST /undelete?path=/app&as=/app-old     restores it at another path
//	POST /undelete?path=/app&at=0x100000005  as it was immediately after a transaction
func (a *Server) undeleteRoute(w http.ResponseWriter, r *http.Request) {
	q, err := historyQuery(r)
	v := r.URL.Query()
	out := Undeletion{Path: q.Path, As: q.Path}
	if err == nil && v.Get("at") != "" {
		q.Since, err = parseZxid("at", v.Get("at"))
	}
	if as := v.Get("as"); err == nil && as != "" {
		if out.As = as; !messages.ValidPath(as) {
			err = fmt.Errorf("as: invalid path %q", as)
		}
	}
	if err == nil {
		out.DryRun, err = flag(v, "dry_run")
	}
	if err != nil {
		a.fail(w, http.StatusBadRequest, err)
		return
	}
	a.withHistory(a.slots.putBacks, w, r, func(w http.ResponseWriter, from history.Source) { a.undelete(w, r, from, q.Since, out) })
}

func (a *Server) undelete(w http.ResponseWriter, r *http.Request, from history.Source, at messages.Zxid, out Undeletion) {
	found, err := history.Find(r.Context(), from, out.Path, at)
	if err != nil {
		a.failBuild(w, http.StatusNotFound, err)
		return
	}
	out.AtZxid, out.DeletedMs = found.At.String(), found.TimeMs
	if found.Session != 0 {
		out.Session = found.Session.String()
	}
	if found.Session != 0 && out.DryRun {
		deletion := history.Change{Session: found.Session, TimeMs: found.TimeMs}
		name, _ := a.authors(r.Context(), []messages.SessionID{found.Session})
		name(&deletion)
		out.User = deletion.User
	}
	err = a.putBack(w, r, "undelete", out.DryRun, func(t restore.Target, report func(any)) (err error) {
		out.Undeleted, err = restore.Undelete(r.Context(), t, found, out.As, out.DryRun, func(u restore.Undeleted) {
			out.Undeleted = u
			report(&out)
		})
		return err
	})
	if out.Finished = err == nil; err != nil {
		out.Error = err.Error()
	}
	_ = writeAnswer(w, out)
}

// failBuild reports that an earlier state could not be built.
func (a *Server) failBuild(w http.ResponseWriter, status int, err error) {
	failure, _ := errors.AsType[*restore.Error](restore.BuildError(status, err))
	a.fail(w, failure.Status, failure)
}

// putBack runs and audits an operation with superuser access to this ensemble. A dry run gets no client. report sends a line of progress
// if one is due.
func (a *Server) putBack(
	w http.ResponseWriter, r *http.Request, operation string, dryRun bool, run func(t restore.Target, report func(any)) error,
) (err error) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	t := restore.Target{Read: func(f func(*tree.Tree)) error { return a.readTree(r.Context(), f) }}
	if !a.env.Config.Client.KeeperCompatible { // Keeper's clients have a higher limit
		t.MaxRequest = int(a.env.Config.Limits.FrameMax)
	}
	if !dryRun {
		caller := access.CallerOf(r.Context())
		defer func() { a.env.Audit.Operator(caller.IDs, caller.Address, operation, err != nil) }()
		ids := append(slices.Clone(caller.IDs), messages.Identity{Scheme: messages.SchemeSuper})
		ctx, cancel := context.WithTimeout(r.Context(), servingTimeout)
		defer cancel()
		if t.Client, err = a.env.Connect(ctx, caller.Address, ids); err != nil {
			return fmt.Errorf("this server is not serving clients; try another member: %w", err)
		}
		defer t.Client.Close()
	}
	reported := time.Now()
	return run(t, func(line any) {
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			_ = writeAnswer(w, line)
			_ = http.NewResponseController(w).Flush()
		}
	})
}

// readTree waits until the server is serving and then calls f with the tree.
func (a *Server) readTree(ctx context.Context, f func(*tree.Tree)) error {
	for start := time.Now(); ; {
		if v := a.env.View(); v != nil {
			v.Tree.Read(f)
			return nil
		}
		if time.Since(start) > servingTimeout {
			return errors.New("this server stopped serving; repeat the request on another member")
		}
		select {
		case <-time.After(progressInterval / 10):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// SubtreeRestore is one line of the /restore/subtree response. The last line has Finished or Error set.
type SubtreeRestore struct {
	restore.Difference
	DryRun   bool   `json:"dry_run"`
	Finished bool   `json:"finished"`
	Error    string `json:"error,omitempty"`
}

// subtreeRoute restores a subtree of the running ensemble from a backup and reports progress as JSON lines. Sessions are kept.
//
//	POST /restore/subtree?path=/app&dry_run=true         the body is the backup; only reports what would change
//	POST /restore/subtree?path=/app&at_zxid=0x100000005  as of that zxid (or at_ms), from this server's files and backup.dir
//	POST /restore/subtree?path=/app&name=x.backup        from that backup in backup.dir
func (a *Server) subtreeRoute(w http.ResponseWriter, r *http.Request) {
	q, err := historyQuery(r)
	out := SubtreeRestore{}
	if err == nil {
		out.DryRun, err = flag(r.URL.Query(), "dry_run")
	}
	if err != nil {
		a.fail(w, http.StatusBadRequest, err)
		return
	}
	w, release, ok := a.acquireSlot(a.slots.putBacks, w, r)
	if !ok {
		return
	}
	defer release()
	then, err := a.backupTree(w, r, q.Path)
	if err != nil {
		a.failBuild(w, http.StatusBadRequest, err)
		return
	}
	err = a.putBack(w, r, "restoreSubtree", out.DryRun, func(t restore.Target, report func(any)) (err error) {
		if out.DryRun {
			out.Difference, err = restore.Compare(r.Context(), t, q.Path, then)
			return err
		}
		progress := func(d restore.Difference) { report(SubtreeRestore{Difference: d}) }
		out.Difference, err = restore.RestoreSubtree(r.Context(), t, q.Path, then, progress)
		return err
	})
	if out.Finished = err == nil; err != nil {
		out.Error = err.Error()
	}
	_ = writeAnswer(w, out)
}

// backupTree builds the subtree at top for the requested point in time, or from the named or uploaded backup.
func (a *Server) backupTree(w http.ResponseWriter, r *http.Request, top string) (*tree.Tree, error) {
	v := r.URL.Query()
	when := archive.When{Part: archive.Part{Top: top}}
	stored, _, err := a.namedBackup(r)
	if err != nil {
		return nil, err
	}
	if stored != nil {
		defer stored.Close()
		return a.receivedTree(r.Context(), stored, top)
	}
	if text := v.Get("at_zxid"); text != "" {
		when.Zxid, err = parseZxid("at_zxid", text)
	} else if text := v.Get("at_ms"); text != "" {
		var ms int64
		if ms, err = notation.UnixMilli(text, time.Local); err != nil {
			err = fmt.Errorf("invalid at_ms %q: %w", text, err)
		}
		when.Time = time.UnixMilli(ms)
	} else {
		return a.receivedTree(r.Context(), pacedUpload(w, r), top)
	}
	if err != nil {
		return nil, err
	}
	now := a.env.View()
	if now == nil {
		return nil, errNotServing
	}
	state, err := archive.TreeAt(r.Context(), archive.Place{
		FS: a.env.FS, Backups: a.env.Config.Backup.Dir, Store: a.env.Store, Upto: now.LastZxid(), Tree: now.Tree, Keys: a.env.BackupKeys,
	}, when, nil)
	if err != nil {
		return nil, err
	}
	return state.Tree, nil
}

// subtreeDiskReserve is the number of bytes that an uploaded backup must leave free on disk.
const subtreeDiskReserve = 256 << 20

var subtreeFiles atomic.Int64 // numbers the files of uploaded backups

// receivedTree writes an uploaded backup to disk, where it can be verified, and builds its subtree at top.
func (a *Server) receivedTree(ctx context.Context, body io.Reader, top string) (*tree.Tree, error) {
	dir := a.env.Store.Dir().SnapshotDir
	free, err := a.env.FS.Free(dir)
	if err != nil {
		return nil, err
	}
	name := path.Join(dir, fmt.Sprintf("subtree-%d%s", subtreeFiles.Add(1), disk.TempSuffix))
	f, err := disk.CreateFresh(a.env.FS, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = disk.RemoveIfExists(a.env.FS, name) }()
	available := max(free-subtreeDiskReserve, 0)
	n, err := io.Copy(&disk.SteadyWriter{File: f}, io.LimitReader(body, available+1))
	if err = cmp.Or(err, f.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	if n > available {
		return nil, fmt.Errorf("%s has only %s free, which is not enough for the backup: free up space or use another member",
			dir, text.FormatSize(free))
	}
	then, _, err := restore.LoadUpload(ctx, a.env.FS, name, top)
	return then, err
}
