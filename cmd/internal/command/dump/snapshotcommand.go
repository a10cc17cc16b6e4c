package dump

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const snapshotDumpLong = `Prints a snapshot: its header, ACLs and sessions, one line per node, and totals. Node ACLs other than
world:anyone:cdrwa are shown. The command only reads, so the server may be running.

FILE|DIR is a dataDir, its troupe subdirectory, or one snapshot. For a directory, the newest snapshot is used. The default
is the configured dataDir. A snapshot may come from a pipe or "-" (standard input), and may be compressed with gzip.

Exit code: 0 success; 1 the snapshot is corrupt, and the records before the damage were printed; 2 it cannot be read.

With --json: `

const snapshotCheckLong = `Verifies one snapshot, or all snapshots in a directory: every checksum, and that the records form a
tree with the stored digest. It needs as much memory as a server with that tree. The check only reads, so the server may
be running.

Exit code: 0 all snapshots are intact; 1 at least one is corrupt; 2 usage error, or nothing could be read.`

// NewSnapshot makes the subcommand snapshot, which reads snapshots.
func NewSnapshot() *cobra.Command {
	c := &cobra.Command{
		Use:   "snapshot",
		Short: "Print and check snapshots",
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(newSnapshotDumpCommand(), newSnapshotCheckCommand())
	return c
}

// snapshotDumpFlags are the flags of snapshot dump.
type snapshotDumpFlags struct {
	where         whereFlags
	style         styleFlags
	path, session string
	sort, summary bool
}

func newSnapshotDumpCommand() *cobra.Command {
	f := &snapshotDumpFlags{}
	c := &cobra.Command{
		Use:   "dump [FILE|DIR]",
		Short: "Print a snapshot",
		Long:  snapshotDumpLong + SnapshotFields,
		Example: `  troupe snapshot dump --summary
  troupe snapshot dump --sort --path /config --data
  troupe snapshot dump --json /var/lib/troupe | jq 'select(.kind == "node") | .path'`,
		Args: atMostOneArg,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args) },
	}
	f.where.add(c)
	f.style.add(c)
	c.Flags().StringVar(&f.path, "path", "", "only the subtree at `PATH`; PATH* matches all paths with that prefix")
	c.Flags().StringVar(&f.session, "session", "", "only the session with this `ID` and its ephemeral nodes")
	c.Flags().BoolVar(&f.sort, "sort", false, "sort nodes by path; loads all of them into memory")
	c.Flags().BoolVar(&f.summary, "summary", false, "print top-ten lists instead of all sessions and nodes")
	return c
}

func (f *snapshotDumpFlags) run(cmd *cobra.Command, args []string) error {
	filter, err := (&filterFlags{path: f.path, session: f.session}).parse()
	if err != nil {
		return cmdline.UsageError{Err: err}
	}
	return f.where.read(cmd, args, userfile.Snapshot, func(ctx context.Context, in stored) (bool, error) {
		return Snapshot(ctx, SnapshotOptions{
			FS: in.fs, Place: in.place, Filter: filter, Style: f.style.style(), Sort: f.sort, Summary: f.summary,
			Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(),
		})
	})
}

func newSnapshotCheckCommand() *cobra.Command {
	var where whereFlags
	var utc bool
	c := &cobra.Command{
		Use:   "check [FILE|DIR]",
		Short: "Verify snapshots",
		Long:  snapshotCheckLong,
		Args:  atMostOneArg,
		RunE: func(cmd *cobra.Command, args []string) error {
			return where.read(cmd, args, userfile.Snapshot, func(ctx context.Context, in stored) (bool, error) {
				return CheckSnapshots(ctx, in.fs, in.place, Style{Location: location(utc)}, cmd.OutOrStdout())
			})
		},
	}
	where.add(c)
	c.Flags().BoolVar(&utc, "utc", false, "print times in UTC instead of local time")
	return c
}
