package command

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestRoll upgrades an ensemble to a new binary while a client writes. It then installs a binary that exits immediately, and checks
// that the rolling restart stops after the first member fails to return.
func TestRoll(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "troupe")
	installProgram(t, program, servertest.Binary(t))
	e := servertest.New(t, servertest.Options{Voters: 3, Program: servertest.TroupeAt(program)})
	for _, m := range e.Members {
		if m.ID != 2 { // a rule that one member lacks must not block the restart
			m.Set("stages=schema")
		}
	}
	e.StartAll()
	roll := func(flags ...string) cmdtest.Result {
		return cmdtest.Self(t, append([]string{"roll", "--admin", e.Members[0].AdminAddress(), "--yes"}, flags...)...).Run()
	}

	ctx, stop := context.WithCancel(t.Context())
	written := startWriting(ctx, t, e.Connect())
	installProgram(t, program, servertest.Binary(t))
	r := roll()
	if r.Code != 0 || !strings.Contains(r.Output, "only on a leader: transferring leadership") ||
		!strings.HasSuffix(r.Stdout, "all servers were restarted and are in sync\n") {
		t.Error(r)
	}
	stop()
	if err := <-written; err != nil {
		t.Error(err)
	}
	for _, m := range e.Members {
		if !runsProgram(t, m.PID(), program) {
			t.Errorf("%v doesn't run the new program", m)
		}
	}

	script := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexit 3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	installProgram(t, program, script)
	r = roll("--wait", "1s")
	if r.Code == 0 || !strings.Contains(r.Stderr, "did not come back within 1s") ||
		!strings.Contains(r.Stderr, "0 of 3 servers were restarted") {
		t.Fatal(r)
	}
	// The process may exit after the command has stopped waiting. The exit of any other member fails the test when it ends.
	for _, m := range e.Members {
		if strings.Contains(r.Stderr, m.String()+" did not come back") {
			_ = m.AwaitExit()
		}
	}
	if running := e.Running(); len(running) != 2 {
		t.Errorf("%v are running after %v, want two servers", running, r)
	}
}

// installProgram replaces the binary at path by renaming, as package managers do, so that a running binary is not modified.
func installProgram(t *testing.T, path, from string) {
	t.Helper()
	program, err := os.ReadFile(from)
	if err == nil {
		cmdtest.WriteExecutable(t, path+".new", program)
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// runsProgram reports whether process pid is running the binary that is currently at path.
func runsProgram(t *testing.T, pid int, path string) bool {
	t.Helper()
	if _, err := os.Stat("/proc/" + strconv.Itoa(os.Getpid())); err != nil {
		return true // only /proc exposes this
	}
	runs, err := os.Stat("/proc/" + strconv.Itoa(pid) + "/exe")
	if err != nil {
		t.Fatal(err)
	}
	installed, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return os.SameFile(runs, installed)
}

// startWriting creates an ephemeral node, and then writes to it in the background. The channel receives the result of writeAlways.
func startWriting(ctx context.Context, t *testing.T, c *client.Client) <-chan error {
	t.Helper()
	if _, err := c.Create(ctx, "/rolled", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() { written <- writeAlways(ctx, c) }()
	return written
}

// writeAlways writes until ctx is done. It retries after a connection loss, as clients do, and returns any other error.
func writeAlways(ctx context.Context, c *client.Client) error {
	defer c.Close()
	pace := time.NewTicker(5 * time.Millisecond)
	defer pace.Stop()
	for n := 0; ; n++ {
		<-pace.C
		start := time.Now()
		for {
			_, err := c.Set(ctx, "/rolled", []byte(strconv.Itoa(n)), -1)
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return nil
			}
			if !errors.Is(err, client.ErrConnectionLoss) || time.Since(start) > servertest.Timeout {
				return err
			}
		}
	}
}
