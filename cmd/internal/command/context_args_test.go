package command

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/cli"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// leafCommands returns the commands below c that have no subcommands.
func leafCommands(c *cobra.Command) (all []*cobra.Command) {
	if !c.HasSubCommands() {
		return []*cobra.Command{c}
	}
	for _, below := range c.Commands() {
		all = append(all, leafCommands(below)...)
	}
	return all
}

// parsed returns the context and the arguments with which a command line reaches its command.
func parsed(t *testing.T, line ...string) (context, arguments string, err error) {
	t.Helper()
	root := plain.NewRoot()
	for _, c := range leafCommands(root) {
		c.Args, c.PreRunE, c.PreRun, c.Run = cobra.ArbitraryArgs, nil, nil, nil
		c.RunE = func(c *cobra.Command, args []string) error {
			if c.DisableFlagParsing {
				if err := c.Flags().Parse(cli.DoubleDashes(c.Flags(), args)); err != nil {
					return cmdline.UsageError{Err: err}
				}
				args = c.Flags().Args()
			}
			if f := c.Flag(contextFlag); f != nil {
				context = f.Value.String()
			}
			arguments = strings.Join(args, " ")
			return nil
		}
	}
	err = cmdtest.RunWith(t, root, Execute, line...).Err
	return context, arguments, err
}

func TestEveryCommandTakesOrRejectsAContext(t *testing.T) {
	for _, c := range leafCommands(plain.NewRoot()) {
		path := strings.Fields(c.CommandPath())[1:]
		if path[0] == "compare" || path[0] == "context" {
			continue // their arguments are contexts
		}
		connects := slices.ContainsFunc([]string{"server", "admin", "tls"}, func(name string) bool {
			return c.Flag(name) != nil && c.Flag(name).Name == name && !c.Flag(name).Hidden
		})
		if ownServers := c.CommandPath() == "troupe bench compare"; connects && !ownServers && !takesContext(c) {
			t.Errorf("%s connects to an ensemble, but has no --context", c.CommandPath())
		}
		words := append(path, "a", "b")
		for at := range len(words) + 1 {
			line := slices.Insert(slices.Clone(words), at, "@prod")
			context, arguments, err := parsed(t, line...)
			switch {
			case !takesContext(c):
				if codeOf(err) != 2 || !strings.Contains(err.Error(), "takes no context") {
					t.Errorf("troupe %s: %v, want a usage error about the context", line, err)
				}
			case err != nil || context != "prod" || arguments != "a b":
				t.Errorf("troupe %s: context %q, arguments %q, error %v", line, context, arguments, err)
			}
		}
	}
}

func TestArgumentsThatStartWithAnAtSign(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	if err := errors.Join(os.WriteFile("@file", nil, 0o600), os.WriteFile("@prod", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := helpOutput(t, "context", "add", "@prod", "--server", "127.0.0.1:1"); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{ // context|arguments, or a part of the error
		"backup save ./@prod":                "|./@prod",
		"backup save @prod -- @x":            "prod|@x",
		"backup -s zk1 save @prod":           "prod|",
		"roll --hook @x @prod":               "prod|",
		"leave -ys @x 3":                     "|3",
		"leave -y @prod 3 --context prod":    "prod|3",
		"cli set /a @x":                      "|set /a @x",
		"register /a @x -- true @y":          "|/a @x true @y",
		"register @prod /a @x -- true":       "prod|/a @x true",
		"register /a @x @prod -- true":       "prod|/a @x true",
		"compare @old @new":                  "|@old @new",
		"context use @prod":                  "|prod",
		"backup inspect @file":               "|@file",
		"backup inspect @prod":               "write ./@prod",
		"status @prod @test":                 "already selects the context prod",
		"cli --context prod delete /a @test": "already selects the context prod",
		"export --zookeeper @prod":           "write --zookeeper=@prod",
		"export --zookeeper=@prod":           "|",
		"export --zookeeper @prod @prod":     "prod|",
		"status --bundle @prod":              "followed by the context",
		"lock --id @prod /l -- true":         "|/l true",
		"cli find / -name @prod":             "|find / -name @prod",
		"cli delete -r -export @prod /a":     "write -export=@prod",
		"cli delete -r -export=@prod /a":     "|delete -r -export=@prod /a",
		"cli delete -r @prod /a":             "prod|delete -r /a",
		"cli create /a -s @prod":             "|create /a -s @prod",
		"cli --auth-file @prod ls /":         "followed by the context",
		"lock /l -- grep --id @prod":         "|/l grep --id @prod",
		"backup @prod":                       "a command is missing",
		"@prod ls /":                         "did you mean troupe cli ls?",
	} {
		context, arguments, err := parsed(t, strings.Fields(line)...)
		if got := context + "|" + arguments; err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("troupe %s: got %q and error %v, want %q", line, got, err, want)
		}
	}
	for _, line := range []string{"compare @missing @prod", "bench record @missing out", "lock /l @missing -- true", "status @missing"} {
		if _, err := helpOutput(t, strings.Fields(line)...); codeOf(err) != 2 || !strings.Contains(err.Error(), "missing") {
			t.Errorf("troupe %s: %v, want a usage error about the context", line, err)
		}
	}
	for _, line := range []string{"backup save @p", "lock @p", "cli ls / @p"} {
		if out, err := helpOutput(t, strings.Fields("__complete "+line)...); err != nil || !strings.Contains(out, "@prod\n") {
			t.Errorf("troupe %s<Tab>: %q, %v", line, out, err)
		}
	}
}

// Servers and commands name operator commands in their messages, which must work as printed.
func TestEveryOperatorCommandIsSuggestedWithTheCallersFlags(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	caller := &cobra.Command{}
	f := operate.Add(caller, false)
	if err := caller.Flags().Parse([]string{"--tls"}); err != nil {
		t.Fatal(err)
	}
	if _, err := f.HTTP(caller); err != nil {
		t.Fatal(err)
	}
	for _, c := range leafCommands(plain.NewRoot()) {
		path := c.CommandPath()
		if c.Hidden || !takesContext(c) || c.Flag("admin") == nil || path == "troupe export" || strings.HasPrefix(path, "troupe bench") {
			continue
		}
		if got := operate.Suggest(caller, "run "+path); got != "run "+path+" --tls" {
			t.Errorf("add %s to the pattern in operate.Suggest: got %q", path, got)
		}
	}
}
