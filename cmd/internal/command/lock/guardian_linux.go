package lock

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// executable returns the path of this process's binary. The path in /proc works even if an upgrade has replaced the file, and gives the
// watchdog another process name than troupe, so that a signal to all processes named troupe spares it.
func executable() (string, error) {
	const self = "/proc/self/exe"
	if _, err := os.Stat(self); err == nil {
		return self, nil
	}
	return os.Executable()
}

// adoptOrphans makes this process the parent of its orphaned descendants. It returns this process's ID, or 0 if a sandbox forbids that.
func adoptOrphans() (reaper int) {
	if unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != nil {
		return 0
	}
	return os.Getpid()
}

// becomeGuardian makes the kernel kill the command if this process dies.
func becomeGuardian(command *syscall.SysProcAttr) {
	_ = os.WriteFile("/proc/self/comm", []byte(watchdogName), 0) // only for the process list, which would show "exe"
	command.Pdeathsig = syscall.SIGKILL
}
