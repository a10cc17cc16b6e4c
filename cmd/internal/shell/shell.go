package shell

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// Options says which servers a Shell talks to and how it speaks.
type Options struct {
	Servers  string                        // host:port[,host:port…][/chroot]
	Admin    string                        // host:port[/path] of a server's HTTP commands; "" looks for them at the hosts of Servers
	Auth     []client.Auth                 // credentials of each session
	TLS      func(host string) *tls.Config // see client.Options
	SASL     sasl.Mechanism
	Timeout  time.Duration // of the session; 0 means the client's default
	ReadOnly bool          // content with a server that answers only reads
	Wait     bool          // keep trying to connect instead of giving up after one round
	Output   commands.Form // of results
	Quiet    bool          // names and paths stand alone, one a line
	Verbose  bool          // print changes of the session's state
	Stop     bool          // a script ends with its first failure
	Version  string        // what the command version prints

	Context  connect.Context // what Servers is called
	Contexts func() []string // the names that Other knows
	Sure     []string        // protected contexts that changes are meant for
	// Other finds the way to another context; nil: none is known. Only with ask a person may be asked for a password.
	Other func(name string, ask bool) (*connect.Connection, error)

	Out, Err io.Writer
	In       io.Reader // what the data - of a single command means
	Terminal bool      // a person looks at Err: progress and hints are welcome
	Typing   bool      // a person types at the process's standard input, and can be asked
	History  string    // the file of the interactive history; "" keeps none
	// Ask gets a password from the person at the terminal, without showing it; nil if there is nobody.
	Ask func(question string) (string, error)
	// Color lets the prompt have colours.
	Color bool
	// OutTerminal tells that Out is a terminal, which would obey control characters in data.
	OutTerminal bool
}

// Shell carries out commands. It is used by one goroutine; only events come in beside it.
type Shell struct {
	opts     Options
	screen   *terminal.Screen
	commands map[string]*commands.Command

	client       *client.Client
	http         *http.Client // for the servers' commands over HTTP
	chroot       string       // of the client
	place        place
	changed      atomic.Bool // a request was sent that changes something
	told         bool        // in which context that was
	printWatches atomic.Bool
	disconnected atomic.Bool                        // the user has been notified of a lost connection
	piped        *terminal.Screen                   // receives the results instead of the screen while a command is piped to a program
	events       atomic.Pointer[func(client.Event)] // takes the events in the place of the screen
	interactive  bool
	editor       *terminal.Editor // in the interactive shell
	lost         chan error       // tells of an event that could not be written
	single       bool             // there is one command, and standard input is free for its data
	openQuote    byte             // the quote that the line being typed begins in, or 0
	log          []command        // the commands of this shell, for history and redo
	ended        bool
}

// errQuit is what the command quit returns.
var errQuit = errors.New("quit")

// New makes a Shell that is not connected.
func New(opts Options) *Shell {
	if opts.Terminal {
		opts.Err = screen.NewWriter(opts.Err, true)
	}
	s := &Shell{
		opts: opts, screen: terminal.NewScreen(opts.Out, opts.OutTerminal), commands: map[string]*commands.Command{}, lost: make(chan error, 1),
	}
	if !opts.OutTerminal && opts.Terminal {
		s.screen.PromptAt(opts.Err)
	}
	s.printWatches.Store(true)
	s.http = s.newHTTP()
	for _, c := range commands.All() {
		s.commands[c.Name] = c
	}
	for _, c := range s.ownCommands() {
		s.commands[c.Name] = c
	}
	return s
}

// credentials are those of the session, or what one would begin with.
func (s *Shell) credentials() []client.Auth {
	if s.client != nil {
		return s.client.Credentials()
	}
	return s.opts.Auth
}

// ownCommands makes the commands that change or show the shell itself.
func (s *Shell) ownCommands() []*commands.Command {
	return []*commands.Command{
		s.connectCommand(), s.closeCommand(), s.quitCommand(), s.helpCommand(), s.versionCommand(),
		s.historyCommand(), s.redoCommand(), s.printWatchesCommand(), s.cdCommand(), s.pwdCommand(),
		s.contextCommand(),
	}
}

