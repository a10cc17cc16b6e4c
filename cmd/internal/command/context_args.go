package command

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/command/cli"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// An argument @NAME before -- selects a context. This file translates it to --context for every command that has that flag, and rejects
// it for the others, so no command can mistake it for a file name.

const contextFlag = "context"

// takesContext reports whether c connects to the ensemble that --context selects.
func takesContext(c *cobra.Command) bool {
	f := c.Flag(contextFlag)
	return f != nil && !f.Hidden
}

// withContexts returns the command line with each @NAME in the form that its command parses.
func withContexts(root *cobra.Command, args []string) ([]string, error) {
	if !slices.ContainsFunc(args, cli.NamesContext) {
		return args, nil
	}
	if strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return completeContexts(root, args), nil
	}
	c, rest := findCommand(root, args)
	if takesContext(c) {
		f := c.Flag(contextFlag)
		f.Value = &oneContext{Value: f.Value}
	}
	if err := checkFlagValues(c, rest); err != nil {
		return nil, cmdline.UsageError{Err: err}
	}
	for _, i := range contextArguments(c, rest) {
		name := rest[i][1:]
		switch {
		case takesContext(c), c == root && len(rest) > 1: // unknownCommand reports the other word
			rest[i] = "--context=" + name
		case c.HasSubCommands():
			return nil, cmdline.Usagef("%s selects a context, but a command is missing; see %s --help", rest[i],
				c.CommandPath())
		case c.Name() == "compare" && c.Parent() == root: // it takes two contexts
		case c.Parent().Name() == "context" && strings.Contains(c.Use, "NAME"):
			rest[i] = name
		case !isOnlyFile(rest[i]):
			return nil, cmdline.Usagef("%s takes no context, so %s is not allowed; for a file of that name, write ./%[2]s",
				c.CommandPath(), rest[i])
		}
	}
	return append(strings.Fields(c.CommandPath())[1:], rest...), nil
}

// findCommand is like root.Find, but also skips each @NAME between the names of the commands.
func findCommand(root *cobra.Command, args []string) (c *cobra.Command, rest []string) {
	const mask = "--\x00=" // Find skips flags, and no argument of a process contains a null byte
	masked := slices.Clone(args)
	for i, word := range masked {
		if cli.NamesContext(word) {
			masked[i] = mask + word
		}
	}
	c, rest, _ = root.Find(masked) // unknownCommand reports the error
	for i := range rest {
		rest[i] = strings.TrimPrefix(rest[i], mask)
	}
	return c, rest
}

// contextArguments returns the indexes of the arguments of c that select a context.
func contextArguments(c *cobra.Command, args []string) (found []int) {
	if c.DisableFlagParsing { // cli.DoubleDashes knows which arguments of cli are values
		return nil
	}
	var operands []int
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		switch {
		case len(args[i]) < 2 || args[i][0] != '-':
			operands = append(operands, i)
		case valueFollows(c, args[i]):
			i++
		}
	}
	for _, i := range operands {
		if cli.NamesContext(args[i]) {
			found = append(found, i)
		}
	}
	// In "register PATH @DATA", the argument after the path is the node's value.
	if c.Name() == "register" && len(operands)-len(found) == 1 {
		path := slices.IndexFunc(operands, func(i int) bool { return !cli.NamesContext(args[i]) })
		if path < len(found) {
			found = slices.Delete(found, path, path+1)
		}
	}
	return found
}

// valueFollows reports whether the next argument is the value of a flag, or of the last flag in a group such as -ys.
func valueFollows(c *cobra.Command, word string) bool {
	if name, long := strings.CutPrefix(word, "--"); long {
		f := c.Flag(name)
		return f != nil && f.NoOptDefVal == ""
	}
	for i := 1; i < len(word); i++ {
		if f := c.Flags().ShorthandLookup(word[i : i+1]); f != nil && f.NoOptDefVal == "" {
			return i == len(word)-1
		}
	}
	return false
}

