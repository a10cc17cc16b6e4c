package apply

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Compares DIR with its hosts and their ensemble, prints a plan, and carries it out after a confirmation. It installs the files
of DIR/HOST in /etc/troupe, starts stopped members, restarts those that need it one at a time, and removes dropped or revoked hosts. It
never deletes data or other files, and skips hidden files. After a failure or an interruption, run it again.

Each host needs systemd, and sudo without a password. The command logs in to the ensemble with DIR/admin/password, through ssh -W if it
cannot reach a port directly.

Without --force, it refuses to undo a change from a host or from another copy of DIR, to drop a running stage, to leave out a host, to
start members without their data, and to restart one of only two voters.

Exit code: 0 the hosts match; 1 they do not; 2 invalid arguments; 3 a dry run could not check every host.`

// The exit codes of a dry run.
const (
	exitDifferent  = operate.ExitCode(1)
	exitIncomplete = operate.ExitCode(3)
)

// options are the flags that a plan needs.
type options struct {
	software     *software
	force        bool
	ignoreStages bool
	wait         time.Duration
}

type command struct {
	options
	dir    string
	dryRun bool
	yes    bool
}

// New returns the apply command.
func New() *cobra.Command {
	c := &command{options: options{software: &software{}}}
	cmd := &cobra.Command{
		Use:   "apply DIR",
		Short: "Make the hosts match the directory of troupe init, over SSH",
		Long:  long,
		Example: "  troupe apply prod --package troupe.deb\n  troupe apply prod --dry-run\n" +
			"  troupe apply prod --binary mystage",
		Args: cobra.ExactArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			c.dir = args[0]
			return provision.Locked(&c.dir, c.run)(cmd, args)
		},
	}
	set := cmd.Flags()
	set.StringVar(&c.software.packagePath, "package", "", "install this .deb or .rpm `file`, also over a later release")
	set.StringVar(&c.software.binaryPath, "binary", "", "run this custom build's `file`, as /usr/local/bin/troupe")
	set.BoolVar(&c.software.removeBinary, "remove-binary", false, "undo --binary, and run the package's binary again")
	set.BoolVar(&c.dryRun, "dry-run", false, "print the plan; change nothing")
	set.BoolVarP(&c.yes, "yes", "y", false, "do not prompt for confirmation")
	set.BoolVar(&c.force, "force", false, "override the refusals")
	set.BoolVar(&c.ignoreStages, "ignore-stages", false, "continue to restart members if a stage is down")
	set.DurationVar(&c.wait, "wait", 10*time.Minute, "how long to wait for each step")
	return cmd
}

func (c *command) run(cmd *cobra.Command, _ []string) error {
	if c.wait <= 0 {
		return cmdline.Usagef("invalid --wait %v: must be greater than 0", c.wait)
	}
	if err := c.software.load(); err != nil {
		return err
	}
	ctx, stop := operate.Context(cmd)
	defer stop()
	context.AfterFunc(ctx, stop) // a second Ctrl-C terminates the process
	p, err := c.makePlan(ctx, cmd)
	switch {
	case err == nil && c.dryRun:
		err = finishDryRun(p)
	case err == nil:
		err = c.carryOut(ctx, p)
	case c.dryRun && ctx.Err() == nil:
		cmd.PrintErrln("troupe:", text.PrintableLines(err.Error()))
		return exitIncomplete
	}
	if err != nil && ctx.Err() != nil {
		cmd.PrintErrln("interrupted: to continue, run the command again")
		return operate.Interrupted
	}
	return err
}

// makePlan compares and prints the result.
func (c *command) makePlan(ctx context.Context, cmd *cobra.Command) (p *plan, err error) {
	p = &plan{cmd: cmd, options: c.options}
	if p.dir, err = provision.Open(c.dir); err != nil {
		return nil, err
	}
	if p.record, err = loadRecord(p.dir); err != nil {
		return nil, err
	}
	if err := p.compare(ctx); err != nil {
		return nil, err
	}
	p.print(cmd.OutOrStdout())
	for _, warning := range p.warnings() {
		cmd.PrintErrln("warning:", text.Printable(warning))
	}
	for _, refusal := range p.refusals() {
		cmd.PrintErrln("needs --force:", text.Printable(refusal))
	}
	return p, nil
}

func finishDryRun(p *plan) error {
	switch {
	case len(p.leftOut) > 0:
		return exitIncomplete
	case p.hasChanges():
		return exitDifferent
	case p.noQuorum != nil && len(p.report.Members) == 0:
		return exitIncomplete
	}
	if err := errors.Join(p.noQuorum, p.checkEnsemble(), p.remainingDifferences()); err != nil {
		return fmt.Errorf("the files match, but the ensemble does not: %w", err)
	}
	p.printMatch()
	return nil
}

func (c *command) carryOut(ctx context.Context, p *plan) error {
	if len(p.refusals()) > 0 && !c.force {
		return errors.New("nothing was changed. To continue anyway, pass --force")
	}
	if p.hasChanges() {
		fmt.Fprintln(p.cmd.OutOrStdout())
		if err := (&operate.Flags{Yes: c.yes}).Confirm(p.cmd, "Carry out this plan?"); err != nil {
			return err
		}
	}
	if err := p.execute(ctx); err != nil {
		return fmt.Errorf("%w\nThe hosts do not match %s yet. Correct the problem, and run the command again", err, c.dir)
	}
	p.printMatch()
	return nil
}

func (p *plan) printMatch() {
	fmt.Fprintf(p.cmd.OutOrStdout(), "the hosts match %s, and their members are in sync\n", text.Printable(p.dir.Path))
}