func (s *Shell) runCommand(ctx context.Context, c command) error {
	s.log = append(s.log, c)
	return s.execute(ctx, c)
}

func (s *Shell) execute(ctx context.Context, c command) error {
	if c.program != "" {
		return s.runPiped(ctx, c)
	}
	return s.Run(ctx, c.words)
}

// Run carries out one command. What it prints has been written when Run returns.
func (s *Shell) Run(ctx context.Context, words []commands.Word) (err error) {
	defer func() {
		if lost := s.results().Flush(); err == nil && lost != nil {
			err = unwritten(lost)
		}
		s.tellWhere()
	}()
	cmd := s.find(words[0].Text)
	if cmd == nil {
		return s.notFound(words[0].Text)
	}
	parse := cmd.Parse
	if s.interactive {
		parse = func(words []commands.Word) (commands.Arguments, error) { return cmd.ParseAt(s.place.String(), words) }
	}
	args, err := parse(words[1:])
	if errors.Is(err, commands.ErrHelp) {
		return s.describe(s.env(args), cmd)
	}
	if err != nil {
		return err
	}
	if !cmd.NeedsSession(args) {
		return cmd.Run(ctx, s.env(args), args)
	}
	if err := s.needSession(ctx); err != nil {
		return err
	}
	err = cmd.Run(ctx, s.env(args), args)
	// After a long sleep the first command finds the connection dead, and the next one the session.
	for tries := 0; tries < 2 && s.interactive && harmless(err); tries++ {
		if err := s.needSession(ctx); err != nil {
			return err
		}
		err = cmd.Run(ctx, s.env(args), args)
	}
	_ = s.env(args).ShowRejection(err) // the rejection is more important than a failure to print it
	return s.adviseOnPath(ctx, cmd.Name, args.Word(0), err)
}

// harmless tells of a failure after which a command can be carried out again as if it had not been tried: the server had given up the
// session and did nothing, or the connection broke under a read.
func harmless(err error) bool {
	var failed *client.Error
	if errors.As(err, &failed) && failed.Op.IsWrite() && client.OutcomeOf(err) == client.OutcomeUnknown {
		return false
	}
	return errors.Is(err, client.ErrSessionExpired) ||
		errors.Is(err, client.ErrConnectionLoss) && !errors.Is(err, client.ErrNoServer) && errors.As(err, &failed) && !failed.Op.IsWrite()
}

func unwritten(err error) error { return fmt.Errorf("cannot write the result: %w", err) }

// env is what a command works with at present.
func (s *Shell) env(a commands.Arguments) *commands.Env {
	env := &commands.Env{
		Client: s.client, Chroot: s.chroot, Admin: s.opts.Admin, Servers: s.opts.Servers, Out: s.results(),
		Quiet: s.opts.Quiet || s.piped != nil, Output: a.Form(s.opts.Output), Split: splitCommands,
		Terminal: s.opts.OutTerminal && (s.interactive || s.single),
	}
	if s.opts.OutTerminal && s.piped == nil {
		env.Columns = terminal.Columns()
		env.Pager = s.pager
	}
	env.HTTP, env.Secure = s.http, s.opts.TLS != nil
	env.Contexts = commands.Contexts{Own: s.opts.Context, Sure: s.opts.Sure}
	if s.opts.Other != nil {
		env.Contexts.Open = func(ctx context.Context, name string) (*client.Client, connect.Context, func(), error) {
			return s.openOther(ctx, name, true)
		}
	}
	if s.single {
		env.Connect = func(ctx context.Context) *client.Client {
			ctx, cancel := context.WithTimeout(ctx, optionalSessionTimeout)
			defer cancel()
			_ = s.Connect(ctx, "") // s.client stays nil
			return s.client
		}
	}
	env.Flush = s.results().Flush
	env.Events = func(take func(client.Event)) func() {
		s.events.Store(&take)
		return func() { s.events.Store(nil) }
	}
	env.Warn = func(text string) {
		_ = s.screen.Flush()
		fmt.Fprintln(s.opts.Err, text)
	}
	if s.opts.Terminal && s.piped == nil {
		env.Progress = s.opts.Err
	}
	if s.single {
		env.In = s.opts.In
	}
	if s.opts.Typing && (s.single || s.interactive) {
		env.Confirm, env.Answer, env.Edit = s.confirm, s.answer, s.edit
		if s.opts.Ask != nil {
			env.Ask = s.askSecret
		}
	}
	return env
}

