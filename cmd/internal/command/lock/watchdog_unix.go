//go:build unix

package lock

import (
	"encoding/gob"
	"errors"
	"maps"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"
)

// Watchdog runs this process as a watchdog if Run has started it as one, and reports whether it did. The process must then exit. The
// arguments do not include the executable's name.
func Watchdog(args []string) bool {
	if len(args) != 2 || args[0] != watchdogArgument {
		return false
	}
	fd, err := strconv.Atoi(args[1])
	if err != nil || fd < 0 {
		return false
	}
	syscall.CloseOnExec(fd)
	socket := os.NewFile(uintptr(fd), "watchdog socket")
	in, w := gob.NewDecoder(socket), &watchdog{out: gob.NewEncoder(socket), terminated: map[int]bool{}}
	if in.Decode(&w.launch) != nil {
		return true // troupe has died before there was a command to guard
	}
	// Only SIGKILL terminates the watchdog. The signals are caught and dropped, because the command would inherit ignored ones.
	signal.Notify(Interrupts(), syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU)
	children := make(chan os.Signal, 1)
	signal.Notify(children, syscall.SIGCHLD)
	if w.start() {
		w.guard(receive[order](in), children)
	}
	return true
}

// watchdog is the state of the watchdog process.
type watchdog struct {
	launch
	out     *gob.Encoder
	command int // its process ID
	tree    tree
	result  Result

	exited  bool // the command itself has exited
	aborted bool // the command was killed by a signal or requested to exit, so the rest of the job must exit too

	terminated    map[int]bool // the process groups that have received SIGTERM
	allTerminated bool         // the entire job has received SIGTERM
}

// report sends a message to troupe. If that fails, troupe has died, which guard notices when the orders end.
func (w *watchdog) report(r report) { _ = w.out.Encode(r) }

// start starts the command, and reports whether it runs.
func (w *watchdog) start() bool {
	if now() >= w.Deadline-w.Grace {
		w.report(report{Done: true, Result: Result{Revoked: true}})
		return false
	}
	runtime.LockOSThread() // Linux sends the parent-death signal when the thread exits that has started the command
	attr := &syscall.SysProcAttr{Setpgid: true, Foreground: w.Foreground}
	becomeGuardian(attr)
	w.tree.reaper = adoptOrphans()
	pid, err := syscall.ForkExec(w.Path, w.Args, &syscall.ProcAttr{Env: w.Env, Files: []uintptr{0, 1, 2}, Sys: attr})
	if err != nil {
		errno := syscall.EINVAL
		errors.As(err, &errno)
		w.report(report{Failed: errno})
		return false
	}
	w.command, w.tree.group = pid, pid
	w.report(report{Started: pid, Adopts: w.tree.reaper != 0})
	return true
}

// guard returns when the job has ended.
func (w *watchdog) guard(orders <-chan order, children <-chan os.Signal) {
	for announced := false; ; {
		hasChildren := reap(w.collect)
		if w.exited && w.tree.group != 0 && !groupExists(w.tree.group) {
			w.tree.group = 0
			w.report(report{GroupGone: true})
		}
		if w.exited && w.aborted && !w.allTerminated {
			w.terminateRest()
		}
		// Without a reaper, the call of empty also tracks the descendants of a running command.
		if empty := w.tree.empty(hasChildren); w.exited && (empty || w.mayLeave()) {
			w.report(report{Done: true, Result: w.result})
			return
		}
		if w.exited && !w.aborted && !announced {
			announced = true
			awaited := func(e entry) bool { return !w.LeaveDaemons || w.tree.inGroup(e) }
			w.report(report{Leftovers: true, Running: w.tree.runningIf(awaited)})
		}
		select {
		case o, ok := <-orders:
			if !ok {
				orders, o = nil, order{Revoke: true, Deadline: never}
			}
			w.obey(o)
		case <-children:
		case <-time.After(w.enforce()):
		}
	}
}

