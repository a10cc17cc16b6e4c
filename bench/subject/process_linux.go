package subject

import "syscall"

// processAttributes gives a server its own process group, and has the kernel kill it if the generator is killed or crashes.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
