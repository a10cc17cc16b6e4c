package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// runnable returns the commands below c that do something.
func runnable(c *cobra.Command) (all []*cobra.Command) {
	for _, below := range c.Commands() {
		if below.Runnable() {
			all = append(all, below)
		}
		all = append(all, runnable(below)...)
	}
	return all
}

// inertRoot returns the program with commands that do nothing, except those that parse their own flags.
func inertRoot() *cobra.Command {
	root := plain.NewRoot()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, c := range runnable(root) {
		if !c.DisableFlagParsing {
			c.Args = cobra.ArbitraryArgs
			c.PreRunE = nil
			c.RunE = func(*cobra.Command, []string) error { return nil }
		}
	}
	return root
}

// emptyValues returns each way to give an empty value to a flag.
func emptyValues(f *pflag.Flag) [][]string {
	long := "--" + f.Name
	forms := [][]string{{long + "="}}
	if f.NoOptDefVal == "" {
		forms = append(forms, []string{long, ""})
	}
	if f.NoOptDefVal == "" && f.Shorthand != "" {
		forms = append(forms, []string{"-" + f.Shorthand, ""}, []string{"-" + f.Shorthand + "="})
	}
	if _, isList := f.Value.(cobra.SliceValue); isList {
		forms = append(forms, []string{long, "1", long, ""})
	}
	if strings.HasSuffix(f.Value.Type(), "Slice") {
		forms = append(forms, []string{long, "1,"}, []string{long, ",1"})
	}
	return forms
}

// TestEveryEmptyValueIsRefused passes an empty value to every flag of every command, and as an argument.
func TestEveryEmptyValueIsRefused(t *testing.T) {
	root := inertRoot() // a refused command line sets no flag, so all can share it
	for _, c := range runnable(root) {
		var forms [][]string
		if !c.HasSubCommands() { // otherwise it is an unknown command
			forms = append(forms, []string{""})
		}
		if takesContext(c) && !c.HasSubCommands() {
			forms = append(forms, []string{"@"})
		}
		c.InitDefaultHelpFlag()
		c.Flags().VisitAll(func(f *pflag.Flag) {
			switch {
			case f.Name == "key-file", f.Name == "help":
			case c.DisableFlagParsing && c.Name() != "cli": // single letters belong to the shell's verb
				forms = append(forms, []string{"--" + f.Name + "="})
			default:
				forms = append(forms, emptyValues(f)...)
			}
		})
		for _, form := range forms {
			args := slices.Concat(strings.Fields(c.CommandPath())[1:], form)
			if r := cmdtest.RunWith(t, root, Execute, args...); codeOf(r.Err) != 2 || !strings.Contains(r.Err.Error()+r.Stderr, "empty") {
				t.Errorf("troupe %q: %v", args, r)
			}
		}
	}
}

// TestEmptyValuesInShellCommands does the same for every option and argument of every verb of cli.
func TestEmptyValuesInShellCommands(t *testing.T) {
	for _, c := range commands.All() {
		var forms [][]string
		for _, o := range c.AllOptions() {
			if o.Value != "" {
				forms = append(forms, []string{"-" + o.Name, ""}, []string{"--" + o.Name + "="})
			}
		}
		for i := range min(c.Most, 3) {
			if c.Argument(i) != commands.DataArgument {
				forms = append(forms, append(slices.Repeat([]string{"/a"}, i), ""))
			}
		}
		for _, form := range forms {
			if _, err := c.Parse(commands.Words(form)); c.ExitCode(err) != 2 || !strings.Contains(err.Error(), "is empty") {
				t.Errorf("%s %q: %v", c.Name, form, err)
			}
		}
	}
}

func TestEmptyValuesThatHaveAMeaning(t *testing.T) {
	for _, args := range [][]string{
		{"backup", "save", "--key-file="}, {"register", "/a", "", "--", "worker", ""}, {"lock", "/a", "--", "job", "--path=", ""},
		{"serve", "--set", "log.file="}, {"serve", "--", ""},
	} {
		if r := cmdtest.RunWith(t, inertRoot(), Execute, args...); r.Err != nil {
			t.Errorf("troupe %q: %v", args, r.Err)
		}
	}
}
