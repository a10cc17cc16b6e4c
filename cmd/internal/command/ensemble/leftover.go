package ensemble

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

// If `troupe ensemble` is killed, the guards of package orphan stop its servers. The next run stops any that remain, because they are
// still shutting down or had no guard. A running `troupe ensemble` locks its directory, so that a second run does not mistake its servers
// for leftovers.

// lock locks the directory until release is called. If another process holds the lock, the error names that process.
func (l ensembleLayout) lock() (release func(), err error) {
	f, err := os.OpenFile(filepath.Join(l.Folder, "lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	if err := operate.TryLock(f); err != nil {
		owner, _ := io.ReadAll(io.LimitReader(f, 20))
		_ = f.Close()
		return nil, fmt.Errorf("process %s is already running the ensemble in %s: stop it, or choose another --data-dir and --base-port",
			strings.TrimSpace(string(owner)), l.Folder)
	}
	if err := errors.Join(f.Truncate(0), writeAt(f, strconv.Itoa(os.Getpid())+"\n")); err != nil {
		_ = f.Close()
		return nil, err
	}
	return func() { _ = f.Close() }, nil
}

func writeAt(f *os.File, text string) error {
	_, err := f.WriteAt([]byte(text), 0)
	return err
}

// serving returns the pids of this ensemble's running servers by server id. It recognizes them by their configuration file argument.
func (l ensembleLayout) serving() (map[int]int, error) {
	commands, err := commandLines()
	if err != nil {
		return nil, err
	}
	found := map[int]int{}
	for pid, line := range commands {
		for _, s := range l.Servers {
			if command, _, _ := strings.Cut(line, " --set "); strings.HasSuffix(command, " serve "+l.configFile(s.ID)) {
				found[s.ID] = pid
			}
		}
	}
	return found, nil
}

// commandLines returns the command line of every process on this machine by pid, with arguments separated by spaces.
func commandLines() (map[int]string, error) {
	all := map[int]string{}
	if procs, err := procfs.AllProcs(); err == nil && len(procs) > 0 {
		for _, p := range procs {
			if args, err := p.CmdLine(); err == nil { // otherwise the process has exited
				all[p.PID] = strings.Join(args, " ")
			}
		}
		return all, nil
	}
	text, err := exec.Command("ps", "-axww", "-o", "pid=,args=").Output()
	for line := range strings.Lines(string(text)) {
		number, args, _ := strings.Cut(strings.TrimSpace(line), " ")
		if pid, err := strconv.Atoi(number); err == nil {
			all[pid] = strings.TrimSpace(args)
		}
	}
	return all, err
}

// stopLeftovers stops the servers that an earlier run left behind, and reports each one to out. Their data is kept. Servers that do not
// exit within timeout are killed.
func (l ensembleLayout) stopLeftovers(out io.Writer, timeout time.Duration) error {
	left, err := l.serving()
	if err != nil || len(left) == 0 {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(left)) {
		fmt.Fprintf(out, "server %d from an earlier run is still running as process %d: restarting it\n", id, left[id])
	}
	for _, stop := range []func(*os.Process) error{operate.Terminate, (*os.Process).Kill} {
		for _, pid := range left {
			if p, err := os.FindProcess(pid); err == nil {
				_ = stop(p) // the process may have exited already
				_ = p.Release()
			}
		}
		if left, err = l.awaitExit(timeout); err != nil || len(left) == 0 {
			return err
		}
	}
	return fmt.Errorf("cannot stop leftover servers of this ensemble: %v (server:pid)", left)
}

// awaitExit waits up to timeout for all servers of this ensemble to exit, and returns those that are still running.
func (l ensembleLayout) awaitExit(timeout time.Duration) (left map[int]int, err error) {
	tick := time.NewTicker(ensembleStartPause)
	defer tick.Stop()
	late := time.After(timeout)
	for {
		if left, err = l.serving(); err != nil || len(left) == 0 {
			return left, err
		}
		select {
		case <-tick.C:
		case <-late:
			return left, nil
		}
	}
}
