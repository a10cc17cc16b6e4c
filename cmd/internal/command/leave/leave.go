package leave

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Removes one member, identified by its id or its address (host or host:port). Use it before you stop a server
permanently, or after a server is lost. The command can be sent to any member. It refuses if no healthy quorum would remain, and exits
with 0 once the change is committed. The other members need no configuration change. A server that was started with --join rejoins the
next time it starts.

With --above N, the command removes all members whose id is greater than N, one at a time, and succeeds if there are none. Use it
before you scale a StatefulSet down to N pods.`

// New returns the leave command.
func New() *cobra.Command {
	var f *operate.Flags
	var above int
	c := &cobra.Command{
		Use:     "leave <member>",
		Short:   "Remove a member from its ensemble",
		Long:    long,
		Example: "  troupe leave 3\n  troupe leave zk3 --server zk1:2181 --yes\n  troupe leave --above 3",
		Args: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("above") {
				return cobra.ExactArgs(1)(cmd, args)
			}
			if len(args) > 0 || above < 1 {
				return cmdline.Usagef("--above requires an id of at least 1, and cannot be combined with a member")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if above > 0 {
				return runAbove(cmd, f, above)
			}
			return run(cmd, f, args[0])
		},
	}
	c.Flags().IntVar(&above, "above", 0, "remove all members whose id is greater than `N`")
	f = operate.Add(c, true)
	return c
}

func run(cmd *cobra.Command, f *operate.Flags, member string) error {
	if id, err := strconv.Atoi(member); member == "" || err == nil && (id < 1 || id > messages.MaxServerID) {
		return cmdline.Usagef("invalid member %q: specify its host, or its id from 1 to %d", member, messages.MaxServerID)
	}
	ctx, stop := operate.Context(cmd)
	defer stop()
	port, err := f.Port(ctx, cmd)
	if err != nil {
		return err
	}
	name := "server " + member
	if !f.Yes {
		name = describe(ctx, port, member)
	}
	if err := f.Confirm(cmd, "Remove "+text.Printable(name)+" from its ensemble?"); err != nil {
		return err
	}
	return remove(ctx, cmd, f, port, member)
}

// runAbove removes the members whose id is greater than last.
func runAbove(cmd *cobra.Command, f *operate.Flags, last int) error {
	ctx, stop := operate.Context(cmd)
	defer stop()
	port, err := f.Port(ctx, cmd)
	if err != nil {
		return err
	}
	report, err := port.Call(ctx, status.GetReport, adminport.None{})
	if err != nil {
		return err
	}
	var down, up []messages.ServerID
	for _, m := range slices.Backward(report.Members) {
		switch {
		case int(m.ID) <= last || m.Role == "":
		case m.Answered:
			up = append(up, m.ID)
		default:
			down = append(down, m.ID)
		}
	}
	ids := slices.Concat(down, up) // the quorum may need a running member until the unreachable ones are removed
	if len(ids) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "no member has an id above %d\n", last)
		return nil
	}
	if err := f.Confirm(cmd, "Remove the servers "+text.IDs(ids)+" from their ensemble?"); err != nil {
		return err
	}
	for _, id := range ids {
		if err := remove(ctx, cmd, f, port, strconv.Itoa(int(id))); err != nil {
			return err
		}
	}
	return nil
}

// Remove removes the member with an id or address, and returns when the change is committed.
func Remove(ctx context.Context, port *adminport.Port, member string) (join.Left, error) {
	left, err := port.Call(ctx, join.RemoveMember, join.RemoveRequest{Member: &member})
	if err == nil && (slices.Contains(left.Voters, left.Removed) || slices.Contains(left.Observers, left.Removed)) {
		err = fmt.Errorf("server %d is still a member because the leader changed during the request: run the command again", left.Removed)
	}
	return left, err
}

func remove(ctx context.Context, cmd *cobra.Command, f *operate.Flags, port *adminport.Port, member string) error {
	left, err := Remove(ctx, port, member)
	if err != nil {
		return err
	}
	return f.Print(cmd, left, func(w io.Writer) {
		fmt.Fprintf(w, "server %d is no longer a member\nvoters     %s\n", left.Removed, text.IDs(left.Voters))
		if len(left.Observers) > 0 {
			fmt.Fprintf(w, "observers  %s\n", text.IDs(left.Observers))
		}
		fmt.Fprintln(w, "If it is still running, stop it now: it continues to serve its clients but does not vote.")
	})
}

// describe names a member for the prompt, with its host: --join assigns ids in order of arrival, so server 3 need not be zk3.
func describe(ctx context.Context, port *adminport.Port, member string) string {
	id, err := strconv.Atoi(member)
	if err != nil {
		return "the server at " + member
	}
	if report, err := port.Call(ctx, status.GetReport, adminport.None{}); err == nil { // the removal does not depend on the status
		for _, m := range report.Members {
			if int(m.ID) == id && len(m.Addresses) > 0 {
				return fmt.Sprintf("server %d at %s", id, m.Addresses[0])
			}
		}
	}
	return fmt.Sprintf("server %d (address unknown)", id)
}
