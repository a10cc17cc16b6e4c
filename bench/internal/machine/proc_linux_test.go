package machine

import (
	"net"
	"os"
	"testing"

	"github.com/prometheus/procfs"
)

func TestListeningProcessMayServe(t *testing.T) {
	if mayServe(os.Getpid()) {
		t.Error("a process without a listening socket counts as a server")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	if !mayServe(os.Getpid()) {
		t.Error("a listening process counts as a bystander")
	}
	if !mayServe(1 << 30) {
		t.Error("a process that cannot be inspected counts as a bystander")
	}
}

func TestIsLiveUserProcess(t *testing.T) {
	for flags, want := range map[uint]bool{4194304: true, 2129984: false, 4194308: false} {
		if got := isLiveUserProcess(procfs.ProcStat{Flags: flags}); got != want {
			t.Errorf("flags %d: got %v", flags, got)
		}
	}
}

func TestReadProcessesOmitsThisProcess(t *testing.T) {
	found := map[int]bool{}
	for p := range readProcesses() {
		found[p.pid] = true
	}
	if found[os.Getpid()] || !found[os.Getppid()] {
		t.Errorf("got %v, want process %d but not %d", found, os.Getppid(), os.Getpid())
	}
}
