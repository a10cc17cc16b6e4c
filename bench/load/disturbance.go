//go:build unix

package load

import (
	"net"
	"runtime"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
)

// watchBystanders starts to measure other processes, unless their usage can be calculated from the usage of all servers.
func (r *run) watchBystanders() {
	if !r.cfg.ServerInside && len(r.cfg.ServerPIDs) < len(r.cfg.Servers) {
		r.bystanders = machine.StartMeter()
	}
}

// addConditions records whether the machine distorted the result. The loops must have exited.
func (r *run) addConditions(res *Result) {
	from, to := r.marks.from, r.marks.to
	c := machine.Conditions{Elapsed: to.At.Sub(from.At), Remote: !r.hasLocalServer(), OneThread: r.loops[0].controlled}
	if c.Elapsed <= 0 {
		return
	}
	cores := func(cpu time.Duration) float64 { return cpu.Seconds() / c.Elapsed.Seconds() }
	if from.MachineOK && to.MachineOK {
		c.Steal = cores(to.Machine.Steal - from.Machine.Steal)
		c.Idle = float64(runtime.NumCPU()) - cores(to.Machine.Busy-from.Machine.Busy)
	}
	if r.bystanders != nil && c.Elapsed >= machine.MinTime {
		res.ForeignCores = cores(r.bystanderCPU) + c.Steal
	}
	c.Foreign = res.ForeignCores
	// Only Linux reports the CPU time of a single thread. An open loop names its limit itself.
	if runtime.GOOS == "linux" && !r.cfg.ServerInside && r.cfg.Rate == 0 {
		for _, l := range r.loops {
			c.BusiestLoop = max(c.BusiestLoop, cores(l.cpuSpent[1]-l.cpuSpent[0]))
		}
	}
	res.Disturbed, res.Warnings = c.Judge()
}

// hasLocalServer reports whether a server has an address of this machine. In case of doubt it returns true.
func (r *run) hasLocalServer() bool {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return true
	}
	for _, l := range r.loops {
		for _, s := range l.sessions {
			isOwn := func(a net.Addr) bool {
				n, ok := a.(*net.IPNet)
				return ok && n.IP.Equal(s.addr.IP)
			}
			if ip := s.addr.IP; ip == nil || ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, isOwn) {
				return true
			}
		}
	}
	return false
}
