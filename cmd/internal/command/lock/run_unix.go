//go:build unix

package lock

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

const (
	// watchdogName is the watchdog's name in the process list.
	watchdogName = "job-watchdog"
	// watchdogTimeout is how long the watchdog may take to read a message, and killed processes to disappear.
	watchdogTimeout = 5 * time.Second
	// watchdogDelay is how long after its time for SIGKILL the watchdog may take to report, before troupe kills the job itself.
	watchdogDelay = 100 * time.Millisecond
	// daemonDelay is the time before OnDaemons is called.
	daemonDelay = 2 * time.Second
)

// Run runs the job and returns when it has ended. If the command cannot be executed, the error is a *StartError. If processes
// outlast the lease, it is a *SurvivorError, and the result is valid too.
func (j Job) Run() (Result, error) {
	s := &supervisor{Job: j, terminal: openTerminal()}
	defer s.terminal.close()
	others := make(chan os.Signal, 8)
	signal.Notify(others, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGWINCH, syscall.SIGTSTP, syscall.SIGCONT)
	defer signal.Stop(others)
	// A shell that executes troupe can leave children to it, whose orphans could not be distinguished from the job's.
	if hasChildren := reap(discardStatus); !hasChildren {
		s.heir = adoptOrphans()
	}
	if err := s.startWatchdog(); err != nil {
		return Result{}, fmt.Errorf("cannot start the watchdog process: %w", err)
	}
	defer func() {
		_ = s.socket.Close()
		_ = s.watchdog.Wait() // its reports contain the result
	}()
	// This process is in the background while the command has the terminal, and must be able to take the terminal back. The watchdog
	// is already running, so the command does not inherit the setting.
	signal.Ignore(syscall.SIGTTOU)
	s.send(launch{
		Path: j.Path, Args: j.Args, Env: environment(j.Env), Grace: j.Grace, Deadline: s.deadline(),
		LeaveDaemons: j.LeaveDaemons, Foreground: !j.KeepTerminal && s.terminal.lendAtStart(),
	})
	return s.supervise(others)
}

// environment returns this process's environment with additional variables, which replace those of the same name.
func environment(additional []string) []string {
	all := os.Environ()
	for _, variable := range additional {
		name, _, _ := strings.Cut(variable, "=")
		all = append(slices.DeleteFunc(all, func(v string) bool { return strings.HasPrefix(v, name+"=") }), variable)
	}
	return all
}

// supervisor is troupe's side of a running job.
type supervisor struct {
	Job
	terminal *terminal
	watchdog *exec.Cmd
	socket   *os.File
	out      *gob.Encoder

	tree        tree      // empty until the command has started
	heir        int       // the tree's reaper if the watchdog dies: this process, or 0
	sent        time.Time // the lease's deadline that the watchdog knows
	interrupted bool      // see Result.Interrupted
	suspending  bool      // SIGTSTP has been forwarded, and this process stops when the command does
	leftovers   bool      // the command has exited by itself, and the job continues
	killed      bool      // this process has killed the job in place of the watchdog, whose result may not show the end of the lease
}

