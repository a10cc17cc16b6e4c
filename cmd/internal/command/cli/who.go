package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// NewWho creates the who command.
func NewWho(version string) *cobra.Command {
	cmd := fromShell("who", version)
	cmd.Use = "who [SESSION|USER|ADDRESS|PATH] [flags]"
	cmd.Short = "Explain a session, a client or a lock, and what has happened to it"
	cmd.Long = "Shows who is behind a session, a user or an address, or who holds and waits at a path. It adds ended sessions, lost\n" +
		"connections, denials and refused logins. Without an argument, it covers all clients. See `troupe help troubleshooting`."
	cmd.Example = "  troupe who 0x2a1c04f0007\n  troupe who billing\n  troupe who 10.0.3.7\n  troupe who /locks/billing"
	return cmd
}

// NewTop creates the top command.
func NewTop(version string) *cobra.Command {
	cmd := fromShell("top", version)
	cmd.Use = "top [PATH] [flags]"
	cmd.Short = "List the busiest clients or subtrees"
	cmd.Long = "Lists the busiest clients of all members, like top, or with --group path the busiest subtrees below a path. On a\n" +
		"terminal, it refreshes until q or Ctrl-C. `troupe who` explains a client, and `troupe limit` slows it down."
	cmd.Example = "  troupe top\n  troupe top --by watches --group address\n  troupe top --group path /app"
	return cmd
}

// fromShell returns a command that runs troupe cli with a verb before its arguments. The shell parses the verb's options.
func fromShell(verb, version string) *cobra.Command {
	cmd := New(version)
	all := commands.All()
	for _, o := range all[slices.IndexFunc(all, func(c *commands.Command) bool { return c.Name == verb })].Options {
		if o.Value == "" {
			cmd.Flags().Bool(o.Name, false, o.About)
		} else {
			cmd.Flags().String(o.Name, "", strings.ReplaceAll(o.About, " -", " --"))
		}
	}
	for _, name := range strings.Fields("timeout waitforconnection readonly quiet verbose fail-fast list-profiles") {
		_ = cmd.Flags().MarkHidden(name) // these flags exist
	}
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if slices.Contains(args, "--help") || slices.Contains(args, "-h") {
			return cmd.Help()
		}
		if at := slices.Index(args, "-s"); at >= 0 { // after a verb, single letters are the verb's own
			args[at] = "--server"
		}
		return run(cmd, append([]string{verb}, args...))
	}
	complete := cmd.ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		return complete(cmd, append([]string{verb}, args...), begun)
	}
	return cmd
}
