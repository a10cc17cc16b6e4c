package troupe

import (
	"flag"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// withServe translates a command line of server.Main, [--set key=value …] [--help-config] [zoo.cfg], into one of the serve command. It
// returns other command lines unchanged. A rolling restart passes a member's old arguments to the new binary, so a program that switches
// from server.Main to cmd.Main must still accept them.
func (p Program) withServe(root *cobra.Command, args []string) []string {
	serve := []string{"serve"}
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.Func("set", "", func(pair string) error {
		serve = append(serve, "--set", pair)
		return nil
	})
	helpConfig := f.Bool("help-config", false, "")
	switch {
	case len(args) == 0 && !p.Custom, f.Parse(args) != nil, f.NArg() > 1, isCommand(root, f.Arg(0)):
		return args
	case len(args) == 1 && f.NArg() == 1 && !looksLikeFile(args[0]):
		return args // probably a misspelled command
	case *helpConfig:
		return []string{"serve", "--help-config"}
	case f.NArg() == 1 && f.Arg(0) == "":
		return append(serve, "") // without --, so that checkEmpty rejects it
	}
	return append(serve, "--", f.Arg(0)) // even an empty name overrides $TROUPE_CONFIG, which server.Main does not read
}

func isCommand(root *cobra.Command, word string) bool {
	addedByCobra := []string{"help", "completion", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}
	return slices.Contains(addedByCobra, word) ||
		slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == word || c.HasAlias(word) })
}

func looksLikeFile(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && !info.IsDir() || strings.ContainsAny(arg, "./")
}
