package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// checkUsage makes all commands below root handle invalid arguments and flags alike: they return a usage error with a suggestion.
func checkUsage(root *cobra.Command) {
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return cmdline.UsageError{Err: operate.NearestFlag(c, err)} })
	for _, c := range root.Commands() {
		checkArgs(c)
	}
}

func checkArgs(c *cobra.Command) {
	if check := c.Args; check != nil {
		c.Args = func(c *cobra.Command, args []string) error {
			err := check(c, args)
			if err == nil || errors.As(err, &cmdline.UsageError{}) {
				return err
			}
			if strings.Contains(err.Error(), "arg(s)") { // cobra's message gives only the number of arguments
				return cmdline.Usagef("%s; expected: %s", given(args), strings.TrimSuffix(c.UseLine(), " [flags]"))
			}
			// Cobra reports every surplus argument as an unknown command.
			return cmdline.UsageError{Err: errors.New(strings.Replace(err.Error(), "unknown command", "unexpected argument", 1))}
		}
	}
	for _, below := range c.Commands() {
		checkArgs(below)
	}
}

func given(args []string) string {
	if len(args) == 0 {
		return "missing argument"
	}
	return fmt.Sprintf("invalid arguments %q", strings.Join(args, " "))
}

// unknownCommand returns an error if args names a command that does not exist. It runs before flags are parsed, because the flags would
// belong to the misspelled command.
func unknownCommand(root *cobra.Command, args []string) error {
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return nil
	}
	c, rest, _ := root.Find(args)
	if !c.HasSubCommands() {
		return nil
	}
	at := slices.IndexFunc(rest, func(word string) bool { return !strings.HasPrefix(word, "-") })
	if at < 0 {
		return nil
	}
	word := rest[at]
	meant := nearest(c.Commands(), word)
	if at > 0 && meant == word { // cobra has taken the command for the value of the flag before it
		return cmdline.Usagef("%s must come after the command: write %s %s first", rest[at-1], c.CommandPath(), word)
	}
	if c == root && isShellCommand(word) && !strings.EqualFold(meant, word) {
		meant = "troupe cli " + word
	} else if c == root && usualNames[word] != "" {
		meant = "troupe " + usualNames[word]
	}
	return cmdline.Usagef("unknown command %q%s; see %s --help", strings.TrimPrefix(c.CommandPath()+" "+word, "troupe "),
		operate.DidYouMean("", meant), c.CommandPath())
}

// usualNames maps the commands of zkServer.sh and other programs to Troupe's.
var usualNames = map[string]string{
	"start": "serve", "start-foreground": "serve", "run": "serve", "shell": "cli", "client": "cli", "zkCli": "cli", "connect": "cli",
}

func isShellCommand(word string) bool {
	return slices.ContainsFunc(commands.All(), func(c *commands.Command) bool { return strings.EqualFold(c.Name, word) })
}

// nearest returns the command name in list that is most similar to word, or "" if none is similar.
func nearest(list []*cobra.Command, word string) string {
	var names []string
	for _, c := range list {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return operate.Nearest(word, names)
}
