package engine

import "time"

// DiskStall describes the disk operations in progress. Ages exclude time in which the process was suspended.
type DiskStall struct {
	// Age is the age of the oldest operation that serving depends on: a write to the transaction log or to a file such as the epoch's.
	Age time.Duration
	// BackgroundAge is the age of the oldest other operation, such as a write to a snapshot.
	BackgroundAge time.Duration
	// Stalled reports that this server cannot acknowledge writes: Age exceeds syncLimit, or the server does not serve and
	// BackgroundStalled is true.
	Stalled bool
	// BackgroundStalled reports that BackgroundAge exceeds initLimit and syncLimit. The server continues in its role, but cannot start
	// another one.
	BackgroundStalled bool
}

// DiskStall returns the latest measurement of the disk operations in progress. It does not block.
func (rt *Runtime) DiskStall() DiskStall {
	if s := rt.diskStall.Load(); s != nil {
		return *s
	}
	return DiskStall{}
}

// SetDiskStall publishes a measurement.
func (rt *Runtime) SetDiskStall(s DiskStall) { rt.diskStall.Store(&s) }
