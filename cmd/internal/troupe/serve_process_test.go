package troupe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/freeport"
)

// serveProcess is `troupe serve`, run from the test binary.
type serveProcess struct {
	*exec.Cmd
	t       *testing.T
	dir     string
	address string
}

// prepareServe creates a process with a free port and its own directory. Its stdout and stderr both go to output.
func prepareServe(t *testing.T, output *os.File, keys ...string) *serveProcess {
	t.Helper()
	dir, port := t.TempDir(), freeport.ForTest(t, 1)[0]
	config := fmt.Sprintf("dataDir=%s/data\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n%s\n",
		dir, port, strings.Join(keys, "\n"))
	file := filepath.Join(dir, "zoo.cfg")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	p := &serveProcess{Cmd: exec.Command(os.Args[0], "serve", file), t: t, dir: dir, address: fmt.Sprintf("127.0.0.1:%d", port)}
	p.Dir = dir
	p.Env = append(os.Environ(), asMember+"=real")
	if output != nil {
		p.Stdout, p.Stderr = output, output
	}
	return p
}

func (p *serveProcess) start() {
	p.t.Helper()
	if err := p.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = p.Process.Kill() })
}

// serves waits until a client can connect.
func (p *serveProcess) serves() {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	c, err := client.Connect(ctx, client.Options{Servers: []string{p.address}, Wait: true, KeepSession: true})
	if err != nil {
		p.t.Fatalf("the server doesn't serve: %v", err)
	}
	if err := c.Close(); err != nil {
		p.t.Fatal(err)
	}
}

func (p *serveProcess) signal(signals ...syscall.Signal) {
	p.t.Helper()
	for _, s := range signals {
		if err := p.Process.Signal(s); err != nil {
			p.t.Fatalf("%v: %v", s, err)
		}
	}
}

// exitOf returns a process's exit code (-1 if a signal killed it) and a description of how it exited.
func exitOf(err error) (code int, by string) {
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode(), exit.String()
	}
	return 0, fmt.Sprint(err)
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
	r, w := pipe(t)
	p := prepareServe(t, w)
	p.start()
	p.serves()
	_, _ = r.Close(), w.Close()
	for _, s := range []syscall.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGHUP} {
		p.signal(s)
		p.serves()
	}
	p.signal(syscall.SIGTERM)
	if code, by := exitOf(p.Wait()); code != 0 {
		t.Errorf("after SIGTERM: %s", by)
	}
}

// TestServeWithHangingReader checks that the server starts, serves and stops even if its output pipe is full from the start.
func TestServeWithHangingReader(t *testing.T) {
	r, w := pipe(t)
	fill(t, w)
	p := prepareServe(t, w)
	p.start()
	p.serves()
	p.signal(syscall.SIGQUIT)
	p.serves()
	p.signal(syscall.SIGTERM)
	if code, by := exitOf(p.Wait()); code != 0 {
		t.Errorf("after SIGTERM: %s", by)
	}
	_ = w.Close()
	if text, err := io.ReadAll(r); err != nil || len(bytes.TrimSpace(text)) > 0 {
		t.Errorf("the pipe was not full: %q, %v", text, err)
	}
}

// TestServeReopensItsLog renames the log file and sends SIGHUP, as a log rotator does.
func TestServeReopensItsLog(t *testing.T) {
	p := prepareServe(t, nil, "log.file=troupe.log", "log.level=debug")
	p.start()
	p.serves()
	log, old := filepath.Join(p.dir, "troupe.log"), filepath.Join(p.dir, "troupe.log.1")
	if err := os.Rename(log, old); err != nil {
		t.Fatal(err)
	}
	p.signal(syscall.SIGHUP, syscall.SIGTERM, syscall.SIGTERM) // a wrapper script and the service manager may both send SIGTERM
	if code, by := exitOf(p.Wait()); code != 0 {
		t.Errorf("after SIGTERM: %s", by)
	}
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
	r, w := pipe(t)
	p := prepareServe(t, w)
	p.start()
	_ = w.Close()
	p.serves()
	p.signal(syscall.SIGQUIT)
	p.serves()
	p.signal(syscall.SIGTERM)
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	if code, by := exitOf(p.Wait()); code != 0 {
		t.Errorf("after SIGTERM: %s", by)
	}
	for _, part := range []string{" goroutines of process ", "\ngoroutine ", "server.Serve("} {
		if !strings.Contains(string(text), part) {
			t.Errorf("%q isn't in what was printed: %.400q…", part, text)
		}
	}
}

// TestServeExitCodes checks the exit codes: a service manager restarts the server after exit code 1, but not after exit code 2.
func TestServeExitCodes(t *testing.T) {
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
		p := exec.Command(os.Args[0], append([]string{"serve"}, c.args...)...)
		p.Env, p.Dir = append(os.Environ(), asMember+"=real"), t.TempDir()
		out, err := p.CombinedOutput()
		if code, by := exitOf(err); code != c.code || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: %s, want exit status %d; output: %s", c.name, by, c.code, out)
		}
	}
}
