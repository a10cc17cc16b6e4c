package failover

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A holder has a lock. Both functions fail the test if it has lost the lock or seen a state change.
type holder struct {
	check   func(when string)
	release func()
}

// process is a client that responds to each line on standard input with one line.
type process struct {
	s     *scene
	name  string
	cmd   *exec.Cmd
	input io.WriteCloser
	lines chan string
}

func (s *scene) start(name string, cmd *exec.Cmd) *process {
	p := &process{s: s, name: name, cmd: cmd, lines: make(chan string, 16)}
	output, err := cmd.StdoutPipe()
	s.must(err)
	p.input, err = cmd.StdinPipe()
	s.must(err)
	cmd.Stderr = os.Stderr
	s.must(s.e.StartCommand(cmd))
	s.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // only reports the signal
	})
	go func() {
		defer close(p.lines)
		for lines := bufio.NewScanner(output); lines.Scan(); {
			p.lines <- lines.Text()
		}
	}()
	return p
}

// expect sends a command unless it is empty, and checks the next line. The line is empty if the process has exited.
func (p *process) expect(command, want, when string) {
	if command != "" {
		fmt.Fprintln(p.input, command)
	}
	if got := servertest.Receive(p.s, p.name+" responds "+when, p.lines); got != want {
		p.s.Errorf("%s %s: got %q, want %q", p.name, when, got, want)
	}
}

// contenders runs a program with two sessions. The first one holds a lock and writes continuously, and the second one waits for the lock.
//
// The program's last two arguments are the server's address and the session timeout in milliseconds. It prints a line when it is ready, and
// one for each command on standard input: "check" waits for further writes, and "release" releases the lock and waits until the second
// session has it. The line lists all events so far, in order, which include state changes and failed writes.
func (s *scene) contenders(name, program string, args ...string) holder {
	p := s.start(name, exec.Command(program, append(args, s.plaintext, fmt.Sprint(s.timeout.Milliseconds()))...))
	p.expect("", "[first leads]", "at the start")
	return holder{
		check:   func(when string) { p.expect("check", "[first leads]", when) },
		release: func() { p.expect("release", "[first leads, second leads]", "at the end") },
	}
}

func (s *scene) curatorLatch() holder {
	return s.contenders("Curator", "java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", os.Getenv("INTEROP_CLASSPATH"),
		"latch.Main")
}

func (s *scene) kazooLock() holder {
	return s.contenders("Kazoo", os.Getenv("INTEROP_PYTHON"), "lock.py")
}

func (s *scene) cClient() holder {
	return s.contenders("the C client", filepath.Join(os.Getenv("INTEROP_TMP"), "ephemeral"))
}

// troupeLock runs cat under the lock. The exit code is 0 only if the lock was held throughout.
func (s *scene) troupeLock() holder {
	cmd := exec.Command(os.Getenv("INTEROP_BINARY"), "lock", "--server", s.member.Address(), "--timeout", s.timeout.String(), "/command",
		"--", "cat")
	cmd.Env = append(s.e.Env(), "PATH="+os.Getenv("PATH"), "HOME="+s.TempDir())
	p := s.start("troupe lock", cmd)
	check := func(when string) { p.expect("running", "running", when) }
	check("at the start")
	return holder{check: check, release: func() {
		s.must(p.input.Close())
		p.expect("", "", "at the end")
		if err := cmd.Wait(); err != nil {
			s.Errorf("troupe lock: %v", err)
		}
	}}
}

func (s *scene) goElection() holder {
	var disconnects atomic.Int64
	o := client.Options{Timeout: s.timeout}
	o.Hooks.State = func(state client.State) {
		if !state.Connected() {
			disconnects.Add(1)
		}
	}
	s.e.ConfigureClient(&o)
	conn, err := client.Dial(servertest.Context(s), s.member.Address(), o)
	s.must(err)
	s.Cleanup(func() { _ = conn.Close() })
	hold, err := recipes.NewElection(conn, "/election").Campaign(s.Context())
	s.must(err)
	disconnects.Store(0)
	return holder{
		check: func(when string) {
			_, err := conn.Multi(servertest.Context(s), hold.Guard())
			if lost := hold.Context().Err(); err != nil || lost != nil || disconnects.Load() > 0 {
				s.Errorf("the Go election %s: guard: %v; leadership: %v; %d disconnects", when, err, lost, disconnects.Load())
			}
		},
		release: func() { s.must(hold.Release(servertest.Context(s))) },
	}
}
