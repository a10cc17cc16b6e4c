//go:build full && unix

package recipes_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
)

// pausedHolderServers is set in the environment of the process that TestPausedHolderIsFenced stops.
const pausedHolderServers = "RECIPES_TEST_PAUSED_HOLDER"

func TestPausedHolderIsFenced(t *testing.T) {
	if servers := os.Getenv(pausedHolderServers); servers != "" {
		runPausedHolder(t, servers)
		return
	}
	f := newFixture(t)
	holder := exec.CommandContext(f.ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	holder.Env = append(os.Environ(), pausedHolderServers+"="+f.ensemble.ConnectString())
	stdin, err := holder.StdinPipe()
	f.ok(err)
	stdout, err := holder.StdoutPipe()
	f.ok(err)
	f.ok(holder.Start())
	output := bufio.NewReader(stdout)
	if line, err := output.ReadString('\n'); line != "holding\n" {
		t.Fatalf("the holder printed %q: %v", line, err)
	}
	f.ok(holder.Process.Signal(syscall.SIGSTOP))
	f.hold(f.mutex().Lock)
	f.ok(stdin.Close())
	f.ok(holder.Process.Signal(syscall.SIGCONT))
	report, err := io.ReadAll(output)
	if err := errors.Join(err, holder.Wait()); err != nil {
		t.Fatalf("%v\n%s", err, report)
	}
	_, err = f.admin.Exists(f.ctx, "/written")
	f.fails(err, client.ErrNoNode)
}

// runPausedHolder takes the lock, and uses it as soon as its standard input is closed.
func runPausedHolder(t *testing.T, servers string) {
	conn, err := client.Dial(t.Context(), servers, client.Options{Timeout: shortSession, Wait: true})
	if err != nil {
		t.Fatal(err)
	}
	h, err := holdBriefSession(t.Context(), conn)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println("holding")
	if _, err := io.ReadAll(os.Stdin); err != nil {
		t.Fatal(err)
	}
	if h.Context().Err() == nil {
		t.Error("the hold's context is still alive after the pause")
	}
	for { // the write goes to a new session, so only the guard can stop it
		_, err = conn.Multi(t.Context(), h.Guard(), client.CreateOp("/written", nil, client.CreateOptions{}))
		if !errors.Is(err, client.ErrSessionExpired) && !errors.Is(err, client.ErrConnectionLoss) {
			break
		}
	}
	if !errors.Is(err, client.ErrNoNode) {
		t.Errorf("the guarded write returned %v", err)
	}
}
