//go:build unix && !linux

package machine

import (
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// Read needs /proc, which only Linux has in the form known here.
func Read(int) (Usage, error) {
	return Usage{}, errors.New("a server's CPU and memory usage can only be read on Linux")
}

func readMachine() (Machine, bool) { return Machine{}, false }

// ThreadCPU cannot tell threads apart here, so it tells the whole process.
func ThreadCPU() func() time.Duration { return processCPU }

// systemInfo knows only the kernel's release here.
func systemInfo() (model, kernel string, memoryMiB int64) {
	var uts unix.Utsname
	if unix.Uname(&uts) == nil {
		kernel = unix.ByteSliceToString(uts.Release[:])
	}
	return "", kernel, 0
}
