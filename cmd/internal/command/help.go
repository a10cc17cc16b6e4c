package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"

	markdown "github.com/troupekeeper/troupe/cmd/internal/help"
	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// maxPageWidth is the maximum width of a manual page on a terminal. It is also the width used when the output is not a terminal.
const maxPageWidth = 100

const helpLong = `Describes a command, or prints a page of the manual. If the argument is neither a command nor a topic, it searches the
manual and shows an excerpt of each matching section, best matches first. The exit code is 2 if nothing matches. To search for
a flag, put -- before it.

On a terminal, a long page is shown in $PAGER (default: less; PAGER=cat disables it). NO_COLOR=1 disables color.`

// addHelp extends `troupe help` with the manual's pages.
func addHelp(root *cobra.Command, m manual) {
	var manDir string
	help := &cobra.Command{
		Use:     "help [command, topic or words]",
		Short:   "Describe a command, or print or search the manual",
		Long:    helpLong,
		Example: "  troupe help getting-started\n  troupe help backup save\n  troupe help session timeout\n  troupe help --man ./man1",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			names := m.topics()
			for _, c := range root.Commands() {
				names = append(names, c.Name())
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case !c.Flags().Changed("man"):
				return m.help(c, root, args)
			case len(args) > 0:
				return cmdline.UsageError{Err: errors.New("--man takes a directory and no other arguments")}
			}
			return writeManPages(root, manDir)
		},
	}
	help.Flags().StringVar(&manDir, "man", "", "write a man page for each command to the directory `DIR`")
	root.SetHelpCommand(help)
	var width int // of the terminal; cobra replaces the output with a buffer before it requests the usage
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), reference(root).Usage(c, width))
		return err
	})
	commandHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if screen.Width(c.OutOrStdout()) > 0 {
			width = terminal.Columns()
		}
		commandHelp(c, args)
		if c == root {
			m.listTopics(c.OutOrStdout())
		}
	})
}

// help prints the manual page or the command description that args selects. A topic may be written with spaces instead of dashes.
func (m manual) help(c, root *cobra.Command, args []string) error {
	if page, ok := m.findPage(strings.Join(args, "-")); ok {
		return show(c.OutOrStdout(), func(o markdown.Options) string { return markdown.Render([]byte(page.text), o) })
	}
	found, _, err := root.Find(args)
	if err == nil {
		err = unknownCommand(root, args)
	}
	if err != nil || found == root && len(args) > 0 && strings.HasPrefix(args[0], "-") { // Find ignores a word that looks like a flag
		return m.showMatches(c.OutOrStdout(), strings.Join(args, " "))
	}
	found.InitDefaultHelpFlag() // as cobra does, so that the flag is listed
	return found.Help()
}

func (m manual) showMatches(out io.Writer, text string) error {
	if found := m.search(text); len(found) > 0 {
		return show(out, func(o markdown.Options) string { return formatMatches(found, o) })
	}
	return cmdline.UsageError{Err: fmt.Errorf("no command or topic is named %q, and the manual does not mention it; the topics are: %s",
		text, strings.Join(m.topics(), ", "))}
}

// listTopics prints the index. executeWithOutput reports write errors.
func (m manual) listTopics(out io.Writer) {
	fmt.Fprintln(out, "\nManual pages, for `troupe help TOPIC`. `troupe help WORD` searches them.")
	for _, g := range m.index() {
		fmt.Fprintf(out, "\n%s:\n", g.title)
		for _, p := range g.pages {
			fmt.Fprintf(out, "  %-23s %s\n", p.topic, p.title())
		}
	}
}

// show prints the text that render returns. On a terminal it uses the terminal's width, color and the pager.
func show(out io.Writer, render func(markdown.Options) string) error {
	if screen.Width(out) == 0 {
		_, err := io.WriteString(out, render(markdown.Options{Width: maxPageWidth}))
		return err
	}
	o := markdown.Options{Width: maxPageWidth, Color: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
	if columns := terminal.Columns(); columns > 0 {
		o.Width = min(columns, maxPageWidth)
	}
	// Let the pager handle Ctrl-C. If the signal terminated this process, the user's shell and the pager would compete for the terminal.
	interrupts := make(chan os.Signal, 1)
	pager := terminal.NewPager(terminal.NewScreen(out, true), true,
		func() { signal.Notify(interrupts, os.Interrupt) }, func() { signal.Stop(interrupts) })
	_, err := io.WriteString(pager, render(o))
	if errors.Is(err, terminal.ErrPagerLeft) {
		err = nil
	}
	return errors.Join(err, pager.Close())
}
