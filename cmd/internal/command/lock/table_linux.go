package lock

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// processTable returns at least the descendants of reaper, or all processes if reaper is 0. It returns nil if /proc is missing, or
// belongs to another PID namespace, whose IDs would denote unrelated processes.
func processTable(reaper int) (table []entry) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil
	}
	if _, err := os.Stat("/proc/thread-self/children"); err == nil && reaper != 0 { // an optional feature of the kernel
		return descendants(reaper)
	}
	all, _ := procfs.AllProcs() // /proc exists
	for _, p := range all {
		if e, ok := readEntry(p.PID); ok {
			table = append(table, e)
		}
	}
	return table
}

// descendants follows the kernel's lists of children, so its cost does not depend on the number of unrelated processes.
func descendants(reaper int) (table []entry) {
	seen := map[int]bool{}
	for range 2 { // the second pass finds the children of processes that exited during the first
		for queue := childrenOf(reaper); len(queue) > 0; queue = queue[1:] {
			if seen[queue[0]] {
				continue
			}
			if e, ok := readEntry(queue[0]); ok {
				seen[e.pid], table, queue = true, append(table, e), append(queue, childrenOf(e.pid)...)
			}
		}
	}
	return table
}

// childrenOf returns the children of all threads of a process. It ignores errors, because processes and threads can exit at any time.
func childrenOf(pid int) (children []int) {
	dir := fmt.Sprintf("/proc/%d/task/", pid)
	threads, _ := os.ReadDir(dir)
	for _, thread := range threads {
		list, _ := os.ReadFile(dir + thread.Name() + "/children")
		for field := range strings.FieldsSeq(string(list)) {
			if child, err := strconv.Atoi(field); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}

// readEntry returns false if the process does not exist or is hidden.
func readEntry(pid int) (entry, bool) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return entry{}, false
	}
	stat, err := p.Stat()
	return entry{
		identity: identity{pid, int64(stat.Starttime)}, parent: stat.PPID, group: stat.PGRP,
		zombie: stat.State == "Z" && stat.NumThreads <= 1, // the state is only that of the main thread
	}, err == nil
}
