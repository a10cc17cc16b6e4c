//go:build unix

package machine

import (
	"time"

	"golang.org/x/sys/unix"
)

// Usage is what processes have used up to one moment.
type Usage struct {
	// CPU is user and system time since the processes began.
	CPU time.Duration
	// RSSBytes is the memory that is resident now.
	RSSBytes int64
}

// Machine is what all processors have done since the machine started.
type Machine struct {
	// Busy is the time spent on anything, summed over the processors; what a
	// hypervisor took away counts.
	Busy time.Duration
	// Steal is the part of Busy in which a hypervisor ran other virtual machines.
	Steal time.Duration
	// Idle is the time that is not part of Busy.
	Idle time.Duration
}

// BusySince returns the used share of the CPU time since an earlier reading, from 0 to 1. It is 0 if the system does not report it.
func (m Machine) BusySince(earlier Machine) float64 {
	busy := m.Busy - earlier.Busy
	return float64(busy) / float64(max(1, busy+m.Idle-earlier.Idle))
}

// Snapshot is everything that is read at the borders of the measured time.
type Snapshot struct {
	At        time.Time
	Server    Usage
	ServerErr error
	Own       time.Duration // CPU of this process
	Machine   Machine
	MachineOK bool
}

// Take reads the clocks of the machine, this process and the servers.
func Take(pids []int) Snapshot {
	s := Snapshot{At: time.Now(), Own: processCPU()}
	s.Machine, s.MachineOK = readMachine()
	for _, pid := range pids {
		u, err := Read(pid)
		if err != nil {
			s.ServerErr = err
			return s
		}
		s.Server.CPU += u.CPU
		s.Server.RSSBytes += u.RSSBytes
	}
	return s
}

// processCPU returns the CPU used by this process.
func processCPU() time.Duration { return rusage(unix.RUSAGE_SELF) }

func rusage(who int) time.Duration {
	var r unix.Rusage
	if err := unix.Getrusage(who, &r); err != nil {
		return 0
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