// checkFlagValues rejects a command line on which a flag takes the only @NAME as a file name, if NAME is a context. In
// "cli delete -r -export @prod /app", the command would otherwise delete the node of the default ensemble. Other flags may take such text.
func checkFlagValues(c *cobra.Command, args []string) error {
	if !takesContext(c) {
		return nil
	}
	if c.DisableFlagParsing {
		args = cli.DoubleDashes(c.Flags(), args)
	}
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	selects := func(word string) bool { return word == "--context" || strings.HasPrefix(word, "--context=") }
	if slices.ContainsFunc(args, selects) || len(contextArguments(c, args)) > 0 {
		return nil
	}
	for i := 1; i < len(args); i++ {
		flag := args[i-1]
		name, ok := cli.ContextName(args[i])
		if ok && strings.HasPrefix(flag, "-") && takesFile(c, args[:i-1], flag) && slices.Contains(knownContexts(), name) {
			return fmt.Errorf("%s needs a value, but is followed by the context %s; if that is the value, write %[1]s=%[2]s", flag, args[i])
		}
	}
	return nil
}

// takesFile reports whether the help calls the value of a flag a file or a directory. For cli, the earlier arguments include the verb.
func takesFile(c *cobra.Command, earlier []string, flag string) bool {
	name, value := strings.TrimLeft(flag, "-"), ""
	if f := c.Flag(name); f != nil && strings.HasPrefix(flag, "--") {
		value, _ = pflag.UnquoteUsage(f)
	}
	for _, verb := range commands.All() {
		for _, o := range verb.Options {
			if c.DisableFlagParsing && o.Name == name && slices.Contains(earlier, verb.Name) {
				value = o.Value
			}
		}
	}
	return slices.Contains([]string{"file", "dir", "directory"}, strings.ToLower(value))
}

// isOnlyFile reports whether an argument @NAME is the name of an existing file, and NAME is not also a context.
func isOnlyFile(word string) bool {
	_, err := os.Stat(word)
	return err == nil && !slices.Contains(knownContexts(), word[1:])
}

func knownContexts() []string {
	return cli.ContextNames(connect.Add(pflag.NewFlagSet("", pflag.ContinueOnError), nil))()
}

// oneContext is the value of --context on a command line with an @NAME. It rejects a second, different context.
type oneContext struct {
	pflag.Value
	name string
}

// Set implements pflag.Value.
func (o *oneContext) Set(name string) error {
	if o.name != "" && o.name != name {
		return fmt.Errorf("the command line already selects the context %s", o.name)
	}
	o.name = name
	return o.Value.Set(name)
}

// completeContexts prepares a completion request, whose last argument is the word to complete.
func completeContexts(root *cobra.Command, args []string) []string {
	if len(args) < 3 {
		return args
	}
	word := args[len(args)-1]
	c, rest := findCommand(root, args[1:len(args)-1])
	for _, i := range contextArguments(c, rest) {
		rest[i] = "--context=" + rest[i][1:]
	}
	if c == root || c.HasSubCommands() {
		rest = slices.DeleteFunc(rest, func(arg string) bool { return strings.HasPrefix(arg, "--context=") })
	}
	return slices.Concat(args[:1], strings.Fields(c.CommandPath())[1:], rest, []string{word})
}

// offerContexts makes c and the commands below it complete a word that starts with @.
func offerContexts(c *cobra.Command) {
	for _, below := range c.Commands() {
		offerContexts(below)
	}
	own := c.ValidArgsFunction
	if !takesContext(c) || c.DisableFlagParsing {
		return
	}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, word string) (list []string, _ cobra.ShellCompDirective) {
		switch {
		case strings.HasPrefix(word, "@"):
			for _, name := range knownContexts() {
				list = append(list, "@"+name)
			}
			return list, cobra.ShellCompDirectiveNoFileComp
		case own != nil:
			return own(c, args, word)
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
}
