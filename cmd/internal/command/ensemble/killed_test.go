//go:build full && unix

package ensemble

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestKilledEnsembleStopsItsServers kills the command after its servers have re-executed themselves and one of them has been paused.
func TestKilledEnsembleStopsItsServers(t *testing.T) {
	t.Parallel()
	binary := servertest.Binary(t)
	l := testEnsemble(t, binary, 3, 0, io.Discard).layout
	t.Cleanup(func() {
		if err := l.stopLeftovers(io.Discard, servertest.Timeout); err != nil {
			t.Error(err)
		}
	})
	start := func() *cmdtest.Process {
		p := cmdtest.Command(t, binary, "ensemble", "--data-dir", l.Folder, "--set", "maxClientCnxns=77").Start()
		p.Stdout.Await(t, "the data is kept")
		return p
	}
	stopped := func() error {
		left, err := l.serving()
		if len(left) > 0 {
			return fmt.Errorf("still running: %v (server:pid)", left)
		}
		return err
	}

	first := start()
	if r := cmdtest.Command(t, binary, "roll", "--admin", loopback(l.Servers[0].AdminPort), "--yes").Run(); r.Code != 0 {
		t.Fatal(r)
	}
	for _, s := range l.Servers {
		if conf, err := client.FourLetterWord(t.Context(), s.client(), "conf"); !strings.Contains(conf, "maxClientCnxns=77\n") {
			t.Errorf("server %d lacks the value of --set: %v\n%s", s.ID, err, conf)
		}
	}
	pids, err := l.serving()
	if err != nil || len(pids) != len(l.Servers) {
		t.Fatalf("servers after the rolling restart: %v, %v", pids, err)
	}
	if err := syscall.Kill(pids[2], syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	first.Signal(syscall.SIGKILL)
	first.Wait()
	servertest.Await(t, "the servers exit", stopped)

	second := start()
	second.Signal(syscall.SIGINT)
	if r := second.Wait(); r.Code != 0 {
		t.Error(r)
	}
	if err := stopped(); err != nil {
		t.Error("after Ctrl-C:", err)
	}
}
