package dump

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const logDumpLong = `Prints the transactions in a log, one per line: zxid (also as epoch/counter), time, session, operation and change.
A multi has an extra line for each of its operations, and a closed session has one for each ephemeral node that it deletes.
ACLs other than world:anyone:cdrwa are shown. The command only reads, so the server may be running.

FILE|DIR is a dataDir or dataLogDir, its troupe subdirectory, or one segment. The default is the configured log.
A segment may come from a pipe or "-" (standard input), and may be compressed with gzip.

Exit code: 0 success; 1 the log is corrupt, and the records before the damage were printed; 2 the log cannot be read.

With --json: `

const logCheckLong = `Verifies a log: the checksum, position and contents of each record, and that the log is consistent with the newest
snapshot. The check only reads, so the server may be running.

Given a backup directory, it verifies every archived segment and reports gaps between them. It does not verify the backups.

--cut repairs a corrupt log by truncating it at the position that the damage report suggests. The command shows what will
be lost, asks for confirmation, and saves the removed bytes in files named "cut.*" in the same directory. The server must
be stopped.

Exit code: 0 the log is intact; 1 it is corrupt; 2 usage error, unreadable log, or the log was not truncated.`

// NewLog makes the subcommand log, which reads and repairs transaction logs.
func NewLog() *cobra.Command {
	c := &cobra.Command{
		Use:   "log",
		Short: "Print, check and repair the transaction log",
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(newLogDumpCommand(), newLogCheckCommand())
	return c
}

// logDumpFlags are the flags of log dump.
type logDumpFlags struct {
	where  whereFlags
	style  styleFlags
	filter filterFlags
	tail   int
}

func newLogDumpCommand() *cobra.Command {
	f := &logDumpFlags{}
	c := &cobra.Command{
		Use:   "dump [FILE|DIR]",
		Short: "Print the transactions",
		Long:  logDumpLong + LogFields,
		Example: `  troupe log dump --tail 20
  troupe log dump --path /locks --from 0x10000002a --data
  troupe log dump --session 0x10000a1b2c30000 /var/lib/troupe
  troupe log dump --json | jq 'select(.op == "delete")'`,
		Args: atMostOneArg,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args) },
	}
	f.where.add(c)
	operate.AddBackupKeyFlag(c)
	f.style.add(c)
	f.filter.add(c)
	c.Flags().IntVar(&f.tail, "tail", 0, "print only the last `N` matching transactions")
	return c
}

func (f *logDumpFlags) run(cmd *cobra.Command, args []string) error {
	filter, err := f.filter.parse()
	if err != nil {
		return cmdline.UsageError{Err: err}
	}
	if f.tail < 0 {
		return cmdline.Usagef("invalid --tail %d: must be at least 1", f.tail)
	}
	return f.where.read(cmd, args, userfile.Log, func(ctx context.Context, in stored) (bool, error) {
		return Log(ctx, LogOptions{
			FS: in.fs, Place: in.place, Filter: filter, Style: f.style.style(), Tail: f.tail,
			Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(),
		})
	})
}

// logCheckFlags are the flags of log check.
type logCheckFlags struct {
	where whereFlags
	utc   bool
	cut   string
	yes   bool
}

func newLogCheckCommand() *cobra.Command {
	f := &logCheckFlags{}
	c := &cobra.Command{
		Use:   "check [FILE|DIR]",
		Short: "Verify a log, and repair it with --cut",
		Long:  logCheckLong,
		Example: `  troupe log check
  troupe log check /var/lib/troupe
  troupe log check --cut /var/lib/troupe/troupe/log/log.0000000000000001@4096`,
		Args: atMostOneArg,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args) },
	}
	f.where.add(c)
	operate.AddBackupKeyFlag(c)
	c.Flags().BoolVar(&f.utc, "utc", false, "print times in UTC instead of local time")
	c.Flags().StringVar(&f.cut, "cut", "", "truncate the log at `FILE@OFFSET`")
	c.Flags().BoolVar(&f.yes, "yes", false, "with --cut: do not ask for confirmation")
	return c
}

func (f *logCheckFlags) run(cmd *cobra.Command, args []string) error {
	style := Style{Location: location(f.utc)}
	if f.cut != "" {
		return f.runCut(cmd, args, style)
	}
	if f.yes {
		return cmdline.Usagef("--yes requires --cut")
	}
	return f.where.read(cmd, args, userfile.Log, func(ctx context.Context, in stored) (bool, error) {
		return CheckLog(ctx, in.fs, in.place, style, cmd.OutOrStdout())
	})
}

func (f *logCheckFlags) runCut(cmd *cobra.Command, args []string, style Style) error {
	if len(args) > 0 || f.where.isSet() {
		return cmdline.Usagef("--cut already names the file: do not pass another file, directory or configuration")
	}
	file, off, err := txnlog.ParseCut(f.cut)
	if err != nil {
		return cmdline.Usagef("--cut: %w", err)
	}
	whole, err := Cut(cmd.Context(), CutOptions{
		FS: disk.OSFS{}, File: file, Offset: off, Style: style, Out: cmd.OutOrStdout(),
		Agree: func() (bool, error) { return f.agree(cmd) },
	})
	return verdict(whole, err)
}

// agree asks the operator. From here on the cut is carried out to its end: Ctrl-C would leave half of it done.
func (f *logCheckFlags) agree(cmd *cobra.Command) (bool, error) {
	if !f.yes {
		in, isFile := cmd.InOrStdin().(*os.File)
		if isFile && !screen.IsTerminal(in) {
			return false, errors.New("confirmation required, but standard input is not a terminal: pass --yes")
		}
		fmt.Fprint(cmd.OutOrStdout(), "Continue? Type yes: ")
		answer, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
		if strings.TrimSpace(strings.ToLower(answer)) != "yes" {
			return false, nil
		}
	}
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
	return true, nil
}
