package troupe

import (
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/wrap"
	"github.com/troupekeeper/troupe/cmd/troupe/shell"
	"github.com/troupekeeper/troupe/server/connect"
)

// addTarget gives lock or register the connection flags and the completion of cli.
func addTarget(cmd *cobra.Command) *wrap.Target {
	t, flags := &wrap.Target{}, cmd.Flags()
	addSessionFlags(flags, &t.Servers, &t.Timeout, &t.Wait)
	flags.BoolVarP(&t.Verbose, "verbose", "v", false, "print progress and session state changes")
	t.Access = connect.Add(flags, nil)
	t.Access.Complete(cmd)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveDefault // the path is complete, and the command and its arguments may be files
		}
		return completeCLI(cmd, shell.Options{}, t.Access, append(args, "stat"), word) // the shell's stat takes any path
	}
	return t
}