// startWatchdog starts the watchdog in its own process group, which the signals of the terminal and of job control do not reach.
func (s *supervisor) startWatchdog() error {
	path, err := executable()
	if err != nil {
		return err
	}
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	// The watchdog inherits its end under the same number. ExtraFiles would replace file descriptor 3, which may be meant for the command.
	defer syscall.Close(fds[1]) //nolint:errcheck // this process never uses that end
	syscall.CloseOnExec(fds[0])
	err = syscall.SetNonblock(fds[0], true) // for write deadlines
	s.socket = os.NewFile(uintptr(fds[0]), "watchdog socket")
	s.out = gob.NewEncoder(s.socket)
	s.watchdog = &exec.Cmd{
		Path: path, Args: []string{watchdogName, watchdogArgument, strconv.Itoa(fds[1])},
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	operate.NewProcessGroup(s.watchdog)
	if err == nil {
		err = s.watchdog.Start()
	}
	if err != nil {
		_ = s.socket.Close()
	}
	return err
}

// send sends a message to the watchdog. A watchdog that does not read it is killed, which supervise then notices.
func (s *supervisor) send(message any) {
	_ = s.socket.SetWriteDeadline(time.Now().Add(watchdogTimeout))
	if s.out.Encode(message) != nil {
		_ = s.watchdog.Process.Kill() // fails only if it has exited
	}
}

// deadline returns when the watchdog must send SIGKILL. That is slightly before the lease's deadline, because timers fire late.
func (s *supervisor) deadline() instant {
	if s.Lease == nil {
		return never
	}
	s.sent = s.Lease.Deadline()
	start := now() // read first, so that a pause between the two clocks makes the result earlier
	return start + max(time.Until(s.sent), 0) - pollInterval
}

// supervise extends the deadline and forwards signals until the job has ended.
func (s *supervisor) supervise(others <-chan os.Signal) (Result, error) {
	reports := receive[report](gob.NewDecoder(s.socket))
	var ticks, overdue, giveUp, daemons <-chan time.Time
	var ended <-chan struct{}
	if s.Lease != nil {
		ticks, ended = time.Tick(max(pollInterval, s.Grace/10)), s.Lease.Context().Done()
	}
	for {
		select {
		case <-ticks:
			if s.Lease.Deadline().Sub(s.sent).Abs() > time.Millisecond && s.Lease.Context().Err() == nil {
				s.send(order{Deadline: s.deadline()})
			}
		case <-ended:
			s.send(order{Revoke: true, Deadline: s.deadline()})
			untilKill := max(min(s.Grace, time.Until(s.sent)), 0)
			ticks, ended, overdue, giveUp = nil, nil, time.After(untilKill+watchdogDelay), time.After(untilKill+watchdogTimeout)
		case <-overdue:
			s.killed = true
			s.tree.kill()
			_ = s.watchdog.Process.Signal(syscall.SIGCONT) // in case it is suspended
		case <-giveUp:
			s.tree.scan() // while the watchdog still holds the orphans
			return s.takeOver(watchdogDelay)
		case <-daemons:
			if ended != nil && !s.interrupted {
				s.OnDaemons(s.tree.running())
			}
		case received := <-s.Signals:
			s.forward(received)
		case received := <-others:
			s.forward(received)
		case r, ok := <-reports:
			switch {
			case !ok:
				return s.takeOver(watchdogTimeout)
			case r.Failed != 0:
				return Result{}, &StartError{Name: s.Path, Err: r.Failed}
			case r.Done:
				r.Result.Revoked = r.Result.Revoked || s.killed
				r.Result.CtrlC = r.Result.Code == SignalCode(os.Interrupt) && !s.interrupted && s.terminal.lent()
				r.Result.Interrupted = s.interrupted || r.Result.CtrlC
				return r.Result, nil
			}
			s.note(r)
			if s.leftovers && s.tree.group == 0 && !s.LeaveDaemons && s.OnDaemons != nil {
				daemons = time.After(daemonDelay)
			}
		}
	}
}

func (s *supervisor) forward(received os.Signal) {
	switch {
	case RequestsExit(received):
		s.interrupted = true
	case received == syscall.SIGTSTP:
		s.suspending = true
	case received == syscall.SIGCONT:
		s.terminal.lend()
	}
	if number, ok := received.(syscall.Signal); ok {
		s.send(order{Signal: number})
	}
	if s.suspending && s.leftovers { // there is no command whose stop the watchdog could report
		s.followStop(syscall.SIGTSTP)
	}
}

// note handles a report about a job that continues.
func (s *supervisor) note(r report) {
	switch {
	case r.Started != 0:
		s.tree.group, s.terminal.group = r.Started, r.Started
		if r.Adopts {
			s.tree.reaper = s.watchdog.Process.Pid
		}
	case r.GroupGone:
		s.tree.group = 0
	case r.Stopped != 0:
		s.followStop(r.Stopped)
	case r.Leftovers:
		s.leftovers, s.suspending, s.terminal.wanted = true, false, false
		s.terminal.takeBack()
		if s.OnLeftovers != nil {
			s.OnLeftovers(r.Running)
		}
	}
}

// followStop does for a suspended command what would have happened if it ran in the process group of this process. The user's shell
// sees only that group. The Go runtime cannot restore the default action of SIGTSTP, so SIGSTOP takes its place.
func (s *supervisor) followStop(cause syscall.Signal) {
	needsTerminal, requested := cause == syscall.SIGTTIN || cause == syscall.SIGTTOU, s.suspending
	s.suspending = false
	if needsTerminal {
		s.terminal.wanted = true
	}
	switch {
	case needsTerminal && s.terminal.lend():
		s.send(order{Signal: syscall.SIGCONT})
	case !needsTerminal && !requested && !s.terminal.lent():
		// Another process has suspended the command, and will continue it.
	case !underJobControl():
		if !needsTerminal { // there is no shell that could continue the job, so Ctrl-Z has no effect
			s.send(order{Signal: syscall.SIGCONT})
		}
	case s.terminal.takeBack() || needsTerminal:
		_ = syscall.Kill(0, syscall.SIGSTOP) // the terminal would have stopped the entire pipeline or script
	default:
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	}
}

// takeOver ends a job whose watchdog has died or cannot finish. It waits for the killed processes for the given time, and beyond that
// for as long as the lease protects them.
func (s *supervisor) takeOver(timeout time.Duration) (Result, error) {
	_ = s.watchdog.Process.Kill() // fails only if it has exited
	_ = s.watchdog.Wait()         // its children now have their new parent
	s.tree.reaper = s.heir
	s.tree.scan() // before SIGKILL makes orphans
	leased := func() bool { return s.Lease != nil && s.Lease.Context().Err() == nil }
	var survivors error
	for limit := time.Now().Add(timeout); !s.tree.empty(reap(discardStatus)); time.Sleep(pollInterval) {
		if !groupExists(s.tree.group) {
			s.tree.group = 0
		}
		s.tree.kill()
		if time.Now().Before(limit) {
			continue
		}
		running := s.tree.running()
		if s.heir == 0 && len(running) == 0 && len(s.tree.known) > 0 {
			break // the group has only zombies that no process collects
		}
		if !leased() {
			survivors = &SurvivorError{running}
			break
		}
	}
	switch {
	case s.Lease != nil && !leased():
		return Result{Revoked: true, Interrupted: s.interrupted}, survivors
	case survivors != nil:
		return Result{}, fmt.Errorf("the watchdog process exited unexpectedly, and %w", survivors)
	case s.heir == 0:
		return Result{}, errors.New("the watchdog process exited unexpectedly, so the command's process group was killed; " +
			"descendants in other groups may still be running")
	}
	return Result{}, errors.New("the watchdog process exited unexpectedly, so the command was killed")
}
