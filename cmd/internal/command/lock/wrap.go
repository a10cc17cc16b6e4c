package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/command/cli"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/cmd/internal/shell"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// Exit codes besides those of the command. They avoid 1, which most commands use for their own failures.
const (
	exitBusy   = 75  // EX_TEMPFAIL in sysexits.h
	exitLost   = 76  // the lock was lost
	exitFailed = 125 // as in timeout(1) and env(1)
)

const (
	// noticeDelay is how long a wait lasts before it is explained on a terminal.
	noticeDelay = time.Second
	// The delay between attempts to connect doubles between these bounds.
	minDialDelay, maxDialDelay = 50 * time.Millisecond, time.Second
)

// target holds the connection flags, which are those of `troupe cli`.
type target struct {
	Servers string
	Timeout time.Duration // of the session; 0 means the client's default
	Wait    bool          // retry the first connection without a limit
	Verbose bool          // log the client's events
	Access  *connect.Flags
}

// invocation is one run of lock or register.
type invocation struct {
	cmd      *cobra.Command
	target   *target
	operands []string // the arguments before --
	job      Job
	options  client.Options
	granted  time.Duration // the session timeout that the server has granted; 0 before the first connection
	ctrlC    bool          // see Result.CtrlC
}

// path returns the path of the lock or the node.
func (v *invocation) path() string { return v.operands[0] }

// runE returns the function that runs a command with the given operands. It checks everything that needs no server before it calls run.
func runE(t *target, operands string, run func(*invocation) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		v := &invocation{cmd: cmd, target: t}
		if err := v.parse(operands, args); err != nil {
			return cmdline.Usagef("%s: %w", cmd.Name(), err)
		}
		var err error
		if v.job.Path, err = Find(v.job.Args[0]); err != nil {
			return v.exit(err)
		}
		if err := v.resolve(); err != nil {
			return v.exit(err)
		}
		v.job.Signals = Interrupts()
		err = v.exit(run(v))
		if errors.Is(err, operate.Interrupted) {
			PassOnCtrlC(v.ctrlC)
		}
		return err
	}
}

// runJob runs the command.
func (v *invocation) runJob() (Result, error) {
	result, err := v.job.Run()
	v.ctrlC = result.CtrlC
	return result, err
}

// parse splits the arguments into the operands and the command.
func (v *invocation) parse(operands string, args []string) error {
	expected := fmt.Sprintf("expected: %s %s -- COMMAND [ARGUMENT…]", v.cmd.CommandPath(), operands)
	dash := v.cmd.ArgsLenAtDash()
	if dash < 0 || dash == len(args) {
		return fmt.Errorf("no command follows --; %s", expected)
	}
	v.operands, v.job.Args = args[:dash], args[dash:]
	if len(v.operands) != len(strings.Fields(operands)) {
		return fmt.Errorf("wrong number of arguments before --; %s", expected)
	}
	if v.path() == "/" || !messages.ValidPath(v.path()) {
		return fmt.Errorf("invalid path %q: expected the absolute path of a node other than the root, such as /app/name", v.path())
	}
	return nil
}

