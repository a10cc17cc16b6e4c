package command

import (
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// crashVariable makes the program crash at SIGUSR1: with a panic, or with a fatal error of the runtime.
const crashVariable = "TEST_CRASH"

func init() {
	kind := os.Getenv(crashVariable)
	if kind == "" {
		return
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	go func() {
		<-signals
		if kind == "panic: " {
			panic("planted")
		}
		new(sync.Mutex).Unlock()
	}()
}

func TestCrashEndsWithASignalAndNoCoreDump(t *testing.T) {
	t.Parallel()
	for kind, trigger := range map[string]syscall.Signal{
		"panic: ": syscall.SIGUSR1, "fatal error: ": syscall.SIGUSR1,
		// The runtime's own handler, which takes ten seconds, prints other texts.
		"fatal signal SIGABRT": syscall.SIGABRT, "fatal signal SIGSEGV": syscall.SIGSEGV,
	} {
		p := cmdtest.Command(t, "/bin/sh", "-c", `ulimit -c "$(ulimit -H -c)" && exec "$@"`, "sh", cmdtest.Executable(t), "serve",
			"--client-port", "0", "--data-dir", t.TempDir(), "--set", "admin.enableServer=false").Env(crashVariable+"="+kind, "GOTRACEBACK=")
		p.Cmd.Dir = t.TempDir()
		p.Start().Stdout.AwaitMatch(t, `127\.0\.0\.1:\d+`)
		filter, err := os.ReadFile(fmt.Sprintf("/proc/%d/coredump_filter", p.Cmd.Process.Pid))
		if err == nil && strings.Trim(string(filter), "0\n") != "" {
			t.Errorf("a dump would contain the memory %s", filter)
		}
		p.Signal(trigger)
		result := p.Wait()
		status := p.Cmd.ProcessState.Sys().(syscall.WaitStatus)
		if status.Signal() != syscall.SIGABRT || status.CoreDump() || !strings.Contains(result.Stderr, kind) {
			t.Errorf("after %q: %v", kind, p.Cmd.ProcessState)
		}
	}
}

// TestOnlyAWrongConfigurationEndsTheRestarts uses /proc/self/mem, whose first page fails with an I/O error.
func TestOnlyAWrongConfigurationEndsTheRestarts(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const (
		failing = "/proc/self/mem"
		members = "server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\ninitLimit=5\nsyncLimit=5\n"
		tls     = "secureClientPort=0\nssl.clientAuth=none\nssl.keyStore.type=PEM\nssl.keyStore.location=file\n"
	)
	for _, c := range []struct {
		file, target, keys, flag string
		code                     int
	}{
		{file: "zoo.cfg", target: failing, code: 1},
		{file: "zoo.cfg", target: "missing", code: 2},
		{file: "myid", target: failing, keys: members, code: 1},
		{file: "myid", target: "missing", keys: members, code: 1},
		{file: "myid", target: "missing", keys: members, flag: "--check", code: 2},
		{file: "myid", target: "missing", keys: members + "tickTime=x\n", code: 2},
		{file: "file", target: failing, keys: "dynamicConfigFile=file\n", code: 1},
		{file: "file", target: failing, keys: tls, code: 1},
		{file: "file", target: "missing", keys: tls, code: 2},
		{file: "file", target: failing, keys: "users.initialFile=file\n", code: 1},
		{file: "file", target: failing, keys: "java.security.auth.login.config=file\n", code: 1},
		{file: "file", target: failing, keys: "join=127.0.0.1:1\njoin.tokenFile=file\n", code: 1},
	} {
		dir := t.TempDir()
		err := os.Symlink(c.target, filepath.Join(dir, c.file))
		if err == nil && c.file != "zoo.cfg" {
			err = os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte("dataDir=.\nclientPort=0\nadmin.enableServer=false\n"+c.keys), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Self(t, strings.Fields("serve zoo.cfg "+c.flag)...)
		p.Cmd.Dir = dir
		if r := p.Run(); r.Code != c.code || strings.Contains(r.Output, "input/output error") != (c.target == failing) {
			t.Errorf("%+v: %v", c, r)
		}
	}
}
