package command

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/custom"
	bench "github.com/troupekeeper/troupe/bench/cli"
	"github.com/troupekeeper/troupe/cmd/internal/command/apply"
	"github.com/troupekeeper/troupe/cmd/internal/command/backup"
	"github.com/troupekeeper/troupe/cmd/internal/command/cli"
	"github.com/troupekeeper/troupe/cmd/internal/command/codec"
	"github.com/troupekeeper/troupe/cmd/internal/command/consumer"
	"github.com/troupekeeper/troupe/cmd/internal/command/contexts"
	"github.com/troupekeeper/troupe/cmd/internal/command/dump"
	"github.com/troupekeeper/troupe/cmd/internal/command/ensemble"
	"github.com/troupekeeper/troupe/cmd/internal/command/history"
	"github.com/troupekeeper/troupe/cmd/internal/command/leave"
	"github.com/troupekeeper/troupe/cmd/internal/command/limit"
	"github.com/troupekeeper/troupe/cmd/internal/command/lock"
	"github.com/troupekeeper/troupe/cmd/internal/command/loglevel"
	"github.com/troupekeeper/troupe/cmd/internal/command/migrate"
	"github.com/troupekeeper/troupe/cmd/internal/command/newstage"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/cmd/internal/command/rebalance"
	"github.com/troupekeeper/troupe/cmd/internal/command/recovery"
	"github.com/troupekeeper/troupe/cmd/internal/command/roll"
	"github.com/troupekeeper/troupe/cmd/internal/command/status"
	"github.com/troupekeeper/troupe/cmd/internal/command/takeover"
	"github.com/troupekeeper/troupe/cmd/internal/command/trace"
	"github.com/troupekeeper/troupe/cmd/internal/command/user"
	"github.com/troupekeeper/troupe/cmd/internal/help"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// Program is the troupe binary, or a custom build of it.
type Program struct {
	Manual fs.FS         // the pages and screenshots of the manual
	Alerts string        // the Prometheus alerting rules
	Stages []custom.Spec // run in every server that the program starts
	Custom bool          // the program is a custom build, even if it only registers its stages
}

// Run executes one command line and returns the exit code.
func (p Program) Run(args []string) int {
	if lock.Watchdog(args) {
		return 0
	}
	useWritableTempDir()
	args, err := process.FromImage(args)
	if err != nil {
		return exitWith(cmdline.UsageError{Err: err})
	}
	root := p.NewRoot()
	if p.Custom && len(args) > 0 && args[0] == "completion" {
		root.Use = binaryName() // a completion script must be registered for the name that the user types
	}
	return exitWith(executeWithOutput(root, p.withDefaultCommand(args)))
}

// withDefaultCommand makes a custom build without arguments start a server.
func (p Program) withDefaultCommand(args []string) []string {
	if p.Custom && len(args) == 0 {
		return []string{"serve"}
	}
	return args
}

// group is a heading of `troupe help` with its commands.
type group struct {
	title    string
	commands []*cobra.Command
}

// commands returns all commands except help and completion.
func (p Program) commands() []group {
	return []group{
		{"Start", []*cobra.Command{
			p.newServeCommand(),
			ensemble.New(p.Stages...),
			cli.New(cliVersion()),
			contexts.New(),
		}},
		{"Operate", []*cobra.Command{
			provision.NewInit(p.Alerts),
			apply.New(),
			provision.NewCert(),
			user.New(),
			status.New(),
			cli.NewWho(cliVersion()),
			cli.NewTop(cliVersion()),
			trace.New(),
			roll.New(),
			leave.New(),
			leave.NewRollback(),
			limit.New(),
			loglevel.New(),
			rebalance.New(),
			bench.New(),
		}},
		{"Operate (backup and recovery)", []*cobra.Command{
			backup.New(),
			history.New(),
			history.NewUndelete(),
			recovery.New(),
			dump.NewLog(),
			dump.NewSnapshot(),
		}},
		{"Operate (migration)", []*cobra.Command{
			migrate.NewImport(),
			migrate.NewExport(),
			migrate.NewCompare(),
			takeover.New(),
		}},
		{"Program", []*cobra.Command{
			lock.NewLock(),
			lock.NewRegister(),
		}},
		{"Extend", []*cobra.Command{
			newstage.New(),
			consumer.New(),
			codec.New(),
		}},
		{"Reference", []*cobra.Command{
			p.newVersionCommand(),
		}},
	}
}

const rootLong = `Troupe is a ZooKeeper-compatible coordination service built from actors. This program is its server, its
client and its tools.`

// NewRoot makes the program's command with all below it.
func (p Program) NewRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "troupe",
		Short:         "A ZooKeeper-compatible coordination service built from actors",
		Long:          rootLong,
		Example:       "  troupe serve\n  troupe cli create /hello world\n  troupe help getting-started",
		Version:       server.Version,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetVersionTemplate(versionLine + "\n")
	for _, g := range p.commands() {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for _, c := range g.commands {
			c.GroupID = g.title
			root.AddCommand(c)
		}
	}
	addHelp(root, help.Manual{Files: p.Manual})
	root.SetHelpCommandGroupID("Reference")
	root.SetCompletionCommandGroupID("Reference")
	useNotation(root)
	return root
}

// useNotation gives the counts and durations in the flags of c and of all commands below it the same syntax.
func useNotation(c *cobra.Command) {
	c.Flags().VisitAll(cmdline.UseNotation)
	c.PersistentFlags().VisitAll(cmdline.UseNotation)
	for _, below := range c.Commands() {
		useNotation(below)
	}
}

// Execute runs a command line on the tree that NewRoot has returned.
func Execute(root *cobra.Command, args []string) error {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd(args...)
	addScripts(root)
	checkUsage(root)
	offerContexts(root)
	args, err := withContexts(root, args)
	if err != nil {
		return err
	}
	root.SetArgs(args)
	if err := unknownCommand(root, args); err != nil {
		return err
	}
	if cli.CompleteOptions(root, args) {
		return nil
	}
	if c, rest, _ := root.Find(args); c != root && !c.DisableFlagParsing {
		if err := cli.CheckEmpty(c, rest); err != nil {
			return err
		}
	}
	c, err := root.ExecuteC()
	if err != nil {
		return suggesting{err, c}
	}
	return nil
}

// suggesting is the error of a command. Each command that its text suggests repeats the caller's connection flags.
type suggesting struct {
	err error
	cmd *cobra.Command
}

// Error implements error.
func (s suggesting) Error() string { return operate.Suggest(s.cmd, s.err.Error()) }

// Unwrap returns the command's own error.
func (s suggesting) Unwrap() error { return s.err }

// exitWith prints the error, unless the command has already done so, and returns the exit code. The message may be the last line of a
// server's log, so it is escaped and written like a log line, even to a file.
func exitWith(err error) int {
	if err != nil && !errors.As(err, new(operate.ExitCode)) {
		fmt.Fprintln(process.Stderr(), "troupe:", text.PrintableLines(err.Error()+operate.Hint(err)))
		process.Stderr().Flush(lastWordPatience)
	}
	return codeOf(err)
}

func codeOf(err error) int {
	var code operate.ExitCode
	switch {
	case errors.As(err, &code):
		return int(code)
	case errors.As(err, &cmdline.UsageError{}):
		return 2
	}
	return server.ExitCode(err)
}

// lastWordPatience is how long the program's end waits for who reads its standard error.
const lastWordPatience = time.Second
