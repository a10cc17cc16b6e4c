//go:build unix

package operate

import (
	"os"
	"os/exec"
	"syscall"
)

// NewProcessGroup makes cmd start in a process group of its own, so that Ctrl-C on the terminal does not reach it.
func NewProcessGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// NewProcessSession makes cmd start in a session of its own, so that it survives when the terminal is closed.
func NewProcessSession(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// KillGroup kills a process that was started with NewProcessGroup, and all other processes of its group.
func KillGroup(p *os.Process) error { return syscall.Kill(-p.Pid, syscall.SIGKILL) }

// Terminate asks the process to exit. It also resumes the process, because a paused process cannot handle the signal.
func Terminate(p *os.Process) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return Resume(p)
}

// Pause suspends the process until Resume is called.
func Pause(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

// Resume continues a paused process.
func Resume(p *os.Process) error { return p.Signal(syscall.SIGCONT) }

// TryLock locks the file until it is closed or this process exits. It fails if another process holds the lock.
func TryLock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
