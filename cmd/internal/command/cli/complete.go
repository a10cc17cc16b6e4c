package cli

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/shell"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// harmlessWord matches words without shell metacharacters. Node names are untrusted, and the shell inserts the common prefix of several
// completions into the command line unquoted.
var harmlessWord = regexp.MustCompile(`^[\p{L}\p{M}\p{N}_./:@%+=,-]+$`)

// Complete completes the arguments of cli, which cobra does not parse: a flag value, a command or a command's arguments. Paths are
// fetched from the server that the command line selects. It never prompts for a password and never prints errors.
func Complete(cmd *cobra.Command, o shell.Options, access *connect.Flags, args []string, word string) (
	list []string, directive cobra.ShellCompDirective,
) {
	flags := cmd.Flags()
	if err := flags.Parse(DoubleDashes(flags, args)); err != nil {
		last := flags.Lookup(strings.TrimLeft(args[len(args)-1], "-"))
		if last != nil && last.Name == "context" {
			return access.CompleteProfile(cmd, args, word)
		}
		return nil, cobra.ShellCompDirectiveDefault // the value of another flag, which may be a file name
	}
	words := flags.Args()
	if name, is := strings.CutPrefix(word, "@"); is && (len(words) == 0 || !isValue(words) && !slices.Contains(words, "--")) {
		names, directive := access.CompleteProfile(cmd, args, name)
		for i := range names {
			names[i] = "@" + names[i]
		}
		return names, directive
	}
	if name, is := strings.CutPrefix(word, "--context="); is && len(words) == 0 {
		return access.CompleteProfile(cmd, args, name)
	}
	if len(words) == 0 && strings.HasPrefix(word, "-") {
		return nil, cobra.ShellCompDirectiveNoFileComp // cobra completes flag names
	}
	to, err := access.Connection()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	o.Servers, _ = flags.GetString("server")
	o.Auth, o.TLS, o.SASL, o.Out, o.Err = to.Auth, to.TLS, to.SASL, io.Discard, io.Discard
	o.Other = otherContext(access)
	o.Contexts = ContextNames(access)
	ctx := cmd.Context()
	if ctx == nil {
		ctx = context.Background()
	}
	found, more := shell.Propose(ctx, o, words, word)
	if strings.HasPrefix(word, "--") && !slices.Contains(words, "--") {
		found = appendLongFlags(found, flags, word)
	}
	directive = cobra.ShellCompDirectiveNoFileComp
	for _, p := range found {
		if !harmlessWord.MatchString(p.Text) {
			continue
		}
		if p.About != "" {
			p.Text += "\t" + p.About
		}
		list = append(list, p.Text)
		if len(found) == 1 && p.GoesOn {
			directive |= cobra.ShellCompDirectiveNoSpace
		}
	}
	if more != "" {
		list = cobra.AppendActiveHelp(list, more)
	}
	return list, directive
}

// appendLongFlags adds the long flags of cli that start with word, which may follow the verb too.
func appendLongFlags(found []shell.Proposal, flags *pflag.FlagSet, word string) []shell.Proposal {
	flags.VisitAll(func(f *pflag.Flag) {
		if name := "--" + f.Name; !f.Hidden && strings.HasPrefix(name, word) {
			found = append(found, shell.Proposal{Text: name, About: f.Usage})
		}
	})
	return found
}

// CompleteOptions completes the options of a command within `troupe cli`. Cobra would offer the flags of `troupe cli` itself instead.
// args holds the process's arguments. The result reports whether they were such a completion request.
func CompleteOptions(root *cobra.Command, args []string) (done bool) {
	if len(args) < 4 || !strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) || args[1] != "cli" ||
		!strings.HasPrefix(args[len(args)-1], "-") {
		return false
	}
	cli, _, err := root.Find(args[1:2])
	if err != nil {
		return false
	}
	before := args[2 : len(args)-1]
	flags := cli.Flags()
	if err := flags.Parse(DoubleDashes(flags, before)); err != nil || flags.NArg() == 0 {
		return false
	}
	list, directive := cli.ValidArgsFunction(cli, before, args[len(args)-1])
	for _, one := range list {
		if args[0] == cobra.ShellCompNoDescRequestCmd {
			one, _, _ = strings.Cut(one, "\t")
		}
		fmt.Fprintln(root.OutOrStdout(), one)
	}
	fmt.Fprintf(root.OutOrStdout(), ":%d\n", directive)
	return true
}
