package help

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// Reference is the source of a program's command documentation.
type Reference struct {
	Root       *cobra.Command
	FlagGroups []FlagGroup
	// Verbs lists the commands that a command interprets itself, by the path of that command.
	Verbs map[string][]*commands.Command
}

// commandGroup is a heading with the commands below it.
type commandGroup struct {
	title    string
	commands []*cobra.Command
}

// groupsOf returns the visible subcommands of c, in the order of --help.
func groupsOf(c *cobra.Command) (groups []commandGroup) {
	for _, g := range append(slices.Clone(c.Groups()), &cobra.Group{Title: "Available Commands"}) {
		group := commandGroup{title: strings.TrimSuffix(g.Title, ":")}
		for _, below := range c.Commands() {
			if below.GroupID == g.ID && (below.IsAvailableCommand() || below.Name() == "help") {
				group.commands = append(group.commands, below)
			}
		}
		if len(group.commands) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// descendants returns the visible commands below c, each followed by its own.
func descendants(c *cobra.Command) (all []*cobra.Command) {
	for _, g := range groupsOf(c) {
		for _, below := range g.commands {
			all = append(append(all, below), descendants(below)...)
		}
	}
	return all
}

// pageName returns the name of a command's man page, which is also its anchor in the command reference.
func pageName(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

// synopsis returns the forms of a command line.
func synopsis(c *cobra.Command) (lines []string) {
	c.InitDefaultHelpFlag() // UseLine mentions flags only if the command has one
	if c.Runnable() {
		lines = append(lines, c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		lines = append(lines, c.CommandPath()+" [command]")
	}
	return lines
}

// block is a paragraph of a description, or a run of indented lines whose layout matters.
type block struct {
	lines    []string
	indented bool
}

// description splits a command's description into blocks.
func description(c *cobra.Command) (blocks []block) {
	text := cmp.Or(c.Long, c.Short+".")
	if len(c.Aliases) > 0 {
		text += "\n\nAliases: " + strings.Join(c.Aliases, ", ")
	}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		for i, line := range strings.Split(paragraph, "\n") {
			line, indented := strings.CutPrefix(line, "  ")
			if i == 0 || indented != blocks[len(blocks)-1].indented {
				blocks = append(blocks, block{indented: indented})
			}
			last := &blocks[len(blocks)-1]
			last.lines = append(last.lines, line)
		}
	}
	return blocks
}

var exampleIndent = regexp.MustCompile(`(?m)^  `)

// examples returns the lines of a command's examples without their indentation.
func examples(c *cobra.Command) []string {
	return strings.Split(exampleIndent.ReplaceAllString(c.Example, ""), "\n")
}

// optionSpelling returns an option of a verb as it is typed.
func optionSpelling(o commands.Option) string { return strings.TrimSpace("-" + o.Name + " " + o.Value) }
