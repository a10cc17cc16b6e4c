//go:build !unix

package orphan

import "time"

// Guard has no effect on this system, where no command starts servers.
func Guard(int, time.Duration) (dismiss func()) { return func() {} }
