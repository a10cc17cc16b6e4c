package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/screen"
	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/restore"
	"github.com/troupekeeper/troupe/server/userfile"
)

const restoreLong = `Replaces all data of a running ensemble with a backup or with the state at an earlier point in time. The command
can be sent to any member and requires the admin role.

It first lists the nodes that the restore would add, change and delete, and prompts for confirmation; --dry-run stops after the list. The
leader then saves the current data and replaces it. Data, ACLs and timestamps come from the backup; versions, zxids and sequence numbers
continue above any value that clients have seen. All sessions expire. If a member is unreachable, new sessions and this command wait until
the old sessions have timed out. The ensemble's membership does not change.

FILE may be a pipe or "-" (standard input, which requires --yes or --dry-run), and may be compressed with gzip.

--dry-run --diff also shows the first nodes that differ, with excerpts of their current and restored values.

--at restores the state at a point in time instead of a file, using the leader's own logs and snapshots and the backups in backup.dir.
--path restores only one subtree, node by node, and keeps sessions and their ephemeral nodes. If a subtree restore is interrupted, run the
command again to resume it.

Exit codes: 0 restored, or previewed with --dry-run; 1 not restored, or the outcome is not known; 2 usage error.`

type restoreFlags struct {
	*operate.Flags
	dryRun bool
	diff   bool
	at     string
	path   string
}

func newRestore() *cobra.Command {
	f := restoreFlags{}
	c := &cobra.Command{
		Use:   "restore [FILE]",
		Short: "Replace the data of a running ensemble with a backup",
		Long:  restoreLong,
		Example: `  troupe backup restore before-upgrade.backup --dry-run --server zk1:2181
  troupe backup restore before-upgrade.backup --server zk1:2181,zk2:2181
  troupe backup restore --at 03:12 --server zk1:2181
  troupe backup restore --at 03:12 --path /app --server zk1:2181`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := operate.Context(cmd)
			defer stop()
			if f.diff && !f.dryRun {
				return operate.UsageError{Err: errors.New("--diff requires --dry-run")}
			}
			r := &restoreRun{flags: &f, cmd: cmd, query: url.Values{}}
			if err := r.selectSource(ctx, args); err != nil {
				return err
			}
			if r.input != nil {
				defer r.input.Close()
			}
			if err := r.warnAboutOrigin(ctx); err != nil {
				return err
			}
			if f.path != "" {
				return r.subtree(ctx, f.path)
			}
			return r.run(ctx)
		},
	}
	f.Flags = operate.Add(c, true)
	c.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what would change")
	c.Flags().BoolVar(&f.diff, "diff", false, "with --dry-run, also show the nodes, values and ACLs that differ")
	c.Flags().StringVar(&f.at, "at", "", "restore the state at a point in time: 03:12, \"2026-01-31 03:12\", 2h (ago), or a zxid such as "+
		"0x100000005")
	c.Flags().StringVar(&f.path, "path", "", "restore only the subtree at this path")
	return c
}

// restoreRun holds the state of one invocation of `troupe backup restore`.
type restoreRun struct {
	flags *restoreFlags
	cmd   *cobra.Command
	port  *adminport.Port
	file  string          // "" for a point-in-time restore
	query url.Values      // selects the point in time
	input *userfile.Input // the contents of file
	info  backup.Info     // its header

	ensemble string // the id of the ensemble behind port; "" if unknown
}

// selectSource determines what to restore. It opens and checks a backup file before any server is contacted.
func (r *restoreRun) selectSource(ctx context.Context, args []string) error {
	switch {
	case r.flags.at != "" && len(args) > 0:
		return operate.UsageError{Err: errors.New("specify either a backup file or --at, not both: a backup contains only one state")}
	case r.flags.at != "":
		at, zxid, err := operate.Moment("--at", r.flags.at, time.Now())
		if zxid != 0 {
			r.query.Set("at_zxid", zxid.String())
		} else if err == nil {
			r.query.Set("at_ms", strconv.FormatInt(at.UnixMilli(), 10))
		}
		return err
	case len(args) == 0:
		return operate.UsageError{Err: errors.New("specify a backup file to restore, or a point in time with --at")}
	}
	r.file = args[0]
	in, err := openInput(ctx, r.cmd, r.file)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	contents, err := backup.OpenSource(in.Reader(ctx), in.Name)
	if err != nil {
		in.Close()
		return fmt.Errorf("nothing was restored: %w", err)
	}
	r.input, r.info = in, contents.Info()
	return contents.Close()
}

func (r *restoreRun) run(ctx context.Context) (err error) {
	if err := r.connect(ctx); err != nil {
		return err
	}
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
		} else {
			warnOfOpenRoot(w, result.Changes)
		}
		writeOutcome(w, result.Outcome)
	})
}

// request sends the restore request, shows the leader's progress, and returns the merged reports.
func (r *restoreRun) request(ctx context.Context, dryRun bool) (*restore.Report, error) {
	query := url.Values{"progress": {""}}
	for key, value := range r.query {
		query[key] = value
	}
	if dryRun {
		query.Set("dry_run", "true")
	}
	p := screen.ProgressFor(r.cmd.ErrOrStderr(), logInterval)
	defer p.Done()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(uploadSilence, func() { cancel(errSilent) })
	defer silence.Stop()
	lost := func(err error) error {
		return fmt.Errorf("the connection was lost (%w)", cmp.Or(context.Cause(ctx), err))
	}
	var body io.Reader
	if r.input != nil {
		body = &uploadReader{in: r.input.Reader(ctx), total: r.input.Size(), p: p, silence: silence}
	}
	resp, err := r.port.Do(ctx, http.MethodPost, "/restore", query, body)
	if err != nil {
		if errors.As(err, new(*adminport.Error)) || dryRun {
			return nil, err
		}
		return nil, r.unknownOutcome(lost(err))
	}
	defer resp.Body.Close()
	sum, in := &restore.Report{}, json.NewDecoder(resp.Body)
	phase, waiting := screen.ProgressFor(r.cmd.ErrOrStderr(), 0), false // phases appear only on a terminal
	defer phase.Done()
	for {
		var next restore.Report
		switch err := in.Decode(&next); {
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
		if silence.Stop(); next.Heartbeats { // an earlier release is silent during long phases
			silence.Reset(reportSilence)
		}
		for _, text := range listOf(next.Warnings) {
			fmt.Fprintln(r.cmd.ErrOrStderr(), "warning:", messages.Printable(text))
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
	in          io.Reader
	sent, total int64
	p           *screen.Progress
	silence     *time.Timer // restarted by each read; may be nil
}

// Read implements io.Reader.
func (s *uploadReader) Read(b []byte) (int, error) {
	n, err := s.in.Read(b)
	s.sent += int64(n)
	if s.silence != nil {
		s.silence.Reset(uploadSilence)
	}
	showBytes(s.p, "sending", s.sent, s.total)
	return n, err
}
