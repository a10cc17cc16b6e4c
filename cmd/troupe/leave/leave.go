package leave

import (
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin"
)

// New returns the leave command.
func New() *cobra.Command {
	var f *operate.Flags
	c := &cobra.Command{
		Use:   "leave <member>",
		Short: "Take a member out of its ensemble",
		Long: "Remove one member, named by its id or its host (host or host:port), before it is stopped permanently or when it is lost.\n" +
			"Any member can be asked. The command refuses if no healthy quorum would remain, and exits with 0 once the change is committed.\n" +
			"The others need no new configuration. A server that was started with --join comes back with its next start.",
		Example: "  troupe leave 3\n  troupe leave zk3 --server zk1:2181 --yes",
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return run(cmd, f, args[0]) },
	}
	f = operate.Add(c, true)
	return c
}

func run(cmd *cobra.Command, f *operate.Flags, member string) error {
	if id, err := strconv.Atoi(member); member == "" || err == nil && (id < 1 || id > messages.MaxServerID) {
		return operate.UsageError{Err: fmt.Errorf("%q is not a member: name its host, or its id from 1 to %d", member, messages.MaxServerID)}
	}
	ctx, stop := operate.Context(cmd)
	defer stop()
	port, err := f.Port(ctx, cmd)
	if err != nil {
		return err
	}
	if err := f.Confirm(cmd, "Take server "+member+" out of its ensemble?"); err != nil {
		return err
	}
	var left admin.Left
	if err := port.Post(ctx, "/leave", url.Values{"member": {member}}, &left); err != nil {
		return err
	}
	if slices.Contains(left.Voters, left.Removed) || slices.Contains(left.Observers, left.Removed) {
		return fmt.Errorf("server %d is still a member, because the leader changed meanwhile: run the command again", left.Removed)
	}
	return f.Print(cmd, left, func(w io.Writer) {
		fmt.Fprintf(w, "server %d is no member any more\nvoters     %s\n", left.Removed, list(left.Voters))
		if len(left.Observers) > 0 {
			fmt.Fprintf(w, "observers  %s\n", list(left.Observers))
		}
		fmt.Fprintln(w, "If it still runs, stop it now: it serves its clients, and doesn't vote.")
	})
}

func list(ids []messages.ServerID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return strings.Join(words, ", ")
}
