package process

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

const (
	// variable requests a check. Its name also identifies the binaries that support the check, so it must never change.
	variable = "TROUPE_CHECK_START"
	// codecsVariable lists the codecs that the checked binary must run, as JSON. Its name also identifies the binaries that read it.
	codecsVariable = "TROUPE_CHECK_CODECS"
	// joinVariable has Command.JoinObstacle.
	joinVariable = "TROUPE_CHECK_JOIN"
	// confirmation is the output of a successful check. Other releases search for this text.
	confirmation = "the arguments and the configuration are valid"
	// filesConfirmation follows confirmation if the binary has also loaded the files that the configuration names.
	filesConfirmation = ", and the files that they name are usable"
	// byOperator is the value of the variable during serve --check.
	byOperator = "operator"
	// runningBinary is the binary of this process, even if its file has been replaced. It exists only on Linux.
	runningBinary = "/proc/self/exe"

	module    = "github.com/troupekeeper/troupe"
	timeout   = 20 * time.Second
	maxOutput = 64 << 10
	exitUsage = 2
)

// CheckRequested reports whether this process was started only to validate its arguments and configuration.
func CheckRequested() bool { return os.Getenv(variable) == "1" || ByOperator() }

// CheckRequest makes this process an operator's check.
func CheckRequest() error { return os.Setenv(variable, byOperator) }

// ByOperator reports whether an operator has requested the check. Such a check also fails for problems that would not prevent a start.
func ByOperator() bool { return os.Getenv(variable) == byOperator }

// RequiredCodecs returns the codecs that the server which has requested this check has found recorded.
func RequiredCodecs() (list []custom.CodecRecord) {
	_ = json.Unmarshal([]byte(os.Getenv(codecsVariable)), &list) // an operator's check has no list
	return list
}

// JoinObstacle returns why the server that has requested this check could not join an ensemble after a restart, or "".
func JoinObstacle() string { return os.Getenv(joinVariable) }

// ConfirmCheck reports a successful check on w, which is the process's standard output.
func ConfirmCheck(w io.Writer) error {
	_, err := fmt.Fprintln(w, confirmation+filesConfirmation)
	return err
}

// Command is the command line that a restart would execute.
type Command struct {
	Path       string
	Args       []string // like os.Args, including the program's name
	Translated []string // the arguments without the program's name, and with an image's start command translated to serve
	// CheckWithSelf means that this process is a server with these arguments, so its own binary can check what an earlier release cannot.
	CheckWithSelf bool
	Codecs        []custom.CodecRecord // the binary must run these
	JoinObstacle  string               // see the function of this name
}

