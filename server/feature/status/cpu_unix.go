//go:build unix

package status

import "golang.org/x/sys/unix"

// cpuMicros returns the CPU time that the process has used, or 0 if that is unknown.
func cpuMicros() int64 {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &usage) != nil {
		return 0
	}
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000
}
