//go:build unix

package lock

import (
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// trackInterval is how often the process table is read while the watchdog must find new descendants or orphans.
const trackInterval = 200 * time.Millisecond

// identity distinguishes a process from a later one with the same ID.
type identity struct {
	pid   int
	start int64 // in the system's own unit
}

// entry is a row of the system's process table.
type entry struct {
	identity
	parent, group int
	zombie        bool
}

// tree finds and signals the processes of a job: the command's process group and all descendants.
type tree struct {
	// reaper is the process that adopts the job's orphans and has no other children. If it is 0, an orphan outside the command's group
	// is recognized only if an earlier scan has found it.
	reaper int
	group  int               // the command's group; 0 once it is empty, because the system can then reuse the ID
	known  map[identity]bool // the result of the previous scan
}

// scan returns the job's processes.
func (t *tree) scan() []entry { return t.selectFrom(processTable(t.reaper)) }

// selectFrom returns the job's processes in a table, and remembers them.
func (t *tree) selectFrom(table []entry) (found []entry) {
	others := map[int][]entry{} // by parent
	for _, e := range table {
		if t.reaper != 0 && e.parent == t.reaper || t.inGroup(e) || t.known[e.identity] {
			found = append(found, e)
		} else {
			others[e.parent] = append(others[e.parent], e)
		}
	}
	t.known = map[identity]bool{}
	for i := 0; i < len(found); i++ {
		t.known[found[i].identity] = true
		found = append(found, others[found[i].pid]...)
	}
	return found
}

func (t *tree) inGroup(e entry) bool { return t.group != 0 && e.group == t.group }

// running returns the IDs of the processes that have not exited, in ascending order.
func (t *tree) running() []int { return t.runningIf(func(entry) bool { return true }) }

// runningIf is like running, for the processes that match.
func (t *tree) runningIf(match func(entry) bool) (pids []int) {
	for _, e := range t.scan() {
		if !e.zombie && match(e) {
			pids = append(pids, e.pid)
		}
	}
	slices.Sort(pids)
	return pids
}

// empty reports whether all processes have exited. The caller must be the reaper, if there is one, and passes the result of reap. That
// result is exact, whereas a scan can miss a process that forks or is hidden.
func (t *tree) empty(hasChildren bool) bool {
	if t.reaper != 0 {
		return !hasChildren
	}
	return len(t.running()) == 0 && !groupExists(t.group)
}

// signal sends signals to all processes.
func (t *tree) signal(signals ...syscall.Signal) {
	found := t.scan() // before the signals make orphans
	signalGroup(t.group, signals...)
	for _, e := range found {
		if !t.inGroup(e) {
			e.signal(signals...)
		}
	}
}

// orphanedGroups returns the groups in the result of a scan that have a running process whose parent has exited.
func orphanedGroups(found []entry) map[int]bool {
	running, groups := map[int]bool{}, map[int]bool{}
	for _, e := range found {
		running[e.pid] = !e.zombie
	}
	for _, e := range found {
		if !e.zombie && !running[e.parent] {
			groups[e.group] = true
		}
	}
	return groups
}

// kill sends SIGKILL to all processes. It can miss one that is forked meanwhile, so the caller repeats it until the tree is empty.
func (t *tree) kill() {
	signalGroup(t.group, syscall.SIGKILL) // without waiting for the scan
	for _, e := range t.scan() {
		// No fork escapes a signal to a group. The ID cannot have been reused, because this process has not reaped the member yet.
		if e.parent == os.Getpid() && (e.group == e.pid || inOtherSession(e.pid)) {
			signalGroup(e.group, syscall.SIGKILL)
		}
		e.signal(syscall.SIGKILL)
	}
}

// signal sends signals to a process, unless its ID has been reused. On Linux, os.Process holds a pidfd, which also rules out a reuse
// after the check.
func (id identity) signal(signals ...syscall.Signal) {
	p, err := os.FindProcess(id.pid)
	if err != nil {
		return
	}
	defer p.Release() //nolint:errcheck // never fails on Unix
	if current, ok := readEntry(id.pid); ok && current.identity == id {
		for _, s := range signals {
			_ = p.Signal(s) // as in signalGroup
		}
	}
}

// reap collects the status of all children that have exited or been suspended, and reports whether any child remains.
func reap(collect func(pid int, status syscall.WaitStatus)) (hasChildren bool) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG|syscall.WUNTRACED, nil)
		if pid > 0 {
			collect(pid, status)
		} else if err != syscall.EINTR {
			return err != syscall.ECHILD
		}
	}
}

func discardStatus(int, syscall.WaitStatus) {}

// inOtherSession reports whether a descendant has left this process's session. Its new session can contain only descendants.
func inOtherSession(pid int) bool {
	own, _ := unix.Getsid(0) // cannot fail for the calling process
	session, err := unix.Getsid(pid)
	return err == nil && session != own
}

// groupExists reports whether a process group has any process, even one that this process may not signal. 0 stands for no group.
func groupExists(group int) bool { return group != 0 && syscall.Kill(-group, 0) != syscall.ESRCH }

// signalGroup sends signals to a process group. It ignores errors, because an empty group needs no signal, and there is no remedy for a
// process that runs as another user.
func signalGroup(group int, signals ...syscall.Signal) {
	if group <= 1 { // kill would take these for this process's own group and for all processes
		return
	}
	for _, s := range signals {
		_ = syscall.Kill(-group, s)
	}
}
