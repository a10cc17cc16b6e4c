package command

import (
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/lock"
	"github.com/troupekeeper/troupe/cmd/internal/shell"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// addTarget gives lock or register the connection flags and the completion of cli.
func addTarget(cmd *cobra.Command) *lock.Target {
	t := &lock.Target{}
	flags := cmd.Flags()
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