// resolve reads the connection settings, and may prompt for passwords.
func (v *invocation) resolve() error {
	v.target.Access.Ask = connect.AskAtTerminal()
	to, err := v.target.Access.Connection()
	if errors.Is(err, connect.ErrInterrupted) {
		return operate.Interrupted
	}
	if err == nil {
		_, _, err = client.ParseServers(v.target.Servers)
	}
	if err != nil {
		return cmdline.Usagef("%s: %w", v.cmd.Name(), err)
	}
	for _, note := range to.Notes {
		v.notice("warning: %s", note)
	}
	v.options = client.Options{
		Timeout: cmp.Or(v.target.Timeout, client.DefaultTimeout), Auth: to.Auth, TLS: to.TLS, SASL: to.SASL,
		Logger: slog.New(slog.DiscardHandler),
	}
	if v.target.Verbose {
		v.options.Logger = slog.New(slog.NewTextHandler(v.cmd.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return to.Context.BeforeWrite(messages.OpCreate)
}

// serverTimeout returns how long to wait for the servers. The requested session timeout alone is not a usable limit: servers raise a
// value such as the 30 ms of --timeout 30 to their minimum.
func (v *invocation) serverTimeout() time.Duration {
	return max(v.options.Timeout, v.granted, minConnectTimeout)
}

// dial connects to the servers. It retries until the limit, so that a leader election does not fail a job.
func (v *invocation) dial(ctx context.Context, limit time.Duration) (*client.Conn, error) {
	if !v.target.Wait {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	defer v.noticeLater("waiting for a server at %s", v.target.Servers)()
	// Options.Wait would also retry, but its error would be the timeout instead of the cause.
	cause := fmt.Errorf("%w at %s: no response within %v", client.ErrNoServer, v.target.Servers, limit)
	for delay := minDialDelay; ; delay = min(2*delay, maxDialDelay) {
		conn, err := client.Dial(ctx, v.target.Servers, v.options)
		if err == nil {
			var session *client.Client
			if session, err = conn.Session(ctx); err == nil {
				v.granted = session.Timeout()
				return conn, nil
			}
			v.disconnect(conn)
		}
		switch {
		case ctx.Err() != nil:
			return nil, cause
		case errors.Is(err, client.ErrUnfit), !errors.Is(err, client.ErrNoServer) && !errors.Is(err, client.ErrConnectionLoss):
			return nil, err
		}
		cause = err
		if sleep.For(ctx, delay) != nil {
			return nil, cause
		}
	}
}

// interruptibly calls prepare with a context that a signal cancels. After a signal it returns that signal's exit code, even if prepare
// has succeeded.
func (v *invocation) interruptibly(prepare func(context.Context) error) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- prepare(ctx) }()
	var received os.Signal
	select {
	case err := <-done:
		return err
	case received = <-v.job.Signals:
	}
	cancel()
	<-done //nolint:errcheck // the signal determines the exit code
	return operate.ExitCode(SignalCode(received))
}

// cleanUp calls a function that deletes a node. Unlike closing the session, that function retries during a leader election. It gets
// until the session timeout, after which the servers delete the node themselves, or until the next signal.
func (v *invocation) cleanUp(remove func(context.Context) error) {
	defer v.noticeLater("waiting for a server to delete the node")()
	_ = v.interruptibly(func(ctx context.Context) error { // disconnect reports a node that remains
		ctx, cancel := context.WithTimeout(ctx, v.serverTimeout())
		defer cancel()
		return remove(ctx)
	})
}

// disconnect closes the session, which deletes its nodes. A failure does not change the exit code, because the command's work is done.
func (v *invocation) disconnect(conn *client.Conn) {
	if conn == nil {
		return
	}
	if err := conn.Close(); err != nil {
		v.notice("could not close the session, so its nodes remain until it expires: %v", err)
	}
}

// exit prints an error of troupe's own, and returns an error with the right exit code.
func (v *invocation) exit(err error) error {
	if err == nil || errors.As(err, new(operate.ExitCode)) || errors.As(err, new(cmdline.UsageError)) {
		return err
	}
	var start *StartError
	if errors.As(err, &start) {
		v.print("%v", err)
		return operate.ExitCode(start.Code())
	}
	v.print("%s", explain(err))
	return operate.ExitCode(exitFailed)
}

// explain returns the text of an error with its remedy.
func explain(err error) string {
	switch {
	case errors.Is(err, client.ErrUnfit):
		return commands.Explain(err)
	case errors.Is(err, client.ErrNoServer):
		return err.Error() + "; check --server, or pass --waitforconnection to keep trying"
	case errors.Is(err, client.ErrNoAuth), errors.Is(err, client.ErrAuthFailed), errors.Is(err, messages.ErrSessionClosedNeedsAuth):
		return err.Error() + "; check the credentials in --auth, --auth-file, --sasl-user or the context"
	}
	return err.Error()
}

// exitCode returns the error that makes troupe exit with the given code.
func exitCode(code int) error {
	if code == 0 {
		return nil
	}
	return operate.ExitCode(code)
}

// print writes a line to standard error.
func (v *invocation) print(format string, args ...any) {
	operation := v.cmd.Name() + " " + v.path() + ": "
	s := strings.TrimPrefix(fmt.Sprintf(format, args...), operation) // the errors of recipes start with the same words
	fmt.Fprintln(v.cmd.ErrOrStderr(), "troupe:", text.Printable(operation+s))
}

// notice is like print, for a message that is not an error. It prints only on a terminal or with --verbose.
func (v *invocation) notice(format string, args ...any) {
	if v.target.Verbose || screen.Width(v.cmd.ErrOrStderr()) > 0 {
		v.print(format, args...)
	}
}

// noticeLater prints a notice after noticeDelay, unless the returned function is called first.
func (v *invocation) noticeLater(format string, args ...any) (cancel func() bool) {
	return time.AfterFunc(noticeDelay, func() { v.notice(format, args...) }).Stop
}

// addTarget gives lock or register the connection flags and the completion of cli.
func addTarget(cmd *cobra.Command) *target {
	t := &target{}
	flags := cmd.Flags()
	cli.AddSessionFlags(flags, &t.Servers, &t.Timeout, &t.Wait)
	flags.BoolVarP(&t.Verbose, "verbose", "v", false, "print progress and session state changes")
	t.Access = connect.Add(flags, nil)
	t.Access.Complete(cmd)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveDefault // the path is complete, and the command and its arguments may be files
		}
		return cli.Complete(cmd, shell.Options{}, t.Access, append(args, "stat"), word) // the shell's stat takes any path
	}
	return t
}
