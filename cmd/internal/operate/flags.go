package operate

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// DefaultServer is the client address of a server that was started without a configuration.
const DefaultServer = "127.0.0.1:2181"

// ExitCode is an error that makes the process exit with that code without printing anything further.
type ExitCode int

// Error implements error.
func (e ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// Interrupted is the exit code of a command that was stopped by a signal.
const Interrupted = ExitCode(128 + int(syscall.SIGINT))

// Flags holds the flags that all operator commands share.
type Flags struct {
	Servers string
	Admin   string
	JSON    bool
	Yes     bool
	// Restores is set by a command that replaces the whole tree unless it is given a path.
	Restores bool

	changes   bool // the command modifies the ensemble
	secure    bool // TLS is configured
	access    *connect.Flags
	context   connect.Context
	confirmed []string // protected contexts named with --confirm
	agreed    bool     // the change to the protected context has been confirmed
}

// Add registers the shared flags on cmd. If the changes argument is true, the command requires confirmation and also gets --yes and
// --confirm.
func Add(cmd *cobra.Command, changes bool) *Flags {
	f := &Flags{changes: changes}
	set := cmd.Flags()
	set.StringVarP(&f.Servers, "server", "s", DefaultServer, "ensemble members: host:port[,host:port…]; or set $TROUPE_SERVER")
	set.StringVar(&f.Admin, "admin", "", "admin address of one member: [https://]host:port[/prefix]; or set $TROUPE_ADMIN; not needed unless "+
		"the client ports in --server refuse operator commands")
	set.BoolVar(&f.JSON, "json", false, "print the result as JSON")
	if changes {
		set.BoolVarP(&f.Yes, "yes", "y", false, "do not prompt for confirmation")
		set.StringArrayVar(&f.confirmed, "confirm", nil, "confirm a change in the protected context `NAME`, where --yes is not sufficient")
	}
	f.access = connect.Add(set, nil)
	f.access.Complete(cmd)
	return f
}

// HTTP returns the options for admin requests, with credentials from flags, environment variables and contexts. It prints warnings to
// standard error.
func (f *Flags) HTTP(cmd *cobra.Command) (adminport.Options, error) {
	keepTarget(cmd)
	if shell := ShellOf(cmd.Context()); shell != nil {
		f.Servers, f.Admin, f.secure, f.confirmed = shell.Port.Servers, shell.Port.Admin, shell.Secure, shell.Confirmed
		return f.guard(cmd, shell.Context, shell.Port)
	}
	f.access.Ask = connect.AskAtTerminal()
	to, err := f.access.Connection()
	if errors.Is(err, connect.ErrInterrupted) {
		return adminport.Options{}, Interrupted
	}
	if err != nil {
		return adminport.Options{}, cmdline.Usagef("%s: %w", cmd.Name(), err)
	}
	for _, note := range to.Notes {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", note)
	}
	if err := f.checkChroot(cmd); err != nil {
		return adminport.Options{}, err
	}
	f.secure = to.TLS != nil
	ask := connect.HTTPOptions{
		TLS: to.TLS, SASL: to.SASL, Credentials: func() []client.Auth { return to.Auth }, NamedAdmin: f.Admin != "",
	}.Client()
	o := adminport.Options{Servers: f.Servers, Admin: f.Admin, HTTP: ask, AnyEnsemble: !cmd.Flags().Changed("server")}
	return f.guard(cmd, to.Context, o)
}

// checkChroot refuses a chroot in --server if cmd has been given a path, or restores. Operator requests know no chroot, so the command
// would act on other nodes than `troupe cli` shows at that path.
func (f *Flags) checkChroot(cmd *cobra.Command) error {
	affected := f.Restores || strings.Contains(cmd.Use, " PATH")
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		value, _ := pflag.UnquoteUsage(flag)
		affected = affected || value == "PATH"
	})
	servers, chroot, _ := client.ParseServers(f.Servers) // guard reports an invalid list
	if chroot == "" || !affected {
		return nil
	}
	return cmdline.Usagef("%s cannot apply the chroot %s: pass --server %s, and give the full path, starting with %[2]s",
		cmd.Name(), text.Printable(chroot), text.ShellWord(strings.Join(servers, ",")))
}

