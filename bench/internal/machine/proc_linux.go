package machine

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// readProcesses returns the CPU time of every other live user process, or nil if /proc cannot be read.
func readProcesses() map[process]time.Duration {
	procs, err := procfs.AllProcs()
	if err != nil {
		return nil
	}
	all := make(map[process]time.Duration, len(procs))
	for _, p := range procs {
		if stat, err := p.Stat(); err == nil && p.PID != os.Getpid() && isLiveUserProcess(stat) { // after an error, the process has exited
			all[process{p.PID, int64(stat.Starttime)}] = seconds(stat.CPUTime())
		}
	}
	return all
}

// isLiveUserProcess returns false for kernel threads, and for exiting processes, whose sockets are already closed.
func isLiveUserProcess(stat procfs.ProcStat) bool {
	const exiting, kernelThread = 0x4, 0x200000
	return stat.Flags&(exiting|kernelThread) == 0
}

// mayServe reports whether a process listens on a TCP port, or cannot be inspected.
func mayServe(pid int) bool {
	dir := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(dir + "fd")
	if err != nil {
		return true
	}
	var listening map[string]bool
	for _, f := range files {
		target, err := os.Readlink(dir + "fd/" + f.Name())
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return true
		}
		inode, isSocket := strings.CutPrefix(target, "socket:[")
		if !isSocket {
			continue
		}
		if listening == nil {
			listening = map[string]bool{}
			if addListeners(listening, dir+"net/tcp") != nil {
				return true
			}
			_ = addListeners(listening, dir+"net/tcp6") // the file is missing without IPv6
		}
		if listening[strings.TrimSuffix(inode, "]")] {
			return true
		}
	}
	return false
}

// addListeners adds the inodes of the listening sockets in a socket table. The kernel lists them before the connections, which may be many.
func addListeners(inodes map[string]bool, table string) error {
	const state, inode, listen = 3, 9, "0A"
	f, err := os.Open(table)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written
	lines := bufio.NewScanner(f)
	for lines.Scan(); lines.Scan(); { // the first line is the heading
		fields := strings.Fields(lines.Text())
		if len(fields) <= inode || fields[state] != listen {
			break
		}
		inodes[fields[inode]] = true
	}
	return lines.Err()
}
