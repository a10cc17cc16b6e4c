package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const listLong = `Lists the backups in backup.dir of a running ensemble, the range of time that "troupe backup restore --at" covers, and
how far backup.dir alone reaches. It requires the admin role. Given a directory or s3://BUCKET/PREFIX, it lists that
location and contacts no member.

Only the header of each backup is read; "troupe backup inspect FILE" verifies a whole file. The range comes from the first and last
bytes of each log file, so damage inside a file shows only in "troupe log check DIRECTORY" and in
"troupe backup restore --at TIME --dry-run". --quick omits the range.

Exit codes: 0 listed; 1 the directory cannot be read, a key is missing, or the request failed; 2 usage error.`

func newList() *cobra.Command {
	var flags *operate.Flags
	var quick bool
	var ensemble messages.EnsembleID
	c := &cobra.Command{
		Use:     "list [DIRECTORY]",
		Short:   "List backups and the range of point-in-time restore",
		Long:    listLong,
		Example: "  troupe backup list --server zk1:2181\n  troupe backup list /mnt/backups\n  troupe backup list s3://backups/troupe",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := operate.Context(cmd)
			defer stop()
			read, err := catalogSource(ctx, cmd, flags, args, ensemble, !quick)
			if err != nil {
				return err
			}
			catalog, err := operate.Await(ctx, cmd.ErrOrStderr(), "reading backups and transaction logs for %d s; --quick omits the logs", read)
			if err != nil {
				return err
			}
			if err := flags.Print(cmd, catalog, func(w io.Writer) { writeCatalog(w, catalog) }); err != nil || !catalog.KeyMissing {
				return err
			}
			return errors.New("the list is incomplete, because the key for some files is missing; see troupe help encrypt-backups")
		},
	}
	flags = operate.Add(c, false)
	c.Flags().BoolVar(&quick, "quick", false, "do not read the transaction logs to determine the range of point-in-time restore")
	addEnsembleFlag(c, &ensemble)
	operate.AddBackupKeyFlag(c)
	return c
}

// catalogSource returns a function that lists the directory in args or, without one, the ensemble's backup directory.
func catalogSource(
	ctx context.Context, cmd *cobra.Command, flags *operate.Flags, args []string, ensemble messages.EnsembleID, withRanges bool,
) (func() (*archive.Catalog, error), error) {
	if len(args) == 0 && ensemble != 0 {
		return nil, errEnsembleFlag
	}
	if len(args) == 0 {
		port, err := flags.Port(ctx, cmd)
		return func() (*archive.Catalog, error) {
			c := &archive.Catalog{}
			return c, port.Get(ctx, "/backups", url.Values{"ranges": {strconv.FormatBool(withRanges)}}, c)
		}, err
	}
	if err := checkLocation(args[0]); err != nil {
		return nil, err
	}
	directory := !encryption.IsBackup(args[0])
	fsys := bucket.MountForReading(ctx, disk.OSFS{}, args[0])
	if !bucket.IsURL(args[0]) {
		stat, err := fsys.Stat(args[0])
		if err != nil {
			return nil, fmt.Errorf("list backups: %w", err)
		}
		directory = stat.IsDir
	}
	if err := checkNotKeeper(fsys, args[0]); err != nil {
		return nil, err
	}
	if !directory {
		return nil, cmdline.Usagef("%s is not a directory; to examine one backup, run: troupe backup inspect %[1]s",
			shellQuote(args[0]))
	}
	keys, err := operate.LoadBackupKeys(cmd)
	return func() (*archive.Catalog, error) {
		return archive.Place{FS: disk.OSFS{}, Backups: args[0], Ensemble: ensemble, Keys: keys}.Catalog(ctx, withRanges)
	}, err
}

func writeCatalog(w io.Writer, c *archive.Catalog) {
	where := text.Printable(c.Dir)
	if c.Server != 0 {
		where += fmt.Sprintf(" on server %d", c.Server)
	}
	switch {
	case c.Dir == "":
		fmt.Fprintln(w, "no backups are scheduled: set backup.dir in zoo.cfg (see troupe help backup-and-restore)")
	case len(c.Backups) == 0 && c.KeyMissing:
		fmt.Fprintf(w, "no readable backups in %s\n", where)
	case len(c.Backups) == 0:
		fmt.Fprintf(w, "no backups in %s\n", where)
	default:
		fmt.Fprintf(w, "backups in %s:\n", where)
	}
	if len(c.Backups) > 0 {
		writeEntries(w, c)
	}
	if len(c.Ranges) > 0 {
		fmt.Fprintln(w, "\npoint-in-time restore (troupe backup restore --at) covers:")
	} else if c.Ranges != nil && !c.KeyMissing {
		fmt.Fprintln(w, "\npoint-in-time restore is not possible: it needs a complete backup or a snapshot to start from")
	}
	for _, r := range c.Ranges {
		to := localTime(r.ToTime)
		if r.Present {
			to = "now"
		}
		// The start is rounded up, so that --at accepts the printed time.
		from := r.FromTime.Add(time.Second - 1).Truncate(time.Second)
		if !r.Present && from.After(r.ToTime) {
			from = r.FromTime
		}
		fmt.Fprintf(w, "  %s to %s (zxid %s to %s)\n", localTime(from), to, text.Printable(r.FromZxid), text.Printable(r.ToZxid))
	}
	if end := c.Archived; end != nil {
		fmt.Fprintf(w, "without the members' own logs, %s reaches:\n  %s (zxid %s)\n", where, localTime(end.Time), text.Printable(end.Zxid))
	}
	for _, problem := range c.Problems {
		fmt.Fprintf(w, "warning: %s\n", text.Printable(problem))
	}
}

func writeEntries(w io.Writer, c *archive.Catalog) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "  time\tzxid\tsize\tensemble\tfile")
	for _, b := range c.Backups {
		file, ensemble := path.Base(b.File), b.Ensemble
		if ensemble == "" {
			ensemble = "-"
		} else if c.Ensemble != "" && ensemble != c.Ensemble {
			file += " (another ensemble)"
		}
		if b.Server != 0 {
			file += fmt.Sprintf(" (on server %d)", b.Server)
		}
		if b.Incomplete {
			file += " (possibly incomplete)"
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\n", localTime(b.Time), text.Printable(b.Zxid), text.FormatSize(b.FileBytes),
			text.Printable(ensemble), text.Printable(file))
	}
	_ = t.Flush() // write errors are detected when the command ends
}

func localTime(t time.Time) string { return t.Local().Format("2006-01-02 15:04:05 MST") }
