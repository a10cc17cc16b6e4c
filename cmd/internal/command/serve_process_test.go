package command

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// prepareServe configures a server, and prepares `troupe serve` for it. If output is not nil, it receives both output streams.
func prepareServe(t *testing.T, output io.Writer, keys ...string) (*cmdtest.Process, *servertest.Member) {
	t.Helper()
	m := servertest.New(t, servertest.Options{Keys: servertest.Keys(keys...)}).Members[0]
	p := cmdtest.Self(t, "serve", m.ConfigFile())
	p.Cmd.Stdout, p.Cmd.Stderr = output, output
	return p, m
}

// terminate sends SIGTERM, checks that the process exits with 0, and returns its output.
func terminate(t *testing.T, p *cmdtest.Process) string {
	t.Helper()
	p.Signal(syscall.SIGTERM)
	r := p.Wait()
	if r.Code != 0 {
		t.Errorf("after SIGTERM: %v", r.Err)
	}
	return r.Output
}

func pipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return r, w
}

// fill writes newlines until the pipe is full.
func fill(t *testing.T, w *os.File) {
	t.Helper()
	raw, err := w.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	err = raw.Write(func(fd uintptr) bool {
		for _, size := range []int{4096, 1} { // the last page may still have space for single bytes
			for err = nil; err == nil; {
				_, err = syscall.Write(int(fd), bytes.Repeat([]byte{'\n'}, size))
			}
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestServeWithoutReader checks that the server keeps running after its output pipe or terminal is closed.
func TestServeWithoutReader(t *testing.T) {
	t.Parallel()
	r, w := pipe(t)
	p, m := prepareServe(t, w)
	p.Start()
	m.Connect()
	_, _ = r.Close(), w.Close()
	for _, s := range []syscall.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGHUP} {
		p.Signal(s)
		m.Connect()
	}
	terminate(t, p)
}

// TestServeWithHangingReader checks that the server starts, serves and stops even if its output pipe is full from the start.
func TestServeWithHangingReader(t *testing.T) {
	t.Parallel()
	r, w := pipe(t)
	fill(t, w)
	p, m := prepareServe(t, w)
	p.Start()
	m.Connect()
	p.Signal(syscall.SIGQUIT)
	m.Connect()
	terminate(t, p)
	_ = w.Close()
	if text, err := io.ReadAll(r); err != nil || len(bytes.TrimSpace(text)) > 0 {
		t.Errorf("the pipe was not full: %q, %v", text, err)
	}
}

// TestServeReopensItsLog renames the log file and sends SIGHUP, as a log rotator does.
func TestServeReopensItsLog(t *testing.T) {
	t.Parallel()
	p, m := prepareServe(t, nil, "log.file=troupe.log", "log.level=debug")
	p.Start()
	m.Connect()
	log, old := filepath.Join(p.Cmd.Dir, "troupe.log"), filepath.Join(p.Cmd.Dir, "troupe.log.1")
	if err := os.Rename(log, old); err != nil {
		t.Fatal(err)
	}
	p.Signal(syscall.SIGHUP, syscall.SIGTERM) // a wrapper script and the service manager may both send SIGTERM
	terminate(t, p)
	before, err := os.ReadFile(old)
	if err != nil || len(before) == 0 {
		t.Errorf("the old file holds %q, %v", before, err)
	}
	if now, err := os.ReadFile(log); err != nil || !strings.Contains(string(now), "reopened the log file") {
		t.Errorf("the new file holds %q, %v", now, err)
	}
}

// TestServePrintsGoroutines checks that SIGQUIT dumps goroutine stacks without stopping the server.
func TestServePrintsGoroutines(t *testing.T) {
	t.Parallel()
	p, m := prepareServe(t, nil)
	p.Start()
	m.Connect()
	p.Signal(syscall.SIGQUIT)
	p.Stderr.Await(t, " goroutines of process ")
	m.Connect()
	text := terminate(t, p)
	for _, part := range []string{" goroutines of process ", "\ngoroutine ", "server.Serve("} {
		if !strings.Contains(text, part) {
			t.Errorf("%q isn't in what was printed: %.400q…", part, text)
		}
	}
}

// TestServeExitCodes checks the exit codes: a service manager restarts the server after exit code 1, but not after exit code 2.
func TestServeExitCodes(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	port := taken.Addr().(*net.TCPAddr).Port
	for _, c := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"a wrong key", []string{"--set", "tickTime=soon"}, 2, "tickTime"},
		{"a file that isn't there", []string{"missing.cfg"}, 2, "missing.cfg"},
		{"an unknown flag", []string{"--clint-port=1"}, 2, "clint-port"},
		{"a port that is in use", []string{"--client-port", fmt.Sprint(port), "--set", "admin.enableServer=false"}, 1, fmt.Sprint(port)},
	} {
		if r := cmdtest.Self(t, append([]string{"serve"}, c.args...)...).Run(); r.Code != c.code || !strings.Contains(r.Output, c.want) {
			t.Errorf("%s: want exit code %d, got %v", c.name, c.code, r)
		}
	}
}
