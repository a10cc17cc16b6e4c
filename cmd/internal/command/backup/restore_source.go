package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// selectSource determines what to restore. It opens and checks a backup file before any server is contacted.
func (r *restoreRun) selectSource(ctx context.Context, args []string) (err error) {
	when, directory := archive.Latest(), false
	if len(args) > 0 {
		r.file = args[0]
		directory, err = isDirectory(ctx, r.file)
		if err == nil {
			r.keys, err = operate.LoadBackupKeys(r.cmd)
		}
		if err != nil {
			return fmt.Errorf("nothing was restored: %w", err)
		}
	}
	switch {
	case r.flags.at != "" && len(args) > 0 && !directory:
		return cmdline.Usagef("specify either a backup file or --at, not both: a backup contains only one state")
	case r.flags.from != 0 && !directory:
		return errEnsembleFlag
	case r.flags.at != "":
		if when.Time, when.Zxid, err = operate.Moment("--at", r.flags.at, time.Now()); err != nil {
			return err
		}
	case len(args) == 0:
		return cmdline.Usagef("specify a backup file to restore, or a point in time with --at")
	}
	switch {
	case directory:
		err = r.rebuild(ctx, when)
	case len(args) > 0:
		err = r.openFile(ctx)
	case when.Zxid != 0:
		r.query.AtZxid = when.Zxid.String()
	default:
		r.query.At = &when.Time
	}
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	return nil
}

// openFile opens the backup that the argument names. If this machine cannot open it, the ensemble may have it.
func (r *restoreRun) openFile(ctx context.Context) error {
	in, err := openInput(ctx, r.cmd, r.keys, r.file)
	unreachable := errors.Is(err, fs.ErrNotExist) || err != nil && bucket.IsURL(r.file)
	if unreachable && ctx.Err() == nil && encryption.IsBackup(r.file) {
		return r.selectListed(ctx, err)
	}
	if err != nil {
		return err
	}
	contents, err := backup.OpenSource(in.Reader(ctx), in.Name)
	if err != nil {
		in.Close()
		return err
	}
	r.input, r.close, r.info = io.NewSectionReader(in.Reader(ctx), 0, in.Size()), in.Close, contents.Info()
	return contents.Close()
}

// selectListed selects the backup in the ensemble's backup.dir whose name or full path is the argument. openErr is the reason why this
// machine cannot read the file.
func (r *restoreRun) selectListed(ctx context.Context, openErr error) error {
	var catalog archive.Catalog
	err := r.connect(ctx)
	if err == nil {
		err = r.port.Get(ctx, "/backups", nil, &catalog)
	}
	if err != nil {
		return fmt.Errorf("%w; the ensemble's backups could not be listed either: %w", openErr, err)
	}
	for _, e := range catalog.Backups {
		if name := path.Base(e.File); r.file == name || r.file == e.File {
			fmt.Fprintf(r.cmd.ErrOrStderr(), "using %s from the ensemble's backup.dir\n", text.Printable(e.File))
			r.query.Name = &name
			r.info.Incomplete, r.info.FileBytes = e.Incomplete, e.FileBytes
			r.info.Ensemble, _ = archive.ParseEnsemble(e.Ensemble) // 0 if the backup has no id
			return nil
		}
	}
	if len(catalog.Problems) > 0 {
		return fmt.Errorf("%w; troupe backup list does not show such a backup either, but may be incomplete: %s", openErr,
			text.Printable(strings.Join(catalog.Problems, "; ")))
	}
	return fmt.Errorf("%w; troupe backup list does not show such a backup either", openErr)
}

// rebuild reconstructs a state from the directory in the argument, and converts it into a backup in memory.
func (r *restoreRun) rebuild(ctx context.Context, when archive.When) error {
	if err := checkNotKeeper(disk.OSFS{}, r.file); err != nil {
		return err
	}
	p := screen.ProgressFor(r.cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	state, err := archive.TreeAt(ctx, archive.Place{FS: disk.OSFS{}, Backups: r.file, Ensemble: r.flags.from, Keys: r.keys}, when,
		func(at persistence.Progress) {
			if at.Total > 0 {
				showBytes(p, "reading", at.Done, at.Total)
			} else {
				p.Show("replayed %d transactions", at.Records)
			}
		})
	switch {
	case ctx.Err() != nil:
		return operate.Interrupted
	case errors.Is(err, archive.ErrShared):
		return fmt.Errorf("%w: select one with --from-ensemble ID", err)
	case errors.Is(err, archive.ErrIncomplete):
		return fmt.Errorf("%w; to give up the later transactions, pass that zxid as --at", err)
	case err != nil:
		return fmt.Errorf("%s: %w", r.file, err)
	}
	if p.Done(); state.Newest {
		fmt.Fprintf(r.cmd.ErrOrStderr(), "warning: %s ends at %v, %s; later writes were not archived\n", shellQuote(r.file),
			state.Tree.LastZxid(), localTime(state.Time))
	}
	const name, databaseID = "/rebuilt", 1
	info, memory := backup.Of(state.Tree.Summary(), state.Time, "", ""), disk.NewMemFS()
	info.Ensemble = state.Ensemble
	if r.info, err = backup.SaveTree(memory, name, state.Tree, databaseID, info); err != nil {
		return err
	}
	f, err := memory.Open(name)
	if err != nil {
		return err
	}
	r.input, r.rebuilt = io.NewSectionReader(f, 0, r.info.FileBytes), true
	return nil
}
