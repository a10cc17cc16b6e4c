//go:build unix

package status

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// processUsage returns the CPU time that the process has used, and the bytes that it has written to disks. Each is 0 if it is unknown.
func processUsage() (cpuUs, writtenBytes int64) {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &usage) != nil {
		return 0, 0
	}
	if runtime.GOOS == "linux" { // other systems count operations instead of sectors
		const sectorBytes = 512
		writtenBytes = int64(usage.Oublock) * sectorBytes //nolint:unconvert // the field has 32 bits on some platforms
	}
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000, writtenBytes
}
