package machine

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// seconds converts a CPU time of procfs. The kernel reports multiples of 10 ms.
func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// Read reads what the process pid has used so far.
func Read(pid int) (Usage, error) {
	var stat procfs.ProcStat
	p, err := procfs.NewProc(pid)
	if err == nil {
		stat, err = p.Stat()
	}
	if err != nil {
		return Usage{}, fmt.Errorf("read the usage of process %d: %w", pid, err)
	}
	return Usage{CPU: seconds(stat.CPUTime()), RSSBytes: int64(stat.ResidentMemory())}, nil
}

// readMachine reads the times of all CPUs.
func readMachine() (Machine, bool) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return Machine{}, false
	}
	stat, err := proc.Stat()
	return machineOf(stat.CPUTotal), err == nil
}

// machineOf sums the busy and the idle times. The guests' times are contained in the users'.
func machineOf(cpu procfs.CPUStat) Machine {
	return Machine{
		Busy:  seconds(cpu.User + cpu.Nice + cpu.System + cpu.IRQ + cpu.SoftIRQ + cpu.Steal),
		Idle:  seconds(cpu.Idle + cpu.Iowait),
		Steal: seconds(cpu.Steal),
	}
}

// ThreadCPU returns a function that tells the CPU used by the calling thread.
func ThreadCPU() func() time.Duration {
	return func() time.Duration { return rusage(unix.RUSAGE_THREAD) }
}

// systemInfo returns the model of the processor, the kernel's release and the
// memory in MiB.
func systemInfo() (model, kernel string, memoryMiB int64) {
	if cpuinfo, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.Lines(string(cpuinfo)) {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
				break
			}
		}
	}
	var uts unix.Utsname
	if unix.Uname(&uts) == nil {
		kernel = unix.ByteSliceToString(uts.Release[:])
	}
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		memoryMiB = int64(uint64(info.Totalram) * uint64(info.Unit) >> 20) //nolint:unconvert // narrower on 32 bits
	}
	return model, kernel, memoryMiB
}
