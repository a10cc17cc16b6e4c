package lock

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Watchdog returns false, because Windows needs no watchdog process to stop the command when troupe dies.
func Watchdog([]string) bool { return false }

// Run runs the job and returns when it has ended. If the command cannot be executed, the error is a *StartError. Windows has no SIGTERM,
// so the command is terminated without a grace period. The console itself delivers Ctrl-C to the command.
func (j Job) Run() (Result, error) {
	if j.expiring() {
		return Result{Revoked: true}, nil
	}
	object, err := newJobObject()
	if err != nil {
		return Result{}, fmt.Errorf("cannot create a job object for the command: %w", err)
	}
	defer windows.CloseHandle(object) //nolint:errcheck // the handle is valid
	cmd := &exec.Cmd{
		Path: j.Path, Args: j.Args, Env: append(os.Environ(), j.Env...), Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
		SysProcAttr: &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}, // it must not start children outside the job object
	}
	if err := cmd.Start(); err != nil {
		return Result{}, &StartError{Name: j.Path, Err: err}
	}
	if err := assignAndResume(object, uint32(cmd.Process.Pid)); err != nil {
		return Result{}, errors.Join(fmt.Errorf("cannot put the command into a job object: %w", err), cmd.Process.Kill())
	}
	return j.supervise(cmd, object), nil
}

// expiring reports whether the lease has ended, or may end before the next check.
func (j Job) expiring() bool {
	return j.Lease != nil && (j.Lease.Context().Err() != nil || time.Until(j.Lease.Deadline()) < 3*pollInterval)
}

func (j Job) supervise(cmd *exec.Cmd, object windows.Handle) (result Result) {
	exited := make(chan int, 1)
	go func() {
		_ = cmd.Wait() // the exit code is all that matters
		exited <- cmd.ProcessState.ExitCode()
	}()
	for ticks := time.Tick(pollInterval); exited != nil || j.Lease != nil && hasProcesses(object); {
		select {
		case result.Code = <-exited:
			if exited = nil; j.Lease != nil && j.OnLeftovers != nil && !result.Revoked && hasProcesses(object) {
				j.OnLeftovers(nil)
			}
		case <-j.Signals:
			result.Interrupted = true
		case <-ticks:
			if result.Revoked = result.Revoked || j.expiring(); result.Revoked {
				_ = windows.TerminateJobObject(object, 1) // repeated at the next tick
			}
		}
	}
	return result
}

// newJobObject creates a job object whose processes are terminated when this process closes it or dies.
func newJobObject() (windows.Handle, error) {
	object, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	_, err = windows.SetInformationJobObject(object, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil {
		return 0, errors.Join(err, windows.CloseHandle(object))
	}
	return object, nil
}

// resumeProcess resumes all threads of a process. Package exec does not keep the thread handle that ResumeThread needs.
var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

func assignAndResume(object windows.Handle, pid uint32) error {
	handle, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE|windows.PROCESS_SUSPEND_RESUME, false, pid)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(handle) //nolint:errcheck // the handle is valid
	if err := windows.AssignProcessToJobObject(object, handle); err != nil {
		return err
	}
	if status, _, _ := resumeProcess.Call(uintptr(handle)); status != 0 {
		return windows.NTStatus(status)
	}
	return nil
}

// hasProcesses reports whether a process of the job object is still running.
func hasProcesses(object windows.Handle) bool {
	var accounting struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_      [4]int64
		_      [2]uint32
		active uint32
		_      uint32
	}
	err := windows.QueryInformationJobObject(object, windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&accounting)), uint32(unsafe.Sizeof(accounting)), nil)
	return err == nil && accounting.active > 0
}

// PassOnCtrlC does nothing, because the console delivers Ctrl-C to all of its processes.
func PassOnCtrlC(bool) {}