// guard validates the options and makes their HTTP client enforce the safeguards of the context.
func (f *Flags) guard(cmd *cobra.Command, of connect.Context, o adminport.Options) (adminport.Options, error) {
	f.context = of
	if f.changes && of.Current { // users easily forget which context is current
		fmt.Fprintf(cmd.ErrOrStderr(), "using the current context, %s\n", text.Printable(of.Name))
	}
	o.HTTP = of.Guard(o.HTTP, func() error { return f.consent(cmd, "Continue?") })
	if err := o.Check(); err != nil {
		return o, cmdline.UsageError{Err: err}
	}
	return o, nil
}

// UsesTLS reports whether the settings that the HTTP method has resolved enable TLS.
func (f *Flags) UsesTLS() bool { return f.secure }

// Hint returns a message suffix that explains how to provide credentials, or "" if err is not an authentication error.
func Hint(err error) string {
	var e *adminport.Error
	if errors.As(err, &e) && e.Status == http.StatusUnauthorized {
		return "; use --auth digest:USER or --sasl-user USER to be prompted for the password, or set $TROUPE_AUTH or " +
			"$TROUPE_SASL_PASSWORD for scripts"
	}
	return ""
}

// Port returns a port of a member that accepts operator requests.
func (f *Flags) Port(ctx context.Context, cmd *cobra.Command) (*adminport.Port, error) {
	o, err := f.HTTP(cmd)
	if err != nil {
		return nil, err
	}
	return adminport.Find(ctx, o)
}

// Context returns a context for the command that is canceled by Ctrl-C or SIGTERM.
func Context(cmd *cobra.Command) (context.Context, context.CancelFunc) {
	ctx := cmd.Context()
	if ctx == nil {
		ctx = context.Background()
	}
	return signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
}

// Print writes the result as indented JSON if --json is set. Otherwise it calls the text function.
func (f *Flags) Print(cmd *cobra.Command, answer any, text func(w io.Writer)) error {
	out := cmd.OutOrStdout()
	if !f.JSON {
		text(out)
		return nil
	}
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(answer)
}

// Confirm prompts on the terminal and returns nil if the user agrees. Scripts pass --yes instead.
func (f *Flags) Confirm(cmd *cobra.Command, question string) error {
	if f.context.Protected {
		return f.consent(cmd, question)
	}
	if f.Yes {
		return nil
	}
	answer := prompter(cmd)
	if answer == nil {
		return cmdline.UsageError{Err: errors.New("confirmation required, but standard input is not a terminal: " + question +
			" Pass --yes to confirm")}
	}
	if a := strings.ToLower(strings.TrimSpace(answer(question + " [y/N] "))); a == "y" || a == "yes" {
		return nil
	}
	return errors.New("nothing was changed")
}

// consent prompts for the name of a protected context, unless the user has already confirmed it.
func (f *Flags) consent(cmd *cobra.Command, question string) error {
	if f.agreed {
		return nil
	}
	err := f.context.Consent(question, f.confirmed, prompter(cmd))
	f.agreed = err == nil
	return err
}

// prompter returns a function that prompts the user for a line of text, or nil if there is no terminal.
func prompter(cmd *cobra.Command) func(question string) string {
	if shell := ShellOf(cmd.Context()); shell != nil {
		return shell.Answer
	}
	if !isatty.IsTerminal(os.Stdin.Fd()) {
		return nil
	}
	return func(question string) string { return prompt(cmd, question) }
}

// prompt prints a question and returns the line that the user types. It returns "" after Ctrl-C, which the commands catch and which
// therefore would not interrupt the read.
func prompt(cmd *cobra.Command, question string) string {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Fprint(cmd.ErrOrStderr(), question)
	line := ReadLine(ctx)
	if ctx.Err() != nil {
		fmt.Fprintln(cmd.ErrOrStderr())
	}
	return line
}

// ReadLine returns the next line of standard input, or "" as soon as ctx is done.
func ReadLine(ctx context.Context) string {
	typed := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		typed <- line
	}()
	select {
	case line := <-typed:
		return line
	case <-ctx.Done():
		return ""
	}
}
