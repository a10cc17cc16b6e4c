package status

import (
	"context"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// The exit codes. exitDown is also used if no member responds, because the command then cannot confirm that the ensemble is serving.
const (
	exitDegraded = operate.ExitCode(1)
	exitDown     = operate.ExitCode(2)
)

// reportTimeout is how long a server may take to return its report. The server itself waits up to two seconds for the other members.
const reportTimeout = 10 * time.Second

// command holds the state of one invocation of `troupe status`.
type command struct {
	*operate.Flags
	cmd    *cobra.Command
	port   adminport.Options
	member string // the member to show; "" for all
	watch  bool
	actors bool
	every  time.Duration
	bundle string

	overwrite bool   // replace an existing bundle file
	target    string // the flags that select the ensemble
}

const long = `Queries any member for the health of the whole ensemble (ok, degraded or down), the cause of any problem, and the
command to run next. Given the id or host of a member, it shows that member in detail. A caller without a role
sees only the health summary and the members.

With --actors, it shows the actors of one member instead: their rates, queues and busy time, the bottleneck, and the
supervision tree. Unless a member is named, the text shows the one with the ensemble's bottleneck, and JSON the one that
responds. It then exits with 0 if the member has reported them. See troupe help actors.

Exit codes: 0 ok; 1 degraded: clients are served, but fault tolerance is reduced, a resource is running out, or a stage has
failed or differs between members; 2 down: no write can commit, or unknown: too few members respond to tell.`

// New returns the status command.
func New() *cobra.Command {
	c := &command{}
	c.cmd = &cobra.Command{
		Use:   "status [member]",
		Short: "Show an ensemble's health and how to fix problems",
		Long:  long,
		Example: "  troupe status\n  troupe status --server zk1:2181,zk2:2181,zk3:2181 --watch\n" +
			"  troupe status 3\n  troupe status --actors 3\n  troupe status --bundle ticket.tar.gz",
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
	set.BoolVarP(&c.watch, "watch", "w", false, "keep polling: redraw on a terminal, otherwise print changes; with --json, print one line "+
		"per poll")
	set.BoolVar(&c.actors, "actors", false, "show the actors of a member (by default the one with the ensemble's bottleneck)")
	set.DurationVar(&c.every, "every", 2*time.Second, "polling interval for --watch")
	set.StringVar(&c.bundle, "bundle", "", "write a support bundle (status, configuration, logs, metrics and profiles of all members, "+
		"without secrets) to this `FILE`, or - for standard output")
	set.BoolVar(&c.overwrite, "overwrite", false, "with --bundle: replace an existing file")
	return c.cmd
}

func (c *command) run() error {
	switch {
	case c.bundle != "" && (c.watch || c.JSON || c.member != ""):
		return cmdline.Usagef("--bundle covers all members and cannot be combined with --watch, --json or a member argument")
	case c.bundle != "" && c.actors:
		return cmdline.Usagef("--bundle cannot be combined with --actors")
	case c.every <= 0:
		return cmdline.Usagef("--every must be greater than 0, for example 2s")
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
		return c.writeBundle(ctx)
	case c.actors:
		return c.showActors(ctx)
	case c.watch:
		return c.follow(ctx, func() frame { return c.reportFrame(ctx) })
	}
	r, err := c.fetch(ctx)
	if err != nil {
		return c.reportUnreachable(ctx, err)
	}
	if c.member == "" {
		err = c.Print(c.cmd, document(r), func(w io.Writer) { c.write(w, r) })
	} else {
		err = c.showMember(r)
	}
	if err != nil {
		return err
	}
	return exit(r)
}

// document returns the JSON form of a report. A reduced report omits the withheld fields, which would otherwise appear as zeros.
func document(r *status.Report) any {
	if r.Reduced {
		return r.Overview()
	}
	return r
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
	ctx, cancel := dns.WithTimeout(ctx, reportTimeout)
	defer cancel()
	port, err := adminport.Find(ctx, o)
	if err != nil {
		return nil, err
	}
	return port.Call(ctx, status.GetReport, adminport.None{})
}

// next adds the flags that select the ensemble and log in to a suggested troupe command.
func (c *command) next(command string) string {
	if c.target == "" || operate.Suggest(c.cmd, command) == command {
		return command
	}
	if !strings.HasPrefix(command, "troupe ") || strings.HasPrefix(command, "troupe cli ") { // later flags belong to the shell's command
		return operate.Suggest(c.cmd, command)
	}
	return command + c.target
}

// sentence returns the text of a finding for printing.
func (c *command) sentence(r *status.Report, text string) string {
	return printable(operate.Suggest(c.cmd, withHost(r, text)))
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(interface{ Fd() uintptr })
	return ok && isatty.IsTerminal(f.Fd()) && os.Getenv("TERM") != "dumb"
}
