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
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// variable requests a check. Its name also identifies the binaries that support the check, so it must never change.
	variable = "TROUPE_CHECK_START"
	// codecsVariable lists the codecs that the checked binary must run, as JSON. Release 0.7 searches a binary for this name.
	codecsVariable = "TROUPE_CHECK_CODECS"
	// joinVariable has Command.JoinObstacle.
	joinVariable = "TROUPE_CHECK_JOIN"
	// confirmation is the output of a successful check. Other releases search for this text.
	confirmation = "the arguments and the configuration are valid"
	// filesConfirmation follows confirmation. Release 0.7 searches for this text too.
	filesConfirmation = ", and the files that they name are usable"
	// byOperator is the value of the variable during serve --check.
	byOperator = "operator"

	timeout   = 20 * time.Second
	maxOutput = 64 << 10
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
	Path         string
	Args         []string             // like os.Args, including the program's name
	Codecs       []custom.CodecRecord // the binary must run these
	JoinObstacle string               // see the function of this name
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
	if !mentions(c.Path, variable) { // running such a file might start a second server
		if isGoProgram(c.Path) {
			return fmt.Errorf("%s is not a supported release of Troupe, so the server keeps running", c.Path)
		}
		return nil // a wrapper script
	}
	if err := c.checkRelease(ctx); err != nil {
		return err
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
	}
	return nil
}

// checkRelease returns an error if the binary's release is too old to replace this one.
func (c Command) checkRelease(ctx context.Context) error {
	r, err := c.run(ctx, []string{"version"}, variable+"=1")
	if err != nil {
		return err
	}
	line, _, _ := strings.Cut(r.stdout.String(), "\n")
	if release, ok := strings.CutPrefix(line, "troupe "); ok && !members.Supported(release) {
		return fmt.Errorf("%s is Troupe %s, and a rollback is supported only to %s, so the server keeps running",
			c.Path, release, members.OldestRelease)
	}
	return nil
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
