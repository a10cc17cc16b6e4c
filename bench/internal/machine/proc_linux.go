package machine

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"
)

// readProcesses returns the CPU time of every other live user process, or nil if /proc cannot be read.
func readProcesses() map[process]time.Duration {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	all := make(map[process]time.Duration, len(entries))
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		stat, err := os.ReadFile("/proc/" + e.Name() + "/stat")
		if err != nil {
			continue // the process has exited
		}
		if started, cpu, ok := parseBystander(stat); ok {
			all[process{pid, started}] = cpu
		}
	}
	return all
}

// parseStat parses /proc/PID/stat. It rejects kernel threads, and exiting processes, whose sockets are already closed.
func parseBystander(stat []byte) (started int64, cpu time.Duration, ok bool) {
	const (
		flags, user, system, start = 9 - 3, 14 - 3, 15 - 3, 22 - 3 // field numbers of proc(5), counted after the name
		exiting, kernelThread      = 0x4, 0x200000
		tick                       = 10 * time.Millisecond
	)
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= start {
		return 0, 0, false
	}
	var n [start + 1]int64
	for _, i := range []int{flags, user, system, start} {
		var err error
		if n[i], err = strconv.ParseInt(fields[i], 10, 64); err != nil {
			return 0, 0, false
		}
	}
	return n[start], time.Duration(n[user]+n[system]) * tick, n[flags]&(exiting|kernelThread) == 0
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
