//go:build unix

package orphan

import (
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// shell runs the guards. A test replaces it.
var shell = "/bin/sh"

// guardScript waits for the end of its input, and then gives the process group $1 up to $2 seconds to exit. It repeats SIGTERM, because
// a server that is about to re-execute itself can lose the signal.
const guardScript = `read -r line
left=$2
while [ "$left" -gt 0 ]; do
	kill -s TERM -- "-$1" || exit
	kill -s CONT -- "-$1"
	sleep 1
	left=$((left - 1))
done
kill -s KILL -- "-$1"`

// guard stops the process group that pid leads if the calling process dies before it calls dismiss. The group receives SIGTERM, and
// SIGKILL after the timeout. Call dismiss as soon as the process has exited, because its ID may be reused. It has no effect if the
// shell cannot be started, as in an image without one.
func guard(pid int, timeout time.Duration) (dismiss func()) {
	return startGuard(guardScript, strconv.Itoa(pid), strconv.Itoa(int(timeout/time.Second)))
}

// removeScript waits for the end of its input, and then removes the directory $1. It tries again if a server that is stopping adds a file.
const removeScript = `read -r line
for wait in 1 2 4 8 16 32; do
	sleep "$wait"
	rm -rf -- "$1" && exit
done`

// GuardDir removes a directory with its contents if the calling process dies before it calls dismiss. It has no effect without a shell.
func GuardDir(dir string) (dismiss func()) { return startGuard(removeScript, dir) }

func startGuard(script string, arguments ...string) (dismiss func()) {
	cmd := exec.Command(shell, append([]string{"-c", script, "guard"}, arguments...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals to the caller's group or from its terminal must not reach the guard
	_, err := cmd.StdinPipe()                            // cmd keeps the pipe open until Wait
	if err != nil || cmd.Start() != nil {
		return func() {}
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // only reports the signal
	}
}
