package machine

import (
	"fmt"
	"time"
)

const (
	// MinTime is the shortest run that can be judged, because the kernel reports CPU time in steps of 10 ms.
	MinTime = 250 * time.Millisecond
	// maxLoopLoad is the share of a core above which a generator thread is saturated.
	maxLoopLoad = 0.95
	// Saturated starts the warning about such a thread. Saved results are recognized by it, so do not reword it.
	Saturated = "a generator thread was saturated"
)

// Conditions describes the machine during the measured time. CPU usage is in cores.
type Conditions struct {
	Elapsed     time.Duration
	Foreign     float64 // other processes and steal time; negative if unknown
	Steal       float64
	Idle        float64
	BusiestLoop float64
	OneThread   bool // the number of generator threads is fixed
	Remote      bool // no server is on this machine
}

// Judge reports whether other work competed with the run, and returns the warnings for the user.
func (c Conditions) Judge() (disturbed bool, warnings []string) {
	if c.Elapsed < MinTime {
		return false, nil
	}
	// Other processes cannot slow down a remote server, nor the generator while a core is idle.
	if disturbed = c.Foreign > MaxCores && (!c.Remote || c.Idle < 1 || c.Steal > MaxCores); disturbed {
		cause := fmt.Sprintf("other processes used %.2f CPU cores", c.Foreign)
		if c.Steal > c.Foreign/2 {
			cause = fmt.Sprintf("the hypervisor withheld %.2f CPU cores (steal time)", c.Steal)
		}
		warnings = append(warnings, "this run was disturbed: "+cause+"; repeat it on a quiet machine")
	}
	if c.BusiestLoop > maxLoopLoad {
		remedy := "raise --threads or generate load from several machines"
		if c.OneThread {
			remedy = "run several generators with --start-at"
		}
		warnings = append(warnings, Saturated+", so the server may be faster than measured; "+remedy)
	}
	return disturbed, warnings
}
