package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const restoreLong = `Replaces all data of a running ensemble with a backup or with the state at an earlier point in time. The command
can be sent to any member and requires the admin role.

It first lists the changes, and prompts for confirmation. The leader then saves the current data and replaces it. Data, ACLs and
timestamps come from the backup; versions, zxids and sequence numbers continue above any value that clients have seen. All sessions
expire. If a member is unreachable, new sessions and this command wait until the old sessions have timed out. The membership does not
change.

FILE may be an s3:// URL, a pipe or "-" (standard input, which requires --yes or --dry-run), and may be compressed with gzip or
encrypted. If this machine has no such file, FILE may be a name that "troupe backup list" shows; the ensemble then reads it from its
backup.dir, with its own keys.

DIRECTORY is a backup directory or s3://BUCKET/PREFIX, possibly of another ensemble. The command rebuilds the newest state from the backups
and archived logs there, or the state that --at selects.

The current users, limits, quotas, private subtrees and ACL of / are kept. They come from the backup with --keep-users=false, and in a
rebuild: the backup is another ensemble's, and this one has at most its unchanged first admin.

--at restores the state at a point in time instead of a file, using the leader's own logs and snapshots and the backups in backup.dir.
--path restores only one subtree, node by node, and keeps sessions and their ephemeral nodes. If it is interrupted, repeat it.

Exit codes: 0 restored, or previewed with --dry-run; 1 not restored, or the outcome is not known; 2 usage error.`

type restoreFlags struct {
	*operate.Flags
	dryRun    bool
	diff      bool
	force     bool
	keepUsers *bool // nil lets the leader decide
	at        string
	path      string
	from      messages.EnsembleID
}

func newRestore() *cobra.Command {
	f := restoreFlags{}
	var keepUsers bool
	c := &cobra.Command{
		Use:   "restore [FILE|DIRECTORY]",
		Short: "Replace the data of a running ensemble with a backup",
		Long:  restoreLong,
		Example: `  troupe backup restore before-upgrade.backup --dry-run --server zk1:2181
  troupe backup restore before-upgrade.backup --server zk1:2181,zk2:2181
  troupe backup restore s3://backups/troupe --at 03:12 --server zk1:2181
  troupe backup restore --at 03:12 --server zk1:2181
  troupe backup restore --at 03:12 --path /app --server zk1:2181`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := operate.Context(cmd)
			defer stop()
			if f.diff && !f.dryRun {
				return cmdline.Usagef("--diff requires --dry-run")
			}
			if cmd.Flags().Changed("keep-users") {
				f.keepUsers = &keepUsers
			}
			if !keepUsers && f.path != "" {
				return cmdline.Usagef("--keep-users=false requires a full restore: --path always keeps the users")
			}
			r := &restoreRun{flags: &f, cmd: cmd, close: func() {}}
			err := r.execute(ctx, args)
			if err != nil && ctx.Err() != nil && !r.mayHaveStarted() {
				fmt.Fprintln(cmd.ErrOrStderr(), "interrupted: nothing was restored")
				return operate.Interrupted
			}
			return err
		},
	}
	f.Flags = operate.Add(c, true)
	f.Restores = true
	c.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what would change")
	c.Flags().BoolVar(&f.diff, "diff", false, "with --dry-run, also show the nodes, values and ACLs that differ")
	c.Flags().BoolVar(&f.force, "force", false, "accept a possibly incomplete backup or another ensemble's, and a --path that exceeds a "+
		"quota or admits other users")
	c.Flags().BoolVar(&keepUsers, "keep-users", true, "keep the current users and protections; false in a rebuild")
	c.Flags().StringVar(&f.at, "at", "", "restore the state at a point in time: 03:12, \"2026-01-31 03:12\", 2h (ago), or a zxid such as "+
		"0x100000005")
	c.Flags().StringVar(&f.path, "path", "", "restore only the subtree at this path")
	addEnsembleFlag(c, &f.from)
	operate.AddBackupKeyFlag(c)
	return c
}

// restoreRun holds the state of one invocation of `troupe backup restore`.
type restoreRun struct {
	flags   *restoreFlags
	cmd     *cobra.Command
	port    *adminport.Port
	file    string            // the argument; "" if there is none
	keys    *encryption.Keys  // decrypt the files that this machine reads; may be nil
	query   restore.Selection // selects a point in time or a backup in the ensemble's backup.dir
	input   *io.SectionReader // the backup to send; nil if query selects the state
	close   func()            // releases input
	info    backup.Info       // the header of the backup
	rebuilt bool              // file is a directory, and input is a state that was rebuilt from it

	ensemble string // the id of the ensemble behind port; "" if unknown

	requested bool          // the request that changes the data has been sent
	upload    *uploadReader // the body of the last request; nil if it has none
}

func (r *restoreRun) execute(ctx context.Context, args []string) error {
	if err := r.selectSource(ctx, args); err != nil {
		return err
	}
	defer r.close()
	if err := r.checkOrigin(ctx); err != nil {
		return err
	}
	if r.flags.path != "" {
		return r.subtree(ctx, r.flags.path)
	}
	return r.run(ctx)
}

