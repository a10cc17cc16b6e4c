package help

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// Usage returns the part of --help that follows the description. Flags are wrapped at the given width, unless it is 0.
func (r Reference) Usage(c *cobra.Command, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  %s\n", strings.Join(synopsis(c), "\n  "))
	if len(c.Aliases) > 0 {
		fmt.Fprintf(&b, "\nAliases:\n  %s\n", c.NameAndAliases())
	}
	if c.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", c.Example)
	}
	for _, g := range groupsOf(c) {
		fmt.Fprintf(&b, "\n%s:\n", g.title)
		for _, below := range g.commands {
			fmt.Fprintf(&b, "  %-*s %s\n", below.NamePadding(), below.Name(), below.Short)
		}
	}
	for _, s := range r.sections(c) {
		title := "Flags"
		if s.title != "" {
			title = s.title + " flags"
		}
		fmt.Fprintf(&b, "\n%s:\n%s", title, s.flags.FlagUsagesWrapped(width))
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nUse \"%s [command] --help\" for more information about a command.\n", c.CommandPath())
	}
	return b.String()
}
