//go:build !unix

package orphan

import "time"

// guard has no effect on this system, where no command starts servers.
func guard(int, time.Duration) (dismiss func()) { return func() {} }
