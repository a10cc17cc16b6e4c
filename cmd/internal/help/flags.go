package help

import (
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// maxUngrouped is the number of flags up to which a command lists them without headings.
const maxUngrouped = 10

// FlagGroup is a heading in a long list of flags. A flag belongs to the first group that selects it.
type FlagGroup struct {
	Title   string
	Command string // a path.Match pattern for the command's path without the program's name
	Flags   string // path.Match patterns for the names of flags, separated by spaces, in the order of the listing
}

// flagSection is a heading with the flags below it. The title is empty for the flags that no group selects.
type flagSection struct {
	title string
	flags *pflag.FlagSet
}

func newSection(title string, flags []*pflag.Flag) flagSection {
	s := flagSection{title, pflag.NewFlagSet(title, pflag.ContinueOnError)}
	s.flags.SortFlags = false
	for _, f := range flags {
		shown := *f
		if f.Value.Type() == "bool" { // hiding the method IsBoolFlag keeps pflag from appending [=true|false] to every switch
			shown.Value = struct{ pflag.Value }{f.Value}
		}
		s.flags.AddFlag(&shown)
	}
	return s
}

// sections returns the visible flags of a command, including inherited ones.
func (r Reference) sections(c *cobra.Command) (sections []flagSection) {
	c.InitDefaultHelpFlag() // also adds the inherited flags to c.Flags
	c.InitDefaultVersionFlag()
	var rest []*pflag.Flag
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			rest = append(rest, f)
		}
	})
	if len(rest) <= maxUngrouped {
		return []flagSection{newSection("", rest)}
	}
	_, name, _ := strings.Cut(c.CommandPath(), " ")
	for _, g := range r.FlagGroups {
		var selected []*pflag.Flag
		for pattern := range strings.FieldsSeq(g.Flags) {
			for _, f := range rest {
				if matches(g.Command, name) && matches(pattern, f.Name) {
					selected = append(selected, f)
				}
			}
			rest = slices.DeleteFunc(rest, func(f *pflag.Flag) bool { return slices.Contains(selected, f) })
		}
		if len(selected) > 0 {
			sections = append(sections, newSection(g.Title, selected))
		}
	}
	return slices.Insert(sections, 0, newSection("", rest))
}

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name) // an invalid pattern matches nothing
	return ok
}

// flagText is a flag's line of --help.
type flagText struct{ name, spelling, usage string }

// texts returns the flags of a section. It splits pflag's own lines, because only pflag knows which default values to show.
func (s flagSection) texts() (list []flagText) {
	s.flags.VisitAll(func(f *pflag.Flag) {
		spelling, usage, _ := strings.Cut(strings.TrimSpace(newSection("", []*pflag.Flag{f}).flags.FlagUsages()), "  ")
		list = append(list, flagText{f.Name, spelling, strings.Join(strings.Fields(usage), " ")})
	})
	return list
}
