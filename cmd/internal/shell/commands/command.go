package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// Command is a shell command.
type Command struct {
	Name    string
	Usage   string // the arguments in zkCli's notation; see Argument
	About   string // a one-sentence description
	Example string
	Options []Option
	Least   int  // minimum number of positional arguments
	Most    int  // maximum number of positional arguments
	Here    bool // at the prompt, the path defaults to the current node
	Local   bool // the command needs no session
	Stays   bool // when run as a single command, it keeps printing events until Ctrl-C
	Trouble int  // the exit code on failure; 0 means 1
	Run     func(ctx context.Context, env *Env, a Arguments) error

	localWith func(Arguments) bool // reports whether a command that is not Local needs no session with these arguments; may be nil
}

// Env is the environment in which a command runs.
type Env struct {
	Client   *client.Client // the session; can be nil only if the command does not need one
	Chroot   string         // the session's chroot
	Admin    string         // host:port[/path] of an admin server; if empty, the hosts in Servers are probed
	HTTP     *http.Client   // for admin requests; if nil, a client without credentials is used
	Secure   bool           // the session uses TLS
	Servers  string         // host:port[,host:port…][/chroot]
	Out      io.Writer      // receives results
	Progress io.Writer      // receives progress updates; nil if not interactive
	Output   Form           // the output format; "" means Text
	Columns  int            // the terminal width; 0 if the output is not a terminal
	Quiet    bool           // print only names and paths, one per line
	In       io.Reader      // the source for the data argument "-"; nil if commands are read from standard input
	// Terminal means that a user reads the results on a terminal, possibly through a pipe typed at the prompt. Only then may a command
	// differ from zkCli by expanding wildcards or changing the layout.
	Terminal bool
	// Split returns the words of each command in a text, by the shell's quoting rules. If it is nil, multi is not available.
	Split func(text string) ([][]Word, error)
	// Connect opens a session for a single command that can do without one, and returns nil if that fails. The field may be nil.
	Connect func(ctx context.Context) *client.Client
	// Contexts gives access to the named contexts.
	Contexts Contexts
	// Confirm asks the user a yes/no question. It is nil if not interactive. Consent decides when to call it.
	Confirm func(question string) bool
	// Answer prompts the user for a line of text. It is nil if not interactive.
	Answer func(question string) string
	// Ask prompts the user for a password without echoing it. It is nil if not interactive.
	Ask func(question string) (string, error)
	// Edit opens a file in the user's editor. It is nil if not interactive.
	Edit func(file string) error
	// Events sends watch events to the take callback instead of the screen, until the returned function is called.
	Events func(take func(client.Event)) (end func())
	// Pager returns a writer for colored text that may be longer than the screen. It is nil if Out is not a terminal.
	Pager func() io.WriteCloser
	// Flush flushes buffered output. Long-running commands call it.
	Flush func() error
	// Warn prints a message separately from the results. If it is nil, warnings are discarded.
	Warn func(text string)

	past      []*clients.Story // the incidents that who adds to its result
	adminPort string           // the admin port to probe on the hosts in Servers; "" means the default
}

func (env *Env) printf(format string, args ...any) { fmt.Fprintf(env.Out, format, args...) }

// readable reports whether results go directly to a terminal, so that their layout may differ from zkCli's.
func (env *Env) readable() bool { return env.Terminal && env.Pager != nil && !env.Quiet }

func (env *Env) warn(text string) {
	if env.Warn != nil {
		env.Warn(text)
	}
}

// All returns the commands that send requests to servers.
func All() []*Command {
	return []*Command{
		createCommand(), setCommand(), deleteCommand(), deleteAllCommand(), multiCommand(),
		exportCommand(), importCommand(), copyCommand(), moveCommand(),
		getCommand(), statCommand(), syncCommand(), lsCommand(), countCommand(), ephemeralsCommand(),
		findCommand(), duCommand(), treeCommand(), diffCommand(),
		watchCommand(), addWatchCommand(), removeWatchesCommand(), editCommand(),
		getACLCommand(), setACLCommand(), addAuthCommand(), whoAmICommand(),
		setQuotaCommand(), listQuotaCommand(), delQuotaCommand(),
		configCommand(), reconfigCommand(), leaderCommand(), moveLeaderCommand(), whoCommand(), topCommand(),
		statusCommand(), nodeHistoryCommand(), undeleteCommand(),
	}
}

// NeedsSession reports whether the command needs a session to run with these arguments.
func (c *Command) NeedsSession(a Arguments) bool {
	return !c.Local && (c.localWith == nil || !c.localWith(a))
}

// Line returns the command's name followed by its usage.
func (c *Command) Line() string {
	if c.Usage == "" {
		return c.Name
	}
	return c.Name + " " + c.Usage
}

// Suffixes of the argument names in Usage that the shell can complete.
const (
	PathArgument = "path" // a node path; at the prompt it may be relative to the current node
	FileArgument = "file"
	DataArgument = "data"
	FormArgument = "form" // one of Forms
)

// Argument returns the name in Usage of the positional argument at index, or "" if there is none.
func (c *Command) Argument(index int) string {
	usage, _, _ := strings.Cut(c.Usage, "#") // drop a trailing comment
	depth, option := 0, false
	for _, word := range strings.Fields(usage) {
		name := strings.Trim(word, "[]")
		switch {
		case strings.HasPrefix(name, "-"):
			option = true // the option's value is the rest of the bracketed text or, outside brackets, the next word
		case option && depth == 0:
			option = false
		case !option && index == 0:
			return name
		case !option:
			index--
		}
		if depth += strings.Count(word, "[") - strings.Count(word, "]"); depth == 0 && strings.HasSuffix(word, "]") {
			option = false
		}
	}
	return ""
}

// missingArguments returns the usage error for too few arguments. As in zkCli, its text is only the usage line.
func (c *Command) missingArguments() error { return cmdline.UsageError{Err: errors.New(c.Line())} }

// Misuse returns a usage error for arguments that the command does not accept.
func (a Arguments) Misuse(format string, args ...any) error {
	return cmdline.Usagef("%s\nusage: %s", fmt.Sprintf(format, args...), a.cmd.Line())
}
