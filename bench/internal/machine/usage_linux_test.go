package machine

import (
	"os"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

func TestMachineOf(t *testing.T) {
	m := machineOf(procfs.CPUStat{User: 1, Nice: 0.1, System: 0.5, Idle: 99, Iowait: 1, IRQ: 0.05, SoftIRQ: 0.05, Steal: 0.3, Guest: 0.7})
	if m.Busy != 2*time.Second || m.Idle != 100*time.Second || m.Steal != 300*time.Millisecond {
		t.Errorf("got %+v", m)
	}
}

func TestReadUsageOfThisProcess(t *testing.T) {
	u, err := Read(os.Getpid())
	if err != nil || u.RSSBytes < 1<<20 {
		t.Errorf("got %+v, %v", u, err)
	}
	if _, err := Read(1 << 30); err == nil {
		t.Error("a process that does not exist has usage")
	}
}
