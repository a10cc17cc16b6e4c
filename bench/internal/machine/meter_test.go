package machine

import (
	"testing"
	"time"
)

func TestTallyCountsOnlyBystanders(t *testing.T) {
	type sample = map[process]time.Duration
	compiler, server, starting, reused := process{1, 1}, process{2, 1}, process{3, 5}, process{1, 9}
	listening := map[int]bool{server.pid: true}
	tally := newTally(sample{compiler: 100, server: 100}, func(pid int) bool { return listening[pid] })
	tally.add(sample{compiler: 103, server: 500, starting: 50})
	listening = map[int]bool{starting.pid: true} // the first server closes its port to shut down
	tally.add(sample{reused: 4, server: 900, starting: 70})
	if got := tally.total(); got != 3+4 {
		t.Errorf("counted %d, want 3 for the compiler and 4 for the process that reused its ID", got)
	}
}
