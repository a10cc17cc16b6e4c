//go:build unix

package wrap_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/troupe"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const (
	// asTroupe is the environment variable that makes the test binary behave as troupe.
	asTroupe = "WRAP_TEST_AS_TROUPE"
	// testTimeout limits each wait for an event.
	testTimeout = time.Minute
	// shortSession is the flag for the tests that wait for a session to expire.
	shortSession = "--timeout=3s"
)

func TestMain(m *testing.M) {
	if os.Getenv(asTroupe) != "" {
		os.Exit(troupe.Program{}.Run(os.Args[1:]))
	}
	if signal.Ignored(syscall.SIGHUP) { // as under nohup; child processes must not inherit that
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	os.Exit(m.Run())
}

// fixture is an ensemble with a client that observes and competes with the troupe processes.
type fixture struct {
	*testing.T
	ctx      context.Context
	ensemble *clienttest.Ensemble
	conn     *client.Conn
	dir      string
}

func setUp(t *testing.T, members int) *fixture {
	t.Helper()
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	ensemble := clienttest.Start(t, members)
	return &fixture{t, ctx, ensemble, ensemble.Dial(t, client.Options{Timeout: 30 * time.Second}).Conn, t.TempDir()}
}

// command prepares a process in a session of its own, so that it cannot reach the terminal of the user who runs the test.
func (f *fixture) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(f.ctx, name, args...)
	cmd.Dir, cmd.SysProcAttr = f.dir, &syscall.SysProcAttr{Setsid: true}
	cmd.Env = []string{
		asTroupe + "=1", "HOME=" + f.dir, "PATH=" + os.Getenv("PATH"), "GORACE=atexit_sleep_ms=0", "TROUPE_TIMEOUT=30s",
		"TROUPE_SERVER=" + strings.Join(f.ensemble.Servers(), ","), "TROUPE=" + f.executable(),
	}
	return cmd
}

func (f *fixture) executable() string {
	path, err := os.Executable()
	f.check(err)
	return path
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// process is a running troupe.
type process struct {
	f      *fixture
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Reader
	stderr strings.Builder
}

// script starts troupe with space-separated arguments, and a shell script as its command.
func (f *fixture) script(args, script string) *process {
	return f.start(f.command(f.executable(), append(strings.Fields(args), "--", "sh", "-c", script)...))
}

func (f *fixture) start(cmd *exec.Cmd) *process {
	f.Helper()
	out, outEnd, err := os.Pipe()
	f.check(err)
	in, inEnd, err := os.Pipe()
	f.check(err)
	f.check(out.SetReadDeadline(time.Now().Add(testTimeout)))
	p := &process{f: f, cmd: cmd, stdin: inEnd, stdout: bufio.NewReader(out)}
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = in, outEnd, &p.stderr, testTimeout
	f.check(errors.Join(cmd.Start(), in.Close(), outEnd.Close()))
	f.Cleanup(func() {
		_, _ = inEnd.Close(), out.Close()
		_, _ = cmd.Process.Kill(), cmd.Wait()
	})
	return p
}

// line returns the next line of the command's output.
func (p *process) line() string {
	p.f.Helper()
	line, err := p.stdout.ReadString('\n')
	if err != nil {
		_, _ = p.cmd.Process.Kill(), p.cmd.Wait()
		p.f.Fatalf("no line of output: %v; standard error: %s", err, &p.stderr)
	}
	return strings.TrimSuffix(line, "\n")
}

func (p *process) expect(want string) {
	p.f.Helper()
	if got := p.line(); got != want {
		p.f.Fatalf("the command printed %q, want %q", got, want)
	}
}

// number returns the next line of the command's output as a number.
func (p *process) number() int {
	p.f.Helper()
	n, err := strconv.Atoi(p.line())
	p.f.check(err)
	return n
}

func (p *process) signal(s syscall.Signal) {
	p.f.Helper()
	p.f.check(p.cmd.Process.Signal(s))
}

// exits waits for troupe and checks its exit code and error message. An empty message means that standard error must be empty.
func (p *process) exits(code int, message string) {
	p.f.Helper()
	_ = p.cmd.Wait()
	got := p.stderr.String()
	if p.cmd.ProcessState.ExitCode() != code || !strings.Contains(got, message) || message == "" && got != "" {
		p.f.Errorf("%v: %v with %q, want exit code %d with %q", p.cmd.Args[1:], p.cmd.ProcessState, got, code, message)
	}
}

// await polls until the condition holds.
func (f *fixture) await(event string, condition func() bool) {
	f.Helper()
	for ticks := time.Tick(10 * time.Millisecond); !condition(); {
		select {
		case <-ticks:
		case <-f.ctx.Done():
			f.Fatalf("timed out waiting until %s", event)
		}
	}
}

// participants returns the nodes of the lock /l.
func (f *fixture) participants() []string {
	f.Helper()
	names, _, err := f.conn.Children(f.ctx, "/l")
	if !errors.Is(err, client.ErrNoNode) {
		f.check(err)
	}
	return names
}

func (f *fixture) expectParticipants(want int) {
	f.Helper()
	if got := f.participants(); len(got) != want {
		f.Fatalf("the lock has the nodes %q, want %d", got, want)
	}
}

// lock takes the lock /l.
func (f *fixture) lock() *recipes.Hold {
	f.Helper()
	hold, err := recipes.NewMutex(f.conn, "/l").Lock(f.ctx)
	f.check(err)
	return hold
}

// runs reports whether a process exists. A negative number is a process group.
func runs(pid int) bool { return syscall.Kill(pid, 0) != syscall.ESRCH }
