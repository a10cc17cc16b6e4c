//go:build unix && !linux

package lock

import (
	"os"
	"syscall"
)

// executable returns the path of this process's binary.
func executable() (string, error) { return os.Executable() }

// adoptOrphans returns 0, because only init adopts orphans on this system.
func adoptOrphans() (reaper int) { return 0 }

// becomeGuardian has no effect on this system, which has no parent-death signal.
func becomeGuardian(*syscall.SysProcAttr) {}