// terminateRest sends SIGTERM, once for each group, to the processes that an aborted command has left. A group is spared while its
// parent runs, which may be shutting it down in order. A job without a lease ends now and cannot wait for that. It spares daemons instead,
// because there is no lock that they could outlast.
func (w *watchdog) terminateRest() {
	found := w.tree.scan() // before the signals make orphans
	if !w.terminated[w.command] {
		w.terminated[w.command] = true
		signalGroup(w.tree.group, syscall.SIGTERM, syscall.SIGCONT)
	}
	orphaned := orphanedGroups(found)
	for _, e := range found {
		due := orphaned[e.group]
		if w.Deadline == never {
			due = !inOtherSession(e.pid)
		}
		if due && !w.terminated[e.group] {
			e.signal(syscall.SIGTERM, syscall.SIGCONT)
		}
	}
	maps.Copy(w.terminated, orphaned)
}

// mayLeave reports whether the job ends although processes remain after the command.
func (w *watchdog) mayLeave() bool {
	return w.Deadline == never || w.LeaveDaemons && !w.aborted && w.tree.group == 0
}

// enforce sends the signals that the deadline requires, and returns the time until the next check.
func (w *watchdog) enforce() time.Duration {
	next := w.Deadline - w.Grace
	if now() >= next {
		w.revoke()
	}
	if w.result.Revoked {
		next = w.Deadline
	}
	left := next - now()
	if left <= 0 && w.result.Revoked {
		w.tree.kill()
		return pollInterval
	}
	if w.tree.reaper == 0 || w.exited && w.aborted && !w.allTerminated { // no signal announces a new orphan
		return min(left, trackInterval)
	}
	if w.exited && w.tree.group != 0 { // the group's processes need not be children, so their exit may cause no signal
		return min(left, pollInterval)
	}
	return left
}

func (w *watchdog) obey(o order) {
	switch {
	case o.Revoke:
		w.Deadline = min(w.Deadline, o.Deadline)
		w.revoke()
	case o.Signal != 0:
		w.forward(o.Signal)
	case !w.result.Revoked:
		w.Deadline = o.Deadline
	}
}

// revoke starts to stop the job. That is final: a command that has received SIGTERM cannot continue its work.
func (w *watchdog) revoke() {
	if !w.result.Revoked {
		w.result.Revoked, w.Deadline = true, min(w.Deadline, now()+w.Grace)
		w.forward(syscall.SIGTERM)
	}
}

// forward sends a signal to the command's group, as a shell would: a running command decides itself how to shut down its other groups.
// Once the command has exited or the lease has ended, all processes receive the signal, except for daemons that are to be left.
func (w *watchdog) forward(s syscall.Signal) {
	signals := []syscall.Signal{s}
	if RequestsExit(s) {
		w.aborted, signals = true, append(signals, syscall.SIGCONT) // a suspended process cannot handle the signal
	}
	toAll := w.result.Revoked || w.exited && (w.aborted || !w.LeaveDaemons)
	if s == syscall.SIGTERM {
		w.terminated[w.command], w.allTerminated = true, toAll
	}
	if toAll {
		w.tree.signal(signals...)
		return
	}
	if w.tree.reaper == 0 {
		w.tree.scan() // before the signal makes orphans
	}
	signalGroup(w.tree.group, signals...)
}

// collect handles the status of a child.
func (w *watchdog) collect(pid int, status syscall.WaitStatus) {
	switch {
	case pid != w.command || w.exited: // an adopted orphan, which may have the command's former ID
	case status.Exited():
		w.exited, w.result.Code = true, status.ExitStatus()
		// Ctrl-C goes directly to a command in the foreground. If the command handles it, the exit code is the only evidence.
		w.aborted = w.aborted || w.Foreground && w.result.Code == SignalCode(os.Interrupt)
	case status.Signaled():
		w.exited, w.aborted, w.result.Code = true, true, SignalCode(status.Signal())
	case status.Stopped():
		w.report(report{Stopped: status.StopSignal()})
	}
}
