package status

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/status"
)

// The exit codes. exitDown is also used if no member responds: the ensemble may be serving, but that cannot be confirmed.
const (
	exitDegraded = operate.ExitCode(1)
	exitDown     = operate.ExitCode(2)
)

// reportTimeout is how long a server may take to return its report. The server itself waits up to two seconds for the other members.
const answerPatience = 10 * time.Second

// command holds the state of one invocation of `troupe status`.
type command struct {
	*operate.Flags
	cmd    *cobra.Command
	port   adminport.Options
	member string // the member to show; "" for all
	watch  bool
	every  time.Duration
	bundle string
	target string // the flags that select the ensemble
}

// New returns the status command.
func New() *cobra.Command {
	c := &command{}
	c.cmd = &cobra.Command{
		Use:   "status [member]",
		Short: "Tell whether an ensemble is well, and what to do if it isn't",
		Long: "Ask any member for a verdict on the whole ensemble: ok, degraded or down, why, and what to type next. With the id or\n" +
			"host of a member tell more about that one.\n\n" +
			"Exit code: 0 ok; 1 degraded: clients are served, with less to spare than usual; 2 down, or nobody answers.",
		Example: "  troupe status\n  troupe status --server zk1:2181,zk2:2181,zk3:2181 --watch\n" +
			"  troupe status 3\n  troupe status --bundle ticket.tar.gz",
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				c.member = args[0]
			}
			return c.run()
		},
	}
	c.Flags = operate.Add(c.cmd, false)
	set := c.cmd.Flags()
	set.BoolVarP(&c.watch, "watch", "w", false, "go on: redraw on a terminal, else print what changes; with --json a line each time")
	set.DurationVar(&c.every, "every", 2*time.Second, "time between two looks of --watch")
	set.StringVar(&c.bundle, "bundle", "", "pack status, configuration, log, metrics and profiles of all members for a ticket, "+
		"without secrets: a file, or - for standard output")
	return c.cmd
}

func (c *command) run() error {
	switch {
	case c.bundle != "" && (c.watch || c.JSON || c.member != ""):
		return operate.UsageError{Err: errors.New("--bundle has all members and everything about them: it goes with no other way to show them")}
	case c.every <= 0:
		return operate.UsageError{Err: errors.New("--every must be longer than 0, for example 2s")}
	}
	c.target = operate.Target(c.cmd)
	ctx, cancel := operate.Context(c.cmd)
	defer cancel()
	var err error
	if c.port, err = c.HTTP(c.cmd); err != nil {
		return err
	}
	switch {
	case c.bundle != "":
		return c.pack(ctx)
	case c.watch:
		return c.follow(ctx)
	}
	r, err := c.ask(ctx)
	if err != nil {
		return c.nobody(ctx, err)
	}
	if c.member == "" {
		err = c.Print(c.cmd, r, func(w io.Writer) { c.write(w, r) })
	} else {
		err = c.one(r)
	}
	if err != nil {
		return err
	}
	return exit(r)
}

// exit returns the exit code for a report as an error, or nil if the ensemble is healthy.
func exit(r *status.Report) error {
	switch r.Verdict {
	case status.OK:
		return nil
	case status.Degraded:
		return exitDegraded
	}
	return exitDown
}

func report(ctx context.Context, o adminport.Options) (*status.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, answerPatience)
	defer cancel()
	port, err := adminport.Find(ctx, o)
	if err != nil {
		return nil, err
	}
	r := &status.Report{}
	return r, port.Get(ctx, "/status", nil, r)
}

// next appends the flags that select the ensemble to a suggested troupe command.
func (c *command) next(command string) string {
	if !strings.HasPrefix(command, "troupe ") || strings.HasPrefix(command, "troupe help ") {
		return command
	}
	return command + c.target
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(interface{ Fd() uintptr })
	return ok && isatty.IsTerminal(f.Fd()) && os.Getenv("TERM") != "dumb"
}
