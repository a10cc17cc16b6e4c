package dump

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// whereFlags say which log or snapshots are meant when no argument does.
type whereFlags struct{ config, dataDir, dataLogDir string }

func (f *whereFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.config, "config", "", "the server's `zoo.cfg` (default $TROUPE_CONFIG, as for serve)")
	c.Flags().StringVar(&f.dataDir, "data-dir", "", "the server's `dataDir`")
	c.Flags().StringVar(&f.dataLogDir, "data-log-dir", "", "the server's `dataLogDir`")
}

func (f *whereFlags) isSet() bool { return f.config != "" || f.dataDir != "" || f.dataLogDir != "" }

// stored is a log or a set of snapshots that is open for reading.
type stored struct {
	fs    disk.FS
	place Place
	close func()
}

// open locates the log or the snapshots, depending on kind.
func (f *whereFlags) open(ctx context.Context, cmd *cobra.Command, args []string, kind userfile.Kind) (s stored, err error) {
	find := FindSnapshots
	dataDir := ""
	dir := func(c *config.Config) string { return c.Data.Dir }
	if kind == userfile.Log {
		find = FindLog
		dir = func(c *config.Config) string {
			dataDir = c.Data.Dir
			return c.Data.LogDir
		}
	}
	name, err := f.folder(args, dir)
	if err != nil {
		return s, err
	}
	if s.fs, name, s.close, err = openStored(ctx, cmd, name, kind); err != nil {
		return s, err
	}
	if s.place, err = find(s.fs, name); err != nil {
		s.close()
		return s, err
	}
	if dataDir != "" {
		s.place = s.place.WithDataDir(dataDir)
	}
	return s, nil
}

// folder is the argument, or what the configuration that serve would use says.
func (f *whereFlags) folder(args []string, of func(*config.Config) string) (string, error) {
	if len(args) > 0 {
		if f.isSet() {
			return "", errors.New("a file or directory cannot be combined with --config, --data-dir or --data-log-dir")
		}
		return args[0], nil
	}
	cfg := cmp.Or(f.config, os.Getenv("TROUPE_CONFIG"))
	set := map[string]string{}
	if f.dataDir != "" {
		set["dataDir"] = f.dataDir
	}
	if f.dataLogDir != "" {
		set["dataLogDir"] = f.dataLogDir
	}
	c, _, err := operate.LoadConfig(cfg, os.Environ(), set)
	if err != nil {
		return "", err
	}
	return cmp.Or(of(c), c.Data.Dir), nil
}

// styleFlags are those of both dumps.
type styleFlags struct {
	Style
	utc bool
}

func (f *styleFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.JSON, "json", false, "print one JSON object per line, with the fields listed above")
	c.Flags().BoolVar(&f.Data, "data", false, "show node data: as text if it is printable, otherwise in hexadecimal")
	c.Flags().BoolVar(&f.Full, "full", false, "with --data: show all data instead of the first 200 bytes")
	c.Flags().BoolVar(&f.Secrets, "secrets", false, "show session passwords")
	c.Flags().BoolVar(&f.utc, "utc", false, "print times in UTC instead of local time")
}

func (f *styleFlags) style() Style {
	s := f.Style
	s.Location = location(f.utc)
	s.Data = s.Data || s.Full
	return s
}

func location(utc bool) *time.Location {
	if utc {
		return time.UTC
	}
	return time.Local
}

// filterFlags are those of log dump.
type filterFlags struct {
	from, to, path, session string
	ops                     []string
}

func (f *filterFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.from, "from", "", "start at this `ZXID`: 0x10000002a, 1/42 (epoch/counter) or decimal")
	c.Flags().StringVar(&f.to, "to", "", "stop after this `ZXID`")
	c.Flags().StringVar(&f.path, "path", "", "only the subtree at `PATH`; PATH* matches all paths with that prefix")
	c.Flags().StringVar(&f.session, "session", "", "only the session with this `ID`: 0x10000a1b2c30000 or decimal")
	c.Flags().StringSliceVar(&f.ops, "op", nil, "only these operations: `NAME`[,NAME…], such as delete")
}

func (f *filterFlags) parse() (filter Filter, err error) {
	filter = Filter{Path: f.path, Ops: f.ops}
	if f.from != "" {
		if filter.From, err = ParseZxid(f.from); err != nil {
			return filter, fmt.Errorf("--from: %w", err)
		}
	}
	if f.to != "" {
		if filter.To, err = ParseZxid(f.to); err != nil {
			return filter, fmt.Errorf("--to: %w", err)
		}
	}
	if f.session != "" {
		if filter.Session, err = ParseSession(f.session); err != nil {
			return filter, fmt.Errorf("--session: %w", err)
		}
	}
	return filter, filter.Validate()
}

// read opens the files for a command that only reads, and runs it. Ctrl-C ends it between two lines, and a second one at once; a reader
// of the output that has seen enough, such as head, ends it without a word.
func (f *whereFlags) read(cmd *cobra.Command, args []string, kind userfile.Kind, run func(context.Context, stored) (bool, error)) error {
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	whole := false
	in, err := f.open(ctx, cmd, args, kind)
	if err == nil {
		defer in.close()
		whole, err = run(ctx, in)
	}
	switch {
	case errors.Is(err, syscall.EPIPE):
		return nil
	case errors.Is(err, context.Canceled):
		return operate.Interrupted
	}
	return verdict(whole, err)
}

// verdict turns the outcome into an exit code: 1 is for damage alone, so that a script can rely on it.
func verdict(whole bool, err error) error {
	if err != nil {
		return cmdline.UsageError{Err: err}
	}
	if !whole {
		return operate.ExitCode(1)
	}
	return nil
}

func atMostOneArg(cmd *cobra.Command, args []string) error {
	if err := cobra.MaximumNArgs(1)(cmd, args); err != nil {
		return cmdline.UsageError{Err: err}
	}
	return nil
}
