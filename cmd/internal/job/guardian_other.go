//go:build unix && !linux

package job

import (
	"os"
	"syscall"
)

// executable returns the path of this process's binary.
func executable() (string, error) { return os.Executable() }

// becomeGuardian has no effect on this system, where init adopts orphans.
func becomeGuardian(*syscall.SysProcAttr) {}