// body returns the body of the next request, which is nil if the query selects the state. silence may be nil.
func (r *restoreRun) body(dryRun bool, p *screen.Progress, silence *time.Timer) io.Reader {
	r.requested = !dryRun
	if r.input == nil {
		return nil
	}
	r.upload = &uploadReader{in: io.NewSectionReader(r.input, 0, r.input.Size()), total: r.input.Size(), p: p, silence: silence}
	return r.upload
}

// mayHaveStarted reports whether a server may have received all that it needs to change the data.
func (r *restoreRun) mayHaveStarted() bool {
	return r.requested && (r.upload == nil || r.upload.sent.Load() == r.upload.total)
}

func (r *restoreRun) run(ctx context.Context) (err error) {
	if r.flags.dryRun || !r.flags.Yes {
		plan, err := r.request(ctx, true)
		if err != nil {
			return err
		}
		if r.flags.dryRun {
			c := cmp.Or(plan.Changes, &restore.Changes{})
			return r.printDryRun(plan, c.Details, int64(c.Added+c.Changed+c.Deleted), func(w io.Writer) { writePlan(w, plan) })
		}
		writePlan(r.cmd.ErrOrStderr(), plan)
		if err := r.flags.Confirm(r.cmd, "Restore this state and expire all sessions?"); err != nil {
			return err
		}
	}
	r.ensemble = ensembleAt(ctx, r.port)
	result, err := r.request(ctx, false)
	if err != nil {
		return err
	}
	return r.flags.Print(r.cmd, result, func(w io.Writer) {
		if r.flags.Yes {
			writePlan(w, result)
		}
		undoFlags := operate.Target(r.cmd)
		if c := result.Changes; c != nil && (c.Users == restore.UsersRestored || c.Users == restore.UsersRebuilt) {
			undoFlags = " --keep-users=false" + undoFlags
		}
		writeOutcome(w, result.Outcome, undoFlags)
	})
}

// request sends the restore request, shows the leader's progress, and returns the merged reports.
func (r *restoreRun) request(ctx context.Context, dryRun bool) (*restore.Report, error) {
	q := restore.ReplaceRequest{DryRun: dryRun, Selection: r.query, Progress: true, KeepUsers: r.flags.keepUsers}
	p := screen.ProgressFor(r.cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(r.firstSilence(), func() { cancel(errSilent) })
	defer silence.Stop()
	lost := func(err error) error {
		return fmt.Errorf("the connection was lost (%w)", cmp.Or(context.Cause(ctx), err))
	}
	lines, err := r.port.Stream(ctx, restore.ReplaceAll, q, r.body(dryRun, p, silence))
	if err != nil {
		if !notStarted(err) && !dryRun {
			err = r.unknownOutcome(lost(err))
		}
		return nil, err
	}
	defer lines.Close()
	sum := &restore.Report{}
	phase, waiting := screen.ProgressFor(r.cmd.ErrOrStderr(), 0), false // phases appear only on a terminal
	defer phase.Done()
	for {
		next, err := lines.Next()
		switch {
		case errors.Is(err, io.EOF) && (dryRun || sum.Outcome != nil):
			return sum, nil
		case err != nil && dryRun:
			return nil, fmt.Errorf("the response from %s was interrupted: %w", r.port, err)
		case err != nil:
			return r.pollOutcome(sum, lost(err), outcomeTimeout)
		case next.Undecided:
			return r.pollOutcome(sum, errors.New(next.Error), undecidedTimeout)
		case next.Error != "":
			return nil, errors.New(next.Error)
		}
		sum.Add(&next)
		silence.Reset(reportSilence)
		for _, s := range listOf(next.Warnings) {
			fmt.Fprintln(r.cmd.ErrOrStderr(), "warning:", text.Printable(s))
		}
		if next.WaitSeconds == 0 {
			phase.Show("%s", sum.Phase)
			continue
		}
		text := fmt.Sprintf("restored; not all members are in sync, so new sessions must wait %d s for the old sessions to time "+
			"out", next.WaitSeconds)
		if waiting {
			p.Show("%s", text)
		} else {
			p.ShowNow(text)
		}
		waiting = true
	}
}

// uploadReader wraps a file and shows how much of it has been sent.
type uploadReader struct {
	in      io.Reader
	sent    atomic.Int64
	total   int64
	p       *screen.Progress
	silence *time.Timer // restarted by each read; may be nil
}

// Read implements io.Reader.
func (s *uploadReader) Read(b []byte) (int, error) {
	if s.silence != nil {
		s.silence.Stop() // a slow bucket is not the server's silence
	}
	n, err := s.in.Read(b)
	if s.silence != nil {
		s.silence.Reset(uploadSilence)
	}
	showBytes(s.p, "sending", s.sent.Add(int64(n)), s.total)
	if err != nil && !errors.Is(err, io.EOF) {
		err = readError{fmt.Errorf("nothing was restored: %w", err)}
	}
	return n, err
}

// readError reports that the backup could not be read, so that the server cannot have received all of it.
type readError struct{ error }
