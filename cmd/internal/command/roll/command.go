package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/rebalance"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Restarts the members one at a time: unready members first and the leader last. The leader transfers leadership before it
restarts. A member restarts only when it is safe to stop and the previous member is back in sync. If a member does not come back, or
another member is missing, the rolling restart stops. The exit code is 0 only if every member has restarted and is in sync at the end.

It also stops if a stage of a restarted member is down. A member with stages that run only on a leader, such as schema, admission or a
consumer, takes over the leadership after each restart, to try them. A member refuses a binary that lacks a codec which the ensemble uses.

Each member shuts down gracefully and re-executes the binary at its original path, with the same arguments. Under the shipped unit,
systemd restarts it instead. To restart members in another way, specify a command with --hook. It runs in a shell with the environment
variables MEMBER_ID, MEMBER_HOST and MEMBER_CLIENT (the client address).

The address of any one member is enough. Ctrl-C stops the rolling restart once the current member is back.`

// New returns the roll command.
func New() *cobra.Command {
	var hook string
	var dry, force, ignoreStages, restoreLeader bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "roll",
		Short: "Perform a rolling restart, for example to upgrade an ensemble",
		Long:  long,
		Example: "  troupe roll --dry-run\n  troupe roll --server zk1,zk2,zk3\n" +
			"  troupe roll --hook 'ssh \"$MEMBER_HOST\" sudo systemctl restart troupe'",
		Args: cobra.NoArgs,
	}
	flags := operate.Add(cmd, true)
	cmd.Flags().BoolVar(&dry, "dry-run", false, "print the order and whether each member is safe to stop; change nothing")
	cmd.Flags().BoolVar(&force, "force", false, "restart members even if that interrupts writes, as in a two-member ensemble")
	cmd.Flags().BoolVar(&ignoreStages, "ignore-stages", false, "continue if a stage is down, and do not transfer leadership to try stages")
	cmd.Flags().BoolVar(&restoreLeader, "restore-leader", false, "at the end, return the leadership to the member that had it")
	cmd.Flags().StringVar(&hook, "hook", "", "shell command that restarts a member")
	cmd.Flags().DurationVar(&wait, "wait", 10*time.Minute, "how long to wait for each member to be back in sync")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if wait <= 0 {
			return cmdline.Usagef("invalid --wait %v: must be greater than 0", wait)
		}
		ctx, stop := operate.Context(cmd)
		defer stop()
		context.AfterFunc(ctx, stop) // a second Ctrl-C terminates the process
		e := &ensemble{&operate.Ensemble{Flags: flags, Command: cmd}}
		r := &roller{
			ensemble: e, hook: hook, force: force, wait: wait, interval: operate.PollInterval,
			now: time.Now, out: cmd.OutOrStdout(), waits: cmd.ErrOrStderr(), ignoreStages: ignoreStages,
		}
		if flags.JSON {
			r.out = cmd.ErrOrStderr()
		}
		plan, err := r.ensemble.plan(ctx)
		if err != nil {
			return err
		}
		if dry {
			return errors.Join(flags.Print(cmd, plan, func(w io.Writer) { printPlan(w, cmd, plan) }), incomplete(plan))
		}
		if err := flags.Confirm(cmd, question(plan)); err != nil {
			return err
		}
		done, err := r.roll(ctx, plan)
		if err == nil && restoreLeader {
			err = r.restoreLeader(context.WithoutCancel(ctx), plan.Leader)
		}
		if err == nil {
			rebalance.Suggest(ctx, e.Ensemble)
		}
		if flags.JSON {
			err = errors.Join(flags.Print(cmd, outcome{done}, nil), err)
		}
		return err
	}
	return cmd
}

// incomplete returns an error if a dry run found an unreachable member, or found no leader and so could not determine which members are
// in sync.
func incomplete(plan *probes.Plan) error {
	if i := slices.IndexFunc(plan.Members, unreachable); i >= 0 {
		return fmt.Errorf("server %d is unreachable: %s", plan.Members[i].ID, plan.Members[i].NotReady)
	}
	if plan.Error != "" {
		return errors.New(plan.Error)
	}
	return nil
}

// outcome is the final output of --json.
type outcome struct {
	Restarted []restarted `json:"restarted"`
}

func question(plan *probes.Plan) string {
	order := make([]string, len(plan.Members))
	for i, m := range plan.Members {
		if order[i] = fmt.Sprint(m.ID); m.Host != "" {
			order[i] += " (" + text.Printable(m.Host) + ")"
		}
	}
	if len(order) == 1 {
		return "Restart the only server? Its clients will be blocked until it is back."
	}
	return fmt.Sprintf("Restart servers %s, one at a time in this order?", strings.Join(order, ", "))
}

// printPlan prints the restart order as a table, followed by the obstacles.
func printPlan(w io.Writer, cmd *cobra.Command, plan *probes.Plan) {
	if plan.Error != "" {
		fmt.Fprintf(w, "Cannot determine which members are in sync: %s\n\n", operate.Suggest(cmd, plan.Error))
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "order\tserver\thost\tclient address\tstate\tsafe to stop\tversion")
	cell := func(s string) string { return cmp.Or(text.Printable(s), "-") }
	var obstacles strings.Builder
	for i, m := range plan.Members {
		safe := "no"
		if m.SafeToStop {
			safe = "yes"
		}
		fmt.Fprintf(table, "%d\t%d\t%s\t%s\t%s\t%s\t%s\n", i+1, m.ID, cell(m.Host), cell(m.Client), cell(state(plan, m)), safe, cell(version(m)))
		if why := obstacle(m); why != "" && plan.Error == "" {
			fmt.Fprintf(&obstacles, "server %d: %s\n", m.ID, text.Printable(operate.Suggest(cmd, why)))
		}
	}
	_ = table.Flush() // the command's output records write errors
	if obstacles.Len() > 0 {
		fmt.Fprintf(w, "\n%s", &obstacles)
	}
}

// version returns the release and commit that a member reports.
func version(m probes.Planned) string {
	return strings.TrimSpace(m.Release + " " + m.Commit)
}

// state describes a member's state in a word or two.
func state(plan *probes.Plan, m probes.Planned) string {
	switch {
	case !m.Ready:
		return "not ready"
	case m.ID == plan.Leader && m.ID != 0:
		return "leader"
	case !m.InStep:
		return "lagging"
	}
	return m.Role
}

// obstacle returns the reason why a member should not be restarted or is unhealthy, or "" if there is none.
func obstacle(m probes.Planned) string {
	switch {
	case !m.SafeToStop:
		return m.Reason
	case !m.Ready:
		return m.NotReady
	}
	return ""
}
