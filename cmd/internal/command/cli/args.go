package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// DoubleDashes rewrites the arguments of cli for pflag. It adds the second dash to zkCli's long flags, turns @NAME into --context, and
// moves long flags that follow the verb in front of it. The verb is the first argument that is none of these.
func DoubleDashes(flags *pflag.FlagSet, args []string) []string {
	out := make([]string, 0, len(args))
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if name, is := ContextName(arg); is {
			out = append(out, "--context="+name)
			continue
		}
		if arg == "--" {
			return append(out, args[i:]...)
		}
		if !strings.HasPrefix(arg, "-") {
			return append(out, flagsFirst(flags, args[i:])...)
		}
		name, _, inline := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		flag := flags.Lookup(name)
		if flag == nil && len(name) == 1 {
			flag = flags.ShorthandLookup(name)
		} else if flag != nil && !strings.HasPrefix(arg, "--") {
			arg = "-" + arg
		}
		out = append(out, arg)
		if flag != nil && flag.NoOptDefVal == "" && !inline && i+1 < len(args) { // the next argument is the value
			i++
			out = append(out, args[i])
		}
	}
	return out
}

// flagsFirst returns the long flags of cli and the context among the words of a command, followed by the remaining words. The command
// keeps its own options and their values, all single letters (-s is not --server there), @FILE and everything after --.
func flagsFirst(flags *pflag.FlagSet, words []string) []string {
	own := CommandOptions(words[0])
	var moved []string
	kept := []string{words[0]}
	for i := 1; i < len(words); i++ {
		word := words[i]
		if word == "--" {
			return slices.Concat(moved, kept, words[i:])
		}
		long := strings.TrimPrefix(strings.TrimPrefix(word, "-"), "-")
		name, _, inline := strings.Cut(long, "=")
		takesValue, isOwn := own[name]
		flag := flags.Lookup(name)
		switch {
		case NamesContext(word) && !isValue(kept):
			moved = append(moved, "--context="+word[1:])
		case long == word, !isOwn && flag == nil:
			kept = append(kept, word)
		case isOwn:
			if kept = append(kept, word); takesValue && !inline && i+1 < len(words) {
				i++
				kept = append(kept, words[i])
			}
		case inline || flag.NoOptDefVal != "":
			moved = append(moved, "--"+long)
		case i+1 == len(words):
			return append(moved, "--"+long) // pflag reports the missing value; it must not take the verb instead
		default:
			i++
			moved = append(moved, "--"+long, words[i])
		}
	}
	return append(moved, kept...)
}

// isValue reports whether the argument that follows the words of a command is data, a credential or @FILE, and so never a context.
func isValue(words []string) bool {
	all := commands.All()
	i := slices.IndexFunc(all, func(c *commands.Command) bool { return strings.EqualFold(c.Name, words[0]) })
	if i < 0 {
		return false
	}
	next := all[i].Next(commands.Words(words[1:]))
	return next == commands.DataArgument || next == "auth" || strings.HasPrefix(next, "@")
}

// CommandOptions maps the names of a shell command's options to whether they take a value.
func CommandOptions(verb string) map[string]bool {
	options := map[string]bool{"o": true, "output": true, "json": false, "help": false}
	for _, c := range commands.All() {
		if c.Name != verb {
			continue
		}
		for _, o := range c.Options {
			options[o.Name] = o.Value != ""
		}
	}
	return options
}

// ContextName returns the NAME of an argument @NAME. The NAME of "@$UNSET" is empty, which CheckEmpty rejects.
func ContextName(word string) (name string, ok bool) { return strings.CutPrefix(word, "@") }

// NamesContext reports whether an argument has the form @NAME.
func NamesContext(word string) bool {
	_, ok := ContextName(word)
	return ok
}

// CheckEmpty returns a usage error if the arguments of c contain an empty value, other than a node's.
func CheckEmpty(c *cobra.Command, args []string) error {
	c.InitDefaultHelpFlag() // also adds the flags of the parents
	checked := len(args)
	if c.DisableFlagParsing || c.Name() == "register" { // the shell checks what follows its verb, and a node's value follows register's path
		checked = 1
	}
	if err := process.CheckEmpty(c.Flags(), args, checked); err != nil {
		return cmdline.UsageError{Err: err}
	}
	return nil
}
