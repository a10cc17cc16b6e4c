//go:build unix

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// leftovers tracks the znodes that a command has on the server. A scenario does not delete its keys, so that the next run can reuse them.
type leftovers struct {
	trail owned.Trail
	// flags is nil if the command uses only servers that it has started.
	flags                    atomic.Pointer[flags]
	signaled, terminalClosed atomic.Bool
	// shared reports that other generators may be using the same keys.
	shared bool
}

type leftoversKey struct{}

func leftoversOf(c *cobra.Command) *leftovers {
	ctx := cmp.Or(c.Context(), context.Background())
	l, ok := ctx.Value(leftoversKey{}).(*leftovers)
	if !ok {
		l = &leftovers{}
		l.trail.OnFirst = func() { l.announce(c) }
		c.SetContext(context.WithValue(ctx, leftoversKey{}, l))
	}
	return l
}

// announce prints the cleanup command in advance, for the endings at which nothing can be printed, and names the servers.
func (l *leftovers) announce(c *cobra.Command) {
	f := l.flags.Load()
	if f == nil || c.Name() == "clean" || (f.quiet && screen.Width(c.ErrOrStderr()) == 0) || f.oneDocument(c) {
		return
	}
	_, _ = fmt.Fprintln(c.ErrOrStderr(), "if this run is killed, remove its znodes with:", f.cleanupCommand(c, f.cfg.Keys.Root))
	_, _ = fmt.Fprintln(c.ErrOrStderr(), "sending load to", strings.Join(f.cfg.Servers, ","))
}

// print prints a cleanup command for each root that remains.
func (l *leftovers) print(c *cobra.Command, prefix string) (err error) {
	f := l.flags.Load()
	if f == nil || (f.quiet && f.oneDocument(c)) {
		return nil
	}
	for _, root := range l.trail.Roots() {
		if err == nil {
			_, err = fmt.Fprintf(c.ErrOrStderr(), "%s%s remains on the server; to remove it: %s\n", prefix, root, f.cleanupCommand(c, root))
		}
	}
	return err
}

// oneDocument reports whether a script may parse standard output and standard error as one document.
func (f *flags) oneDocument(c *cobra.Command) bool {
	return f.stdoutTaken() && outputsMerged(c)
}

// outputsMerged reports whether standard output and standard error go to the same file or pipe.
func outputsMerged(c *cobra.Command) bool {
	if _, standard := c.ErrOrStderr().(*screen.Writer); !standard {
		return reflect.TypeOf(c.ErrOrStderr()).Comparable() && c.OutOrStdout() == c.ErrOrStderr()
	}
	stdout, _ := os.Stdout.Stat() // SameFile is false after an error
	stderr, _ := os.Stderr.Stat()
	return os.SameFile(stdout, stderr) && screen.Width(os.Stderr) == 0
}

// finish prints the cleanup commands. If a signal has ended both the run and their reader, it removes the directories that this command
// has created instead. Those that it has reused stay, because the run that created them has printed the command.
func (l *leftovers) finish(c *cobra.Command) {
	defer c.SetContext(context.WithValue(c.Context(), leftoversKey{}, nil)) // a program may execute the command again
	f, unread := l.flags.Load(), l.print(c, "") != nil && l.signaled.Load() || l.terminalClosed.Load()
	if f == nil || !unread || l.shared {
		return
	}
	conn := f.newConn()
	conn.Reached = true
	defer conn.Close()
	ctx := context.WithoutCancel(c.Context())
	for _, dir := range l.trail.Dirs() {
		if _, err := conn.Remove(ctx, dir); err != nil {
			return // there is no stream on which to report it
		}
	}
}

func (f *flags) newConn() *owned.Conn {
	return &owned.Conn{Servers: f.cfg.Servers, Access: f.cfg.Access, Timeout: f.cfg.ReplyTimeout}
}

// cleanupCommand returns the command line that deletes the benchmark's znodes below root, which includes any chroot. It contains no secret.
func (f *flags) cleanupCommand(c *cobra.Command, root string) string {
	line := "troupe bench clean -s " + text.ShellWord(strings.Join(f.cfg.Servers, ",")) + f.access.Repeat()
	if root != load.DefaultConfig().Keys.Root {
		line += " --root " + text.ShellWord(root)
	}
	if given, ok := c.Flags().Lookup("auth").Value.(cobra.SliceValue); ok {
		for _, credential := range given.GetSlice() {
			scheme, proof, _ := strings.Cut(credential, ":")
			if proof, _, _ = strings.Cut(proof, ":"); scheme != "digest" { // digest:USER prompts for the password
				proof = "CREDENTIAL"
			}
			line += " --auth " + text.ShellWord(scheme+":"+proof)
		}
	}
	return line
}

func cleanCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "clean", Short: "Delete the znodes that benchmarks have created", Args: cobra.NoArgs,
		Long: `Delete the znodes that scenarios, workloads and replays have created at or below --root, including
those of runs that were killed or are still running. All other znodes remain.`,
		RunE: func(c *cobra.Command, _ []string) error { return f.clean(c) },
	}
	f.bind(c)
	ignoreFlags(c, "json", "html", "png", "pid")
	for _, unused := range []string{"keys", "size", "session-timeout"} {
		_ = c.Flags().MarkHidden(unused) // fails only for a flag that does not exist
	}
	return c
}

func (f *flags) clean(c *cobra.Command) error {
	ctx, stop := interruptible(c)
	defer stop()
	if err := f.check(c); err != nil {
		return err
	}
	conn, progress, root, total := f.newConn(), progressOf(c, f.quiet), f.cfg.Keys.Root, 0
	defer conn.Close()
	conn.Progress = func(replies int) {
		owned.TrailOf(ctx).Add(root)
		total += replies
		progress.Show("cleaning %s: %d requests", root, total)
	}
	removed, err := conn.Remove(ctx, root)
	progress.Done()
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("interrupted after deleting %s", text.Plural(removed.Deleted, "znode"))
	}
	if err != nil || f.quiet {
		return err
	}
	text := fmt.Sprintf("%s: znodes deleted: %d", root, removed.Deleted)
	if removed.Foreign > len(removed.Examples) {
		removed.Examples = append(removed.Examples, "…")
	}
	if removed.Foreign > 0 {
		text += fmt.Sprintf("; left because no benchmark is known to have created them: %d (%s)",
			removed.Foreign, strings.Join(removed.Examples, ", "))
	}
	if removed.Unreadable > 0 {
		text += fmt.Sprintf("; %d of them cannot be read (NoAuth)", removed.Unreadable)
	}
	_, _ = fmt.Fprintln(c.ErrOrStderr(), text)
	return nil
}

// ignoreFlags hides common flags that have no effect on a command, and warns if they are given.
func ignoreFlags(c *cobra.Command, names ...string) {
	for _, name := range names {
		c.Flags().Lookup(name).Hidden = true
	}
	c.PreRun = func(c *cobra.Command, _ []string) {
		for _, name := range names {
			if c.Flags().Changed(name) {
				_, _ = fmt.Fprintf(c.ErrOrStderr(), "warning: `troupe bench %s` ignores --%s\n", c.Name(), name)
			}
		}
	}
}
