package servertest

import "syscall"

// processAttributes put a server into its own process group, so that Ctrl-C reaches only the test, and kill it when the test dies.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
