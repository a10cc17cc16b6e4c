//go:build full && unix

package lock_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
)

// shortSession has the flags for the tests that wait for a session to expire. The short timeout must not limit the first connection.
const shortSession = "--timeout=3s --waitforconnection"

func TestMain(m *testing.M) { cmdtest.Main(m, command.Program{}.Run) }

// fixture is an ensemble with a client that observes and competes with the troupe processes.
type fixture struct {
	*testing.T
	ctx      context.Context
	ensemble *servertest.Ensemble
	conn     *client.Conn
	dir      string
}

func setUp(t *testing.T, members int) *fixture {
	t.Helper()
	t.Parallel()
	// Faults allows a test to kill the leader. No member has to notice a silent peer, so syncLimit stays long.
	o := servertest.Options{Voters: members, Faults: members > 1, Keys: servertest.Keys("syncLimit=600")}
	f := &fixture{T: t, ctx: servertest.Context(t), ensemble: servertest.Start(t, o), dir: t.TempDir()}
	var err error
	f.conn, err = client.Dial(f.ctx, f.ensemble.ConnectString(), client.Options{Timeout: servertest.Timeout, Wait: true})
	f.check(err)
	t.Cleanup(func() { _ = f.conn.Close() })
	return f
}

// command prepares a process that finds the ensemble, and troupe as $TROUPE, in its environment.
func (f *fixture) command(name string, args ...string) process {
	p := cmdtest.Command(f, name, args...)
	p.Cmd.Dir = f.dir
	return process{p.Env("TROUPE_TIMEOUT=1m", "TROUPE_SERVER="+f.ensemble.ConnectString(), "TROUPE="+cmdtest.Executable(f)), f}
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// process is a process whose output is checked line by line.
type process struct {
	*cmdtest.Process
	f *fixture
}

// troupe starts troupe.
func (f *fixture) troupe(args ...string) process {
	p := f.command(cmdtest.Executable(f), args...)
	p.Start()
	return p
}

// script starts troupe with space-separated arguments, and a shell script as its command.
func (f *fixture) script(args, script string) process {
	return f.troupe(append(strings.Fields(args), "--", "sh", "-c", script)...)
}

func (p process) expect(want string) {
	p.f.Helper()
	if got := p.Stdout.Line(p.f); got != want {
		p.f.Fatalf("the command printed %q, want %q", got, want)
	}
}

// number returns the next line of the command's output as a number.
func (p process) number() int {
	p.f.Helper()
	n, err := strconv.Atoi(p.Stdout.Line(p.f))
	p.f.check(err)
	return n
}

// exits waits for troupe and checks its exit code and error message. An empty message means that standard error must be empty.
func (p process) exits(code int, message string) {
	p.f.Helper()
	if r := p.Wait(); r.Code != code || !strings.Contains(r.Stderr, message) || message == "" && r.Stderr != "" {
		p.f.Errorf("%v: want exit code %d with %q, got %v", p.Cmd.Args[1:], code, message, r)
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
