//go:build !linux && !darwin

package client

import "time"

// bootTime reports that there is no separate boot clock. On Windows, Go's monotonic clock already includes suspensions.
func bootTime() (time.Duration, bool) { return 0, false }
