package troupe

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// TestRoll upgrades an ensemble to a new binary while a client writes. It then installs a binary that exits immediately, and checks
// that the rolling restart stops after the first member fails to return.
func TestRoll(t *testing.T) {
	program := filepath.Join(t.TempDir(), "troupe")
	installProgram(t, program, os.Args[0])
	e := testEnsemble(t, "real", 3, 0, io.Discard)
	for _, p := range e.processes {
		conf := e.layout.configFile(p.server.ID)
		args := []string{"serve", conf}
		if p.server.ID != 2 { // a failed stage, and a rule that one member lacks, must not block the restart
			args = append(args, "--set", "stages=schema,audit", "--set", "stage.audit.file="+filepath.Join(conf, "unwritable"))
		}
		p.command = func() *exec.Cmd { return exec.Command(program, args...) }
	}
	if err := e.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer e.stop(nil)
	roll := func(flags ...string) (string, error) {
		var out bytes.Buffer
		root := plain.newRoot()
		root.SetOut(&out)
		root.SetErr(&out)
		admin := "127.0.0.1:" + strconv.Itoa(e.processes[0].server.AdminPort)
		err := execute(root, append([]string{"roll", "--admin", admin, "--yes"}, flags...))
		return out.String(), err
	}

	ctx, stop := context.WithCancel(t.Context())
	written := startWriting(ctx, t, strings.Split(e.layout.connectString(), ","))
	installProgram(t, program, os.Args[0])
	out, err := roll()
	if err != nil || !strings.Contains(out, "is the leader: transferring leadership") ||
		!strings.HasSuffix(out, "all servers were restarted and are in sync\n") {
		t.Errorf("%v\n%s", err, out)
	}
	stop()
	if err := <-written; err != nil {
		t.Error(err)
	}
	for _, p := range e.processes {
		if !runsProgram(t, p.pid(), program) {
			t.Errorf("server %d doesn't run the new program", p.server.ID)
		}
	}

	script := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexit 3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	installProgram(t, program, script)
	out, err = roll("--wait", "1s")
	if err == nil || !strings.Contains(err.Error(), "did not come back within 1s") ||
		!strings.Contains(err.Error(), "0 of 3 servers were restarted") {
		t.Errorf("%v\n%s", err, out)
	}
	end := <-e.ends // the process may exit after the command has stopped waiting
	end.p.end(end)
	if more := len(e.ends); more > 0 {
		t.Errorf("%d servers have exited, want 1", 1+more)
	}
}

// installProgram replaces the binary at path by renaming, as package managers do, so that a running binary is not modified.
func installProgram(t *testing.T, path, from string) {
	t.Helper()
	program, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(path+".new", program, 0o700)
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// runsProgram reports whether process pid is running the binary that is currently at path.
func runsProgram(t *testing.T, pid int, path string) bool {
	t.Helper()
	if runtime.GOOS != "linux" {
		return true // only Linux exposes this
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
func startWriting(ctx context.Context, t *testing.T, servers []string) <-chan error {
	t.Helper()
	c, err := client.Connect(ctx, client.Options{Servers: servers, Wait: true, KeepSession: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Abandon)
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
	for n := 0; ; n++ {
		start := time.Now()
		for {
			_, err := c.Set(ctx, "/rolled", []byte(strconv.Itoa(n)), -1)
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return nil
			}
			if !errors.Is(err, client.ErrConnectionLoss) || time.Since(start) > client.DefaultTimeout {
				return err
			}
		}
	}
}