// confirm asks the person at the terminal for a yes.
func (s *Shell) confirm(question string) bool {
	answer := strings.ToLower(strings.TrimSpace(s.answer(question)))
	return answer == "y" || answer == "yes"
}

// answer lets the person at the terminal type a line, "" if that is broken off.
func (s *Shell) answer(question string) string {
	if s.editor != nil {
		return s.editor.Answer(question)
	}
	editor := terminal.NewEditor(s.screen, "", s.opts.Err, nil)
	defer editor.Close()
	return editor.Answer(question)
}

// edit runs the person's text editor, which needs the terminal as it was.
func (s *Shell) edit(file string) error {
	if s.editor != nil {
		s.editor.Close()
		defer s.editor.Reopen()
	}
	return terminal.RunEditor(file)
}

// pager shows long text to the person at the terminal. The results of a script stand there as they come.
func (s *Shell) pager() io.WriteCloser {
	if s.editor == nil {
		return terminal.NewPager(s.screen, s.opts.Typing && s.single, func() {}, func() {})
	}
	return terminal.NewPager(s.screen, true, s.editor.Close, s.editor.Reopen)
}

// askSecret gets a password, for which the terminal must be as it was.
func (s *Shell) askSecret(question string) (string, error) {
	if s.editor != nil {
		s.editor.Close()
		defer s.editor.Reopen()
	}
	return s.opts.Ask(question)
}

// OneShot carries out one command, whose words are arguments of the process, and returns the exit code.
func (s *Shell) OneShot(ctx context.Context, arguments []string) int {
	s.single = true
	defer s.Close()
	words := commands.Words(arguments)
	cmd := s.find(arguments[0])
	stays, watches := false, false
	if cmd != nil && !cmd.Local {
		if args, err := cmd.Parse(words[1:]); err == nil && cmd.NeedsSession(args) { // after an error, Run reports it
			if err := s.Connect(ctx, ""); err != nil {
				s.complain(err)
				return cmd.ExitCode(err)
			}
			stays, watches = cmd.Stays, args.Watches()
			s.opts.Output = args.Form(s.opts.Output) // of events, too
		}
	}
	if err := s.Run(ctx, words); err != nil && !errors.Is(err, errQuit) {
		s.complain(err)
		return cmd.ExitCode(err)
	}
	if watches && s.opts.Terminal {
		fmt.Fprintln(s.opts.Err, "  the watch ends when this command exits; use addWatch to keep printing changes")
	}
	if stays {
		return s.stay(ctx)
	}
	return 0
}

// stay lets events come in until ctx ends, which is a good end, or the session.
func (s *Shell) stay(ctx context.Context) int {
	select {
	case <-ctx.Done():
		return 0
	case err := <-s.lost:
		s.complain(unwritten(err))
		return 1
	case <-s.client.Done():
		s.complain(fmt.Errorf("%w: %w", commands.ErrNotConnected, s.client.Err()))
		return 1
	}
}

// complain prints an error, after all that was printed before it.
func (s *Shell) complain(err error) { s.complainAt("", err) }

// complainAt is complain with the place of the mistake in front.
func (s *Shell) complainAt(place string, err error) {
	_ = s.screen.Flush()
	if errors.As(err, new(commands.Status)) {
		return
	}
	fmt.Fprintln(s.opts.Err, place+commands.ExplainFully(err))
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if why := commands.Denied(ctx, s.client, err); why != "" {
		fmt.Fprintln(s.opts.Err, "  "+why)
	}
	if h := hint(err); h != "" && s.opts.Terminal {
		fmt.Fprintln(s.opts.Err, "  "+h)
	}
}

// printf prints to the shell's output.
func (s *Shell) printf(format string, args ...any) { fmt.Fprintf(s.results(), format, args...) }
