package client

import (
	"time"

	"golang.org/x/sys/unix"
)

// bootTime reads a clock that cannot be set and that continues while the machine is suspended.
func bootTime() (time.Duration, bool) {
	var ts unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts)
	return time.Duration(ts.Nano()), err == nil
}
