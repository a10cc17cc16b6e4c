//go:build unix && !linux

package load

import "time"

// linkState needs the TCP statistics of Linux.
func linkState(int) (shortest, recent time.Duration, congested bool) { return 0, 0, false }
