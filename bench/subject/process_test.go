//go:build full && unix

package subject

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestProcessStops(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	p, err := StartProcess([]string{"cat", "/dev/zero"}, "", os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(); err != nil {
		t.Error(err)
	}
	p, err = StartProcess([]string{"sh", "-c", "echo gone; exit 3"}, "", log)
	if err != nil {
		t.Fatal(err)
	}
	<-p.Exited()
	if err := p.Stop(); err == nil || !strings.Contains(err.Error(), log) {
		t.Errorf("a server that ended by itself: %v", err)
	}
	if _, err := StartProcess([]string{"/does/not/exist"}, "", log); err == nil {
		t.Error("a program that does not exist was started")
	}
}

// The child of a wrapper script holds a pipe open, so the end of the pipe shows that it has been killed.
func TestInterruptedFreezeLeavesNoProcess(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := StartProcess([]string{"sh", "-c", `(trap '' HUP; exec sleep 600 >"$0") & wait`, fifo}, "", os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	pipe, err := os.Open(fifo)
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	s := &Servers{processes: []*Process{p}}
	if err := s.Freeze(0, func() error { return context.Canceled }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	_ = pipe.SetDeadline(time.Now().Add(time.Minute)) // macOS has no deadlines for named pipes
	if _, err := io.ReadAll(pipe); err != nil || len(s.PIDs()) > 0 {
		t.Errorf("the processes %v remain: %v", s.PIDs(), err)
	}
}

// Waiting for a server stops as soon as the server exits.
func TestTimeStartNoticesADeadServer(t *testing.T) {
	cfg := load.DefaultConfig()
	cfg.Servers = []string{benchtest.Nobody(t)}
	_, _, err := TimeStart(context.Background(), cfg, 0, time.Hour, []string{"false"}, "", os.DevNull)
	if err == nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
