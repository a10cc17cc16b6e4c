//go:build unix

package orphan

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

const (
	asCaller     = "ORPHAN_TEST_AS_CALLER"
	withoutShell = "ORPHAN_TEST_WITHOUT_SHELL"
)

// TestMain can act as a command that runs a script with a guard.
func TestMain(m *testing.M) {
	if script := os.Getenv(asCaller); script != "" {
		runCaller(script)
		return
	}
	m.Run()
}

func runCaller(script string) {
	timeout, err := time.ParseDuration(os.Args[1])
	if err != nil {
		panic(err)
	}
	cmd := exec.Command("/bin/sh", "-c", script)
	cmd.Stdin, cmd.Stdout, cmd.SysProcAttr = os.Stdin, os.Stdout, &syscall.SysProcAttr{Setpgid: true}
	if os.Getenv(withoutShell) != "" {
		shell = os.DevNull
	}
	exited := make(chan struct{})
	if err := Start(cmd, timeout, func(error) { close(exited) }); err != nil {
		panic(err)
	}
	_, _ = os.Stdout.WriteString("guarded\n")
	<-exited
}

func TestPausedProcessStopsCleanly(t *testing.T) {
	t.Parallel()
	const script = `trap '' HUP; trap 'trap "" TERM; echo clean; exit' TERM; echo started; kill -s STOP $$; cat`
	if got := killCaller(t, script, time.Minute); got != "clean\n" {
		t.Errorf("the script printed %q instead of handling SIGTERM", got)
	}
}

func TestGroupThatIgnoresSIGTERMIsKilled(t *testing.T) {
	t.Parallel()
	if got := killCaller(t, "trap '' TERM; echo started; cat; echo survived", time.Second); got != "" {
		t.Errorf("the script printed %q instead of being killed", got)
	}
}

// killCaller starts a caller, and kills it when the script has printed a line. It returns the rest of the output once the script and
// its children have exited.
func killCaller(t *testing.T, script string, timeout time.Duration) string {
	t.Helper()
	in, inEnd, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer inEnd.Close() // lets cat exit if the test fails
	caller := exec.Command(os.Args[0], timeout.String())
	caller.Stdin, caller.Env = in, append(os.Environ(), asCaller+"="+script)
	pipe, err := caller.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := caller.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = caller.Wait() }()
	out := bufio.NewReader(pipe)
	for range 2 { // one line from the caller and one from the script
		if _, err := out.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	if err := caller.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	rest := make(chan string, 1)
	go func() {
		text, _ := io.ReadAll(out) // a read error only shortens the text
		rest <- string(text)
	}()
	select {
	case text := <-rest:
		return text
	case <-time.After(time.Minute):
		t.Fatal("the script or its child is still running")
		return ""
	}
}
