//go:build full

package ensemble

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// fake is the test binary, which acts as a member that only responds to srvr if its first argument is serve.
var fake = os.Args[0]

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "serve" {
		os.Exit(fakeMember(os.Args[2]))
	}
	servertest.Main(m)
}

// fakeMember answers on the client port of a configuration: server 1 leads. A file named broken beside the configuration
// makes it end at once.
func fakeMember(cfg string) int {
	c, _, err := config.Load(cfg, nil, nil)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(cfg), "broken")); err == nil {
		fmt.Println("something is broken")
		return 3
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	l, err := net.Listen("tcp", c.ClientListen())
	if err != nil {
		fmt.Println(err)
		return 1
	}
	mode := map[bool]string{true: "leader", false: "follower"}[c.Ensemble.MyID == 1]
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			word := make([]byte, 4)
			_, _ = io.ReadFull(conn, word)
			fmt.Fprintf(conn, "Zxid: 0x100000001\nMode: %s\n", mode)
			_ = conn.Close()
		}
	}()
	<-stop
	return 0
}

// testEnsemble lays out an ensemble at ports that are reserved for the test.
func testEnsemble(t *testing.T, binary string, voters, observers int, out io.Writer) *ensemble {
	t.Helper()
	l := ensembleLayout{Folder: filepath.Join(t.TempDir(), "e")}
	for i := range voters + observers {
		ports := servertest.FreePorts(t, 4)
		l.Servers = append(l.Servers, ensembleServer{
			ID: i + 1, Observer: i >= voters, ClientPort: ports[0], QuorumPort: ports[1], ElectionPort: ports[2], AdminPort: ports[3],
		})
	}
	if err := l.write(); err != nil {
		t.Fatal(err)
	}
	return newEnsemble(l, func(conf string) *exec.Cmd { return exec.Command(binary, "serve", conf) }, out, false)
}

// TestEnsembleProcesses plays with servers that aren't: start, kill, pause, stop, revive, the end.
func TestEnsembleProcesses(t *testing.T) {
	t.Parallel()
	out := new(cmdtest.Output)
	e := testEnsemble(t, fake, 3, 0, out)
	if err := e.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	keys, ended := make(chan byte), make(chan error, 1)
	go func() { ended <- e.serve(keys, nil) }()
	play := func(line string, pressed ...byte) {
		t.Helper()
		for _, k := range pressed {
			keys <- k
		}
		out.Await(t, line+"\n")
	}
	play("server 2: killed", '2', 'k')
	play("server 3: paused", '3', 'p')
	play("server 3 is follower", 'p')
	play("server 3: paused", 'p')
	play("server 3 is follower", 'r')
	play("server 1: stopped", '1', 's')
	play("server 2 is follower", '2', 'r')
	play("server 1 is leader", '1', 'r')
	play("server 1: paused", '9', 'x', 'p') // keys that mean nothing change nothing; a paused one must end too
	keys <- 'q'
	if err := <-ended; err != nil {
		t.Error(err)
	}
	e.stop(nil)
	for _, p := range e.processes {
		if p.running() || p.ended != "stopped" {
			t.Errorf("server %d: %s", p.server.ID, p.ended)
		}
	}
}

// TestEnsembleFailsToStart: the server that can't start is named with its last words, and nothing is left running.
func TestEnsembleFailsToStart(t *testing.T) {
	t.Parallel()
	e := testEnsemble(t, fake, 2, 1, io.Discard)
	if err := os.WriteFile(filepath.Join(e.layout.dir(3), "broken"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	err := e.start(t.Context())
	if err == nil || !strings.Contains(err.Error(), "server 3 ended: exit status 3") ||
		!strings.HasSuffix(err.Error(), "\nsomething is broken") {
		t.Errorf("start gives %v", err)
	}
	if !e.noneRuns() {
		t.Error("servers were left running")
	}
}

// TestEnsembleEndedAsItStarts: a signal that comes just when all servers serve leaves none of them running.
func TestEnsembleEndedAsItStarts(t *testing.T) {
	t.Parallel()
	e := testEnsemble(t, fake, 2, 0, io.Discard)
	defer e.stop(nil)
	quit := make(chan os.Signal)
	runs, err := e.startUnless(t.Context(), quit, func(ctx context.Context) error {
		err := e.start(ctx)
		if err != nil {
			t.Error(err)
		}
		quit <- syscall.SIGTERM
		return err
	})
	if runs || err != nil || !e.noneRuns() {
		t.Errorf("it runs: %v, %v; servers are left: %v", runs, err, !e.noneRuns())
	}
}

// TestEnsembleWithoutServers: in a script there is nothing to wait for when all servers are gone.
func TestEnsembleWithoutServers(t *testing.T) {
	t.Parallel()
	out := new(cmdtest.Output)
	e := testEnsemble(t, fake, 1, 0, out)
	if err := e.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(e.processes[0].pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := e.serve(nil, nil); err == nil || !strings.Contains(err.Error(), "all servers have exited") {
		t.Errorf("without servers: %v", err)
	}
	out.Await(t, "server 1: ended: signal: killed\n")
}

// TestEnsembleLeftBehind: servers whose ensemble was killed are stopped by the next start; those of a live one are not.
// The test is not parallel, because a process that another test has just forked would still hold the released lock.
func TestEnsembleLeftBehind(t *testing.T) {
	e := testEnsemble(t, fake, 2, 0, io.Discard)
	release, err := e.layout.lock()
	if err != nil {
		t.Fatal(err)
	}
	if err := e.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := e.layout.lock(); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("process %d is already running", os.Getpid())) {
		t.Errorf("a second ensemble in the folder of the first: %v", err)
	}
	release()
	again, err := e.layout.lock()
	if err != nil {
		t.Fatal(err)
	}
	defer again()
	if err := syscall.Kill(e.processes[1].pid(), syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	want := ""
	for _, p := range e.processes {
		want += fmt.Sprintf("server %d from an earlier run is still running as process %d: restarting it\n", p.server.ID, p.pid())
	}
	var out bytes.Buffer
	if err := e.layout.stopLeftovers(&out, time.Minute); err != nil || out.String() != want {
		t.Errorf("%v; told: %q, want %q", err, out.String(), want)
	}
	for !e.noneRuns() {
		end := <-e.ends
		end.p.end(end)
	}
}

// TestEnsembleServes runs real servers: they elect a leader, and one that is killed and comes back is a member again. If it
// is back before the others have elected, it may lead again.
func TestEnsembleServes(t *testing.T) {
	t.Parallel()
	out := new(cmdtest.Output)
	e := testEnsemble(t, servertest.Binary(t), 3, 1, out)
	if err := e.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer e.stop(nil)
	leader := 0
	for _, v := range e.rows {
		if v.State == "leader" {
			leader = v.ID
		}
	}
	if leader == 0 || e.rows[3].State != "observer" {
		t.Fatalf("after the start: %+v", e.rows)
	}
	keys, ended := make(chan byte), make(chan error, 1)
	go func() { ended <- e.serve(keys, nil) }()
	keys <- byte('0' + leader)
	keys <- 'k'
	out.Await(t, fmt.Sprintf("server %d: killed\n", leader))
	keys <- 'r'
	out.Await(t, fmt.Sprintf("server %d is starting\n", leader))
	out.AwaitMatch(t, fmt.Sprintf("server %d is (follower|leader)\n", leader))
	keys <- 'q'
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
