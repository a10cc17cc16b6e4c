//go:build unix

package subject

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/benchtest"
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

// Waiting for a server stops as soon as the server exits.
func TestTimeStartNoticesADeadServer(t *testing.T) {
	cfg := load.DefaultConfig()
	cfg.Servers = []string{benchtest.Nobody(t)}
	_, _, err := TimeStart(context.Background(), cfg, 0, time.Hour, []string{"false"}, "", os.DevNull)
	if err == nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
