package lock

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// pollInterval is how often a job is checked for remaining processes, and the minimum interval for reading a lease's deadline.
const pollInterval = 20 * time.Millisecond

// Job is a command and the rules for stopping it. The command inherits the environment and the open files of this process.
type Job struct {
	Path string   // the executable, as Find returns it
	Args []string // including the command's name
	Env  []string // additional environment variables, as NAME=value

	// Grace is the time between SIGTERM and SIGKILL when the command must be stopped.
	Grace time.Duration
	// Lease limits how long the command and all its descendants may run, and makes Run wait for all of them. If it is nil,
	// there is no limit, and Run waits only for the command itself.
	Lease Lease
	// LeaveDaemons makes Run wait only for the command's process group if the command exits by itself. Windows does not support it.
	LeaveDaemons bool
	// KeepTerminal gives the terminal to the command only when it tries to use it. Until then, Ctrl-C arrives on Signals.
	KeepTerminal bool
	// Signals is the channel from Interrupts. Run forwards its signals to the command.
	Signals <-chan os.Signal
	// OnLeftovers is called if the command has exited and Run must wait for other processes, with their IDs if known. It may be nil.
	OnLeftovers func(Processes)
	// OnDaemons is called if Run has then waited for two seconds only for processes outside the command's group. It may be nil.
	OnDaemons func(Processes)
}

// Lease is a permission to run that must be extended continually. A recipes.Hold is a Lease.
type Lease interface {
	// Context ends when the permission does, which may be before the deadline.
	Context() context.Context
	// Deadline returns when the permission ends unless it is extended.
	Deadline() time.Time
}

// Result describes how a job ended.
type Result struct {
	Code        int  // the command's exit code, or 128+N if signal N killed it
	Revoked     bool // the command was stopped, or not started, because the lease had ended or was about to end
	Interrupted bool // this process received a signal that requests it to exit, or CtrlC is set
	CtrlC       bool // the command ended as after SIGINT while it had the terminal, so this process's group missed that signal
}

// Processes is a list of process IDs. It is empty if the system does not reveal them.
type Processes []int

// String names the processes in a message.
func (p Processes) String() string {
	const subject, maxListed = "processes of the command", 10
	if len(p) == 0 {
		return subject
	}
	list := strings.Trim(fmt.Sprint([]int(p[:min(len(p), maxListed)])), "[]")
	if len(p) > maxListed {
		list += fmt.Sprintf(" and %d more", len(p)-maxListed)
	}
	return fmt.Sprintf("%s (pid %s)", subject, list)
}

// SurvivorError reports processes that SIGKILL has not stopped.
type SurvivorError struct{ Running Processes }

// Error implements error.
func (e *SurvivorError) Error() string {
	return fmt.Sprintf("%v are still running after SIGKILL; they may belong to another user or be blocked in the kernel", e.Running)
}

// StartError reports a command that cannot be executed.
type StartError struct {
	Name string
	Err  error
}

// Error implements error.
func (e *StartError) Error() string {
	if errors.Is(e.Err, syscall.ENOEXEC) {
		return fmt.Sprintf("cannot run %s: %v; a script needs a first line such as #!/bin/sh", e.Name, e.Err)
	}
	return fmt.Sprintf("cannot run %s: %v", e.Name, e.Err)
}

// Code returns the exit code that a shell uses for the error: 127 if the command does not exist, and otherwise 126.
func (e *StartError) Code() int {
	if errors.Is(e.Err, exec.ErrNotFound) || errors.Is(e.Err, fs.ErrNotExist) {
		return 127
	}
	return 126
}

// Find returns the path of a command's executable, which it searches for as a shell does. The error is a *StartError.
func Find(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err == nil || errors.Is(err, exec.ErrDot) { // like a shell, obey a relative directory in $PATH
		return path, nil
	}
	if errors.Is(err, exec.ErrNotFound) {
		for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
			candidate := filepath.Join(dir, name)
			if info, err := os.Stat(candidate); err == nil && info.Mode().IsRegular() {
				return "", &StartError{Name: candidate, Err: fs.ErrPermission}
			}
		}
	}
	for errors.Unwrap(err) != nil { // the wrappers only repeat the name
		err = errors.Unwrap(err)
	}
	return "", &StartError{Name: name, Err: err}
}

// Interrupts returns a channel for the signals that would otherwise terminate this process. SIGHUP stays ignored under nohup, also for
// the command.
func Interrupts() chan os.Signal {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	return signals
}

// SignalCode returns the exit code that stands for a signal.
func SignalCode(s os.Signal) int {
	number, _ := s.(syscall.Signal)
	return 128 + int(number)
}

// RequestsExit reports whether the sender of a signal wants the command to exit. SIGHUP is not included, because many services reload
// their configuration on it.
func RequestsExit(s os.Signal) bool {
	return s == os.Interrupt || s == syscall.SIGTERM || s == syscall.SIGQUIT
}
