package command

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/help"
	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const helpLong = `Describes a command, or prints a page of the manual. If the argument is neither a command nor a topic, it searches the
manual and shows an excerpt of each matching section, best matches first. The exit code is 2 if nothing matches. To search for
a flag, put -- before it.

On a terminal, a long page is shown in $PAGER (default: less; PAGER=cat disables it). NO_COLOR=1 disables color.`

// addHelp extends `troupe help` with the manual's pages.
func addHelp(root *cobra.Command, m help.Manual) {
	var manDir string
	cmd := &cobra.Command{
		Use:     "help [command, topic or words]",
		Short:   "Describe a command, or print or search the manual",
		Long:    helpLong,
		Example: "  troupe help getting-started\n  troupe help backup save\n  troupe help session timeout\n  troupe help --man ./man1",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			names := m.Topics()
			for _, c := range root.Commands() {
				names = append(names, c.Name())
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case !c.Flags().Changed("man"):
				return runHelp(m, c, root, args)
			case len(args) > 0:
				return cmdline.Usagef("--man takes a directory and no other arguments")
			}
			return help.WriteManPages(root, manDir)
		},
	}
	cmd.Flags().StringVar(&manDir, "man", "", "write a man page for each command to the directory `DIR`")
	root.SetHelpCommand(cmd)
	var width int // of the terminal; cobra replaces the output with a buffer before it requests the usage
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), help.NewReference(root).Usage(c, width))
		return err
	})
	commandHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if screen.Width(c.OutOrStdout()) > 0 {
			width = terminal.Columns()
		}
		commandHelp(c, args)
		if c == root {
			m.ListTopics(c.OutOrStdout())
		}
	})
}

// runHelp prints the manual page or the command description that args selects. A topic may be written with spaces instead of dashes.
func runHelp(m help.Manual, c, root *cobra.Command, args []string) error {
	if page, ok := m.FindPage(strings.Join(args, "-")); ok {
		return page.Show(c.OutOrStdout())
	}
	found, _, err := root.Find(args)
	if err == nil {
		err = unknownCommand(root, args)
	}
	if err != nil || found == root && len(args) > 0 && strings.HasPrefix(args[0], "-") { // Find ignores a word that looks like a flag
		return m.ShowMatches(c.OutOrStdout(), strings.Join(args, " "))
	}
	found.InitDefaultHelpFlag() // as cobra does, so that the flag is listed
	return found.Help()
}
