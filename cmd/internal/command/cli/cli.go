package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/cmd/internal/shell"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const cliLong = `Connects to a running Troupe or ZooKeeper ensemble. If you specify a command, it runs that command and exits, with a
non-zero exit code if the command failed. Otherwise it reads commands from standard input: interactively, with history and
completion, or line by line from a script (the exit code is non-zero if any command failed). A script continues after
a failed command only if zkCli has that command and it is not connect.

The commands, their options and their output match ZooKeeper's zkCli. "help" lists them, and "help create" describes one.
Long flags such as --server may also follow the command. See also: troupe help command-line

A value can come from a file ("set /x -file FILE") or from standard input ("set /x -"). @NAME is refused. Arguments after -- are
stored literally, so scripts should put -- before untrusted values: set /x -- "$name".

Other users can see the command line, so passwords come from environment variables, files or a prompt. Connection flags have
matching environment variables, such as $TROUPE_TLS_KEY_STORE for --tls-key-store; a flag overrides its variable.
-client-configuration, CLIENT_JVMFLAGS and JVMFLAGS work as in zkCli.

@prod, or --context prod, selects the ensemble, TLS settings and credentials that "troupe context" saved under that name.`

const cliExample = `  troupe cli ls /
  troupe cli --server 10.0.0.1:2181,10.0.0.2:2181/app get -s /limits
  troupe cli ls -l /services --server zk2
  troupe cli create -p /services/mail/port 25
  troupe cli multi "check -v 3 /config" "set /config/a 1" "delete /config/b"
  troupe cli --json ls -s /services
  id=$(troupe cli --quiet create -s /jobs/job- resize)
  troupe cli set /config/app -file app.json
  troupe cli --auth digest:ann get /private
  troupe cli --server zk1:2281 --tls-trust-store ca.pem --sasl-user ann ls /
  troupe cli @prod ls /
  troupe cli addWatch /services
  troupe cli < commands.txt`

// New creates the cli command, whose shell reports the given version. It prints the error of a shell command itself, and then returns
// an operate.ExitCode.
func New(version string) *cobra.Command {
	var o shell.Options
	cmd := &cobra.Command{
		Use:                "cli [@context] [flags] [command [arguments]]",
		Short:              "Read and change nodes, with zkCli's commands",
		Long:               cliLong,
		Example:            cliExample,
		SilenceUsage:       true,
		SilenceErrors:      true,
		DisableFlagParsing: true, // zkCli's own flags have one dash, and those of a command are the command's
	}
	flags := cmd.Flags()
	flags.SetInterspersed(false)
	AddSessionFlags(flags, &o.Servers, &o.Timeout, &o.Wait)
	flags.StringVar(&o.Admin, "admin", "", "admin server address for commands such as leader and move-leader: [https://]host:port[/path]; "+
		"or set $TROUPE_ADMIN (default: the client ports in --server, then port 8080)")
	flags.BoolVarP(&o.ReadOnly, "readonly", "r", false, "allow connecting to a read-only server")
	addOutputFlags(flags, &o)
	flags.BoolVarP(&o.Verbose, "verbose", "v", false, "print session state changes")
	flags.BoolVar(&o.Stop, "fail-fast", false, "stop a script at the first failed command")
	flags.StringArrayVar(&o.Sure, "confirm", nil, "confirm a script's deletions in the protected context `NAME`")
	profiles := flags.Bool("list-profiles", false, "print the profile names and exit")
	access := connect.Add(flags, nil)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		return Complete(cmd, o, access, args, begun)
	}
	help := flags.BoolP("help", "h", false, "show this help")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		args = DoubleDashes(flags, args)
		if err := CheckEmpty(cmd, args); err != nil {
			return err
		}
		if err := flags.Parse(args); err != nil {
			return cliFlagError(cmd, err)
		}
		if *help {
			return cmd.Help()
		}
		if *profiles {
			return listProfiles(cmd.OutOrStdout(), access)
		}
		target := operate.Target(cmd) // precedes the flags that a context or the environment fills in
		access.Ask = connect.AskAtTerminal()
		to, err := access.Connection()
		if errors.Is(err, connect.ErrInterrupted) {
			return operate.Interrupted
		}
		if err != nil {
			return cmdline.Usagef("cli: %w", err)
		}
		o.Auth, o.TLS, o.SASL, o.Ask = to.Auth, to.TLS, to.SASL, access.Ask
		o.Context = to.Context
		o.Other = otherContext(access)
		o.Contexts = ContextNames(access)
		for _, note := range append(to.Notes, shownCredential(flags.Args())...) {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", note)
		}
		if o.Admin == "" && !flags.Changed("server") && o.Servers == operate.DefaultServer { // no server was named
			o.Admin = commands.DefaultAdmin
		}
		o.Version = version
		o.Out = cmd.OutOrStdout()
		o.Err = cmd.ErrOrStderr()
		o.In = os.Stdin
		o.Terminal = screen.IsTerminal(os.Stderr)
		o.OutTerminal = screen.IsTerminal(os.Stdout)
		o.History = historyFile()
		o.Color = os.Getenv("NO_COLOR") == ""
		o.Typing = screen.IsTerminal(os.Stdin) && (o.OutTerminal || o.Terminal)
		if cmd.Name() == "cli" { // the shell can change its servers
			target = operate.Login(cmd)
		}
		if code := runShell(operate.WithLogin(cmd.Context(), o.Context.Name, target), o, flags.Args()); code != 0 {
			return operate.ExitCode(code)
		}
		return nil
	}
	return cmd
}

// cliFlagError returns the usage error for an invalid flag. As in the shell, a suggestion appears only on a terminal.
func cliFlagError(cmd *cobra.Command, err error) error {
	if screen.IsTerminal(os.Stderr) && errors.As(err, new(*pflag.NotExistError)) {
		return cmdline.Usagef("cli: %w", operate.NearestFlag(cmd, err))
	}
	return cmdline.Usagef("cli: %w; see troupe cli --help", err)
}

// AddSessionFlags adds the flags that cli shares with lock and register, besides those of package connect.
func AddSessionFlags(flags *pflag.FlagSet, servers *string, timeout *time.Duration, wait *bool) {
	flags.StringVarP(servers, "server", "s", "127.0.0.1:2181", "servers and chroot: host:port[,host:port…][/chroot]; or set $TROUPE_SERVER")
	flags.VarP((*milliseconds)(timeout), "timeout", "t", "session timeout, in milliseconds or as a duration such as 10s")
	flags.BoolVarP(wait, "waitforconnection", "w", false, "retry until a server responds")
}

// addOutputFlags adds those that say in which form results are printed.
func addOutputFlags(flags *pflag.FlagSet, o *shell.Options) {
	flags.VarP(&o.Output, "output", "o", "print results as text, table, json or yaml")
	flags.BoolFunc("json", "same as -o json: one JSON document per line", func(text string) error {
		if yes, err := strconv.ParseBool(text); err != nil || !yes || o.Output != "" {
			return err
		}
		return o.Output.Set(string(commands.JSON))
	})
	flags.BoolVarP(&o.Quiet, "quiet", "q", false, "print only names: the new path for create, one name per line for ls and getEphemerals")
}

func runShell(ctx context.Context, o shell.Options, words []string) int {
	s := shell.New(o)
	if len(words) == 0 && o.Typing {
		return s.Interactive(ctx)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(words) > 0 {
		return s.OneShot(ctx, words)
	}
	return s.Script(ctx, os.Stdin)
}

// historyFile is where the user's state belongs, or "" when the user has no home.
func historyFile() string {
	dir := os.Getenv("XDG_STATE_HOME")
	if dir == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		dir = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(dir, "troupe", "cli_history")
}

// milliseconds is a duration that may be written as a bare number of milliseconds, as zkCli has it.
type milliseconds time.Duration

// String implements pflag.Value.
func (m *milliseconds) String() string {
	if *m == 0 {
		return "10s"
	}
	return time.Duration(*m).String()
}

// Set implements pflag.Value.
func (m *milliseconds) Set(text string) error {
	ms, err := notation.Millis(text)
	if err != nil || ms < 1 || ms > math.MaxInt32 {
		return fmt.Errorf("invalid duration %q: expected milliseconds or a duration such as 10s, at least 1 ms and at most 24d", text)
	}
	*m = milliseconds(time.Duration(ms) * time.Millisecond)
	return nil
}

// Type implements pflag.Value.
func (m *milliseconds) Type() string { return "duration" }

// listProfiles prints the names that --context accepts, one per line.
func listProfiles(out io.Writer, access *connect.Flags) error {
	file, err := access.File()
	if err != nil {
		return cmdline.Usagef("cli: %w", err)
	}
	for _, name := range file.Names() {
		fmt.Fprintln(out, name)
	}
	return nil
}

// otherContext returns a function that resolves the connection settings of a named context. The shell uses it to reach contexts other
// than the one selected on the command line.
func otherContext(access *connect.Flags) func(name string, ask bool) (*connect.Connection, error) {
	return func(name string, ask bool) (*connect.Connection, error) {
		f := *access
		if !ask {
			f.Ask = nil
		}
		return f.Other(name)
	}
}

// ContextNames returns a function that lists the context names. It returns nil if the contexts file cannot be read.
func ContextNames(access *connect.Flags) func() []string {
	return func() []string {
		file, err := access.File()
		if err != nil {
			return nil
		}
		return file.Names()
	}
}

// shownCredential returns a warning if the command line is an addauth command that contains a password.
func shownCredential(words []string) []string {
	if len(words) == 3 && strings.EqualFold(words[0], "addauth") && connect.HoldsPassword(words[1], words[2]) {
		return []string{connect.CommandLineNote(words[0])}
	}
	return nil
}
