package cmdtest

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// asProgram is the environment variable that makes Main run the program instead of the tests.
const asProgram = "CMDTEST_AS_PROGRAM"

// Main is servertest.Main for a package whose tests call Self. In the processes that they start, it runs the program instead. Unlike
// servertest.Binary, such a process can be a custom build, and the race detector checks it.
func Main(m *testing.M, program func(args []string) (code int)) {
	if os.Getenv(asProgram) != "" {
		os.Exit(program(os.Args[1:]))
	}
	// Child processes must not inherit that these are ignored, as under nohup or in the background of a script.
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	servertest.Main(m)
}

// Process is a process of one test.
type Process struct {
	Cmd   *exec.Cmd      // may be changed before the start; the streams that it has by then are not collected
	Stdin io.WriteCloser // is set by the start
	streams

	t      testing.TB
	exited chan struct{}
	result Result // is set before exited is closed
}

// Executable returns the path of the test binary, which acts as the program in a Process and its descendants; see Main.
func Executable(t testing.TB) string {
	t.Helper()
	path, err := os.Executable()
	must(t, err)
	return path
}

// Self returns Command for Executable.
func Self(t testing.TB, args ...string) *Process {
	t.Helper()
	return Command(t, Executable(t), args...)
}

// Command prepares a process. It runs in an empty home directory and inherits only PATH. It has its own session, so that it cannot reach
// the terminal of the user who runs the test.
func Command(t testing.TB, name string, args ...string) *Process {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.WaitDelay = t.TempDir(), servertest.Timeout/2
	cmd.Env = []string{asProgram + "=1", "HOME=" + cmd.Dir, "PATH=" + os.Getenv("PATH"), "GORACE=atexit_sleep_ms=0 " + os.Getenv("GORACE")}
	detach(cmd)
	return &Process{Cmd: cmd, streams: newStreams(), t: t, exited: make(chan struct{})}
}

// Env adds or replaces environment variables, each of the form "NAME=value", and returns p.
func (p *Process) Env(variables ...string) *Process {
	p.Cmd.Env = append(p.Cmd.Env, variables...)
	return p
}

// Run runs the process with an empty standard input, and returns the result.
func (p *Process) Run() Result {
	p.t.Helper()
	must(p.t, p.Start().Stdin.Close())
	return p.Wait()
}

// Start starts the process in the background, and returns p.
func (p *Process) Start() *Process {
	p.t.Helper()
	in, inEnd, err := os.Pipe() // the pipe of exec.Cmd.StdinPipe would be closed while descendants may still read it
	must(p.t, err)
	defer in.Close()
	p.Stdin, p.Cmd.Stdin = inEnd, in
	if p.Cmd.Stdout == nil {
		p.Cmd.Stdout = io.MultiWriter(p.Stdout, p.both)
	}
	if p.Cmd.Stderr == nil {
		p.Cmd.Stderr = io.MultiWriter(p.Stderr, p.both)
	}
	return p.start(func() {})
}

// start starts the process, and then calls collect on another goroutine. The process counts as exited only after collect has returned.
func (p *Process) start(collect func()) *Process {
	p.t.Helper()
	must(p.t, p.Cmd.Start())
	go func() {
		collect()
		err := p.Cmd.Wait()
		p.result = p.finish(p.Cmd.ProcessState.ExitCode(), err)
		close(p.exited)
	}()
	p.t.Cleanup(func() {
		_ = p.Stdin.Close() // the test may have closed it
		select {
		case <-p.exited: // its id may already belong to another process
		default:
			killSession(p.Cmd.Process)
		}
		result := p.Wait()
		// The race detector does not change an exit code other than 0.
		if output := result.Stdout + result.Stderr; strings.Contains(output, "WARNING: DATA RACE") {
			p.t.Errorf("%q has a data race:\n%s", p.Cmd.Args, output)
		}
		if text := result.Stderr; p.t.Failed() && text != "" {
			const maxBytes = 4000
			p.t.Logf("the end of the standard error of %q:\n%s", p.Cmd.Args, text[max(0, len(text)-maxBytes):])
		}
	})
	return p
}

// Wait waits until the process has exited and its descendants have closed its output, and returns the result.
func (p *Process) Wait() Result {
	p.t.Helper()
	servertest.Receive(p.t, p.Cmd.String()+" exits", p.exited)
	return p.result
}

// Type writes to the standard input or the terminal of the process.
func (p *Process) Type(text string) {
	p.t.Helper()
	_, err := io.WriteString(p.Stdin, text)
	must(p.t, err)
}

// Signal sends signals to the process, unless it has already exited.
func (p *Process) Signal(signals ...os.Signal) {
	p.t.Helper()
	for _, s := range signals {
		if err := p.Cmd.Process.Signal(s); !errors.Is(err, os.ErrProcessDone) {
			must(p.t, err)
		}
	}
}

// WriteExecutable writes a file that the test will execute. It blocks forks meanwhile, because a child of a parallel test that inherited
// the open file would make the execution fail with ETXTBSY.
func WriteExecutable(t testing.TB, path string, content []byte) {
	t.Helper()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	must(t, os.WriteFile(path, content, 0o700))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
