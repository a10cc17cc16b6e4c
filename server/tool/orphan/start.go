package orphan

import (
	"os/exec"
	"runtime"
	"time"
)

// Start starts a command, whose SysProcAttr must give it a new process group. If the calling process dies first, the group receives
// SIGTERM, and SIGKILL after the timeout. Unless Start fails, it later calls exited with the result of cmd.Wait, on another goroutine.
func Start(cmd *exec.Cmd, timeout time.Duration, exited func(error)) error {
	setDeathSignal(cmd)
	started := make(chan error)
	go func() {
		// Linux sends the parent-death signal when the thread that started the command exits.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := cmd.Start(); err != nil {
			started <- err
			return
		}
		dismiss := guard(cmd.Process.Pid, timeout)
		started <- nil
		err := cmd.Wait()
		dismiss()
		exited(err)
	}()
	return <-started
}
