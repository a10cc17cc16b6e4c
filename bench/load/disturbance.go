//go:build unix

package load

import (
	"fmt"
	"net"
	"runtime"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/bystander"
)

const (
	// minJudgedTime is the shortest run that can be judged, because the kernel reports CPU time in steps of 10 ms.
	minJudgedTime = 250 * time.Millisecond
	// maxLoopLoad is the share of a core above which a generator thread is saturated.
	maxLoopLoad = 0.95
)

// conditions describes the machine during the measured time. CPU usage is in cores.
type conditions struct {
	elapsed     time.Duration
	foreign     float64 // other processes and steal time; negative if unknown
	steal       float64
	idle        float64
	busiestLoop float64
	oneThread   bool // the number of generator threads is fixed
	remote      bool // no server is on this machine
}

// watchBystanders starts to measure other processes, unless their usage can be calculated from the usage of all servers.
func (r *run) watchBystanders() {
	if !r.cfg.ServerInside && len(r.cfg.ServerPIDs) < len(r.cfg.Servers) {
		r.bystanders = bystander.Start()
	}
}

// addConditions records whether the machine distorted the result. The loops must have exited.
func (r *run) addConditions(res *Result) {
	from, to := r.marks.from, r.marks.to
	c := conditions{elapsed: to.At.Sub(from.At), remote: !r.hasLocalServer(), oneThread: r.loops[0].controlled}
	if c.elapsed <= 0 {
		return
	}
	cores := func(cpu time.Duration) float64 { return cpu.Seconds() / c.elapsed.Seconds() }
	if from.MachineOK && to.MachineOK {
		c.steal = cores(to.Machine.Steal - from.Machine.Steal)
		c.idle = float64(runtime.NumCPU()) - cores(to.Machine.Busy-from.Machine.Busy)
	}
	if r.bystanders != nil {
		res.ForeignCores = cores(r.bystanderCPU) + c.steal
	}
	c.foreign = res.ForeignCores
	// Only Linux reports the CPU time of a single thread. An open loop names its limit itself.
	if runtime.GOOS == "linux" && !r.cfg.ServerInside && r.cfg.Rate == 0 {
		for _, l := range r.loops {
			c.busiestLoop = max(c.busiestLoop, cores(l.cpuSpent[1]-l.cpuSpent[0]))
		}
	}
	res.Disturbed, res.Warnings = c.judge()
}

// judge reports whether other work competed with the run, and returns the warnings for the user.
func (c conditions) judge() (disturbed bool, warnings []string) {
	if c.elapsed < minJudgedTime {
		return false, nil
	}
	// Other processes cannot slow down a remote server, nor the generator while a core is idle.
	if disturbed = c.foreign > bystander.MaxCores && (!c.remote || c.idle < 1 || c.steal > bystander.MaxCores); disturbed {
		cause := fmt.Sprintf("other processes used %.2f CPU cores", c.foreign)
		if c.steal > c.foreign/2 {
			cause = fmt.Sprintf("the hypervisor withheld %.2f CPU cores (steal time)", c.steal)
		}
		warnings = append(warnings, "this run was disturbed: "+cause+"; repeat it on a quiet machine")
	}
	if c.busiestLoop > maxLoopLoad {
		remedy := "raise --threads or generate load from several machines"
		if c.oneThread {
			remedy = "run several generators with --start-at"
		}
		warnings = append(warnings, "a generator thread was saturated, so the server may be faster than measured; "+remedy)
	}
	return disturbed, warnings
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