// Check returns an error if the binary would not start a server. It returns nil for a binary that cannot be checked.
func (c Command) Check(ctx context.Context) error {
	if !isExecutable(c.Path) {
		return nil // the restart itself reports this
	}
	if isTruncated(c.Path) {
		return fmt.Errorf("%s is truncated or corrupt, so the server keeps running; install it again", c.Path)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := c.checkEarlierCodecs(ctx); err != nil {
		return err
	}
	if !mentions(c.Path, variable) {
		if err := c.checkEarlierRelease(ctx, readBuildInfo(c.Path)); err != nil || readBuildInfo(c.Path) == nil {
			return err
		}
		return c.checkFiles(ctx)
	}
	codecs, _ := json.Marshal(c.Codecs) // strings cannot fail
	r, err := c.run(ctx, c.Args[1:], variable+"=1", codecsVariable+"="+string(codecs), joinVariable+"="+c.JoinObstacle)
	switch {
	case err != nil:
		return err
	case r.code != 0:
		return c.rejected(r)
	case !strings.Contains(r.stdout.String(), confirmation):
		return fmt.Errorf("%s does not start a server with this server's arguments; restart the server with the argument serve, "+
			"manually or with troupe roll --hook", c.Path)
	case !strings.Contains(r.stdout.String(), filesConfirmation):
		return c.checkFiles(ctx)
	}
	return nil
}

// checkEarlierCodecs checks that a release which ignores the record of codecs lists them among its stages.
func (c Command) checkEarlierCodecs(ctx context.Context) (err error) {
	if len(c.Codecs) == 0 || mentions(c.Path, codecsVariable) || readBuildInfo(c.Path) == nil {
		return nil
	}
	r := &result{}
	if mentions(c.Path, variable) { // still earlier releases have no codecs
		if r, err = c.run(ctx, []string{"version"}); err != nil {
			return err
		}
	}
	for _, record := range c.Codecs {
		if !strings.Contains(r.stdout.String(), "\n"+record.ID+" ") {
			return fmt.Errorf("%s cannot replace this server, which keeps running: %s", c.Path, record.Problem())
		}
	}
	return nil
}

// checkFiles lets the running binary load the configuration's files, for an earlier release that does not load them in a check.
func (c Command) checkFiles(ctx context.Context) error {
	if !c.CheckWithSelf || !isExecutable(runningBinary) {
		return nil
	}
	self := c
	self.Path = runningBinary
	r, err := self.run(ctx, c.Args[1:], variable+"=1")
	if err != nil || r.code == 0 {
		return err
	}
	return fmt.Errorf("the server could not start again, so it keeps running: %s", strings.TrimSpace(r.stderr.String()))
}

// checkEarlierRelease checks a binary that does not know the variable, as far as its command line allows.
func (c Command) checkEarlierRelease(ctx context.Context, info *debug.BuildInfo) error {
	var args []string
	switch {
	case info == nil:
		return nil
	case info.Path == module+"/cmd/troupe":
		// The serve command loads the configuration, and then exits with code 1 because it cannot listen on this address.
		end := slices.Index(c.Translated, "--")
		if end < 0 {
			end = len(c.Translated)
		}
		args = slices.Insert(slices.Clone(c.Translated), end, "--pprof=invalid")
	case usesTroupe(info) && len(c.Translated) > 0 && c.Translated[0] == "serve":
		args = []string{"serve", "--help"} // an earlier server.Main rejects these arguments as two configuration files
	default:
		return nil
	}
	r, err := c.run(ctx, args)
	switch {
	case err != nil || r.code != exitUsage:
		return err
	case !slices.Contains(c.Translated, "serve"):
		return fmt.Errorf("%s is an early 0.1 build that needs the argument serve; restart the server with that argument, "+
			"manually or with troupe roll --hook", c.Path)
	case info.Path != module+"/cmd/troupe":
		return fmt.Errorf("%s does not have the subcommand serve, which started this server; rebuild it with cmd.Main", c.Path)
	}
	return c.rejected(r)
}

func (c Command) rejected(r *result) error {
	reason := cmp.Or(strings.TrimSpace(r.stderr.String()), strings.TrimSpace(r.stdout.String()), "no output")
	return fmt.Errorf("%s rejects this server's arguments or configuration (exit code %d), so the server keeps running: %s",
		c.Path, r.code, reason)
}

// result is the outcome of a process that has exited.
type result struct {
	code           int
	stdout, stderr limitedBuffer
}

// run executes the binary in this process's working directory and environment. A nonzero exit code is not an error.
func (c Command) run(ctx context.Context, args []string, env ...string) (*result, error) {
	r := &result{}
	cmd := exec.CommandContext(ctx, c.Path, args...)
	cmd.Args[0], cmd.Env = c.Args[0], append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &r.stdout, &r.stderr, time.Second
	err := cmd.Run()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%s did not finish checking the configuration: %w", c.Path, ctx.Err())
	case errors.As(err, &exit) && exit.Exited():
		r.code = exit.ExitCode()
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return nil, fmt.Errorf("cannot run %s: %w", c.Path, err)
	}
	return r, nil
}

// limitedBuffer keeps the first maxOutput bytes that are written to it.
type limitedBuffer struct{ data []byte }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	b.data = append(b.data, p[:min(len(p), maxOutput-len(b.data))]...)
	return len(p), nil
}

func (b *limitedBuffer) String() string { return string(b.data) }
