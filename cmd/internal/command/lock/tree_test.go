//go:build full && (linux || darwin)

package lock

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"testing"
)

func TestTreeWithoutReaperRemembersOrphansButNotTheirIDs(t *testing.T) {
	row := func(pid int, start int64, parent, group int) entry {
		return entry{identity: identity{pid, start}, parent: parent, group: group}
	}
	var job tree
	for _, step := range []struct {
		name  string
		group int
		table []entry
		want  []int
	}{
		{"descendants", 10, []entry{row(1, 0, 0, 0), row(5, 3, 11, 5), row(10, 1, 9, 10), row(11, 2, 10, 11)}, []int{10, 11, 5}},
		{"an orphan forks", 0, []entry{row(1, 0, 0, 0), row(5, 3, 1, 5), row(12, 4, 5, 12)}, []int{5, 12}},
		{"IDs are reused", 0, []entry{row(5, 8, 1, 5), row(10, 9, 5, 10), row(12, 4, 1, 12)}, []int{12}},
	} {
		job.group = step.group
		var got []int
		for _, e := range job.selectFrom(step.table) {
			got = append(got, e.pid)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("%s: got %v, want %v", step.name, got, step.want)
		}
	}
}

func TestSignalSparesALaterProcessWithTheSameID(t *testing.T) {
	if _, err := os.Stat("/proc/thread-self"); err != nil && runtime.GOOS == "linux" {
		t.Skipf("Linux has no process table without /proc: %v", err)
	}
	child := exec.CommandContext(t.Context(), "sleep", "600")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	e, _ := readEntry(child.Process.Pid)
	if e.parent != os.Getpid() || e.group != ownGroup() || e.start == 0 || !slices.Contains(processTable(0), e) {
		t.Fatalf("the child's entry %+v is wrong or missing from the table", e)
	}
	identity{e.pid, e.start - 1}.signal(syscall.SIGKILL)
	e.signal(syscall.SIGTERM)
	if err := child.Wait(); child.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM {
		t.Errorf("got %v, want SIGTERM", err)
	}
}
