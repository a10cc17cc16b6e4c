//go:build unix && !linux

package subject

import "syscall"

// processAttributes gives a server its own process group.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
