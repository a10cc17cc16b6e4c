package cmdtest

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// detach gives a process its own session, and kills it when the test binary dies.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// killSession kills a detached process and the descendants that are still in its session.
func killSession(p *os.Process) {
	_ = syscall.Kill(-p.Pid, syscall.SIGSTOP) // so that it starts no more children, and keeps its id
	entries, _ := os.ReadDir("/proc")         // without /proc, only the process group is killed
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && pid != p.Pid {
			if session, err := unix.Getsid(pid); err == nil && session == p.Pid {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	}
	_ = syscall.Kill(-p.Pid, syscall.SIGKILL)
}

// OpenTerminal opens a pseudo-terminal with 24 rows and 200 columns, and returns its two ends. It skips the test if there is none.
func OpenTerminal(t testing.TB) (user, program *os.File) {
	t.Helper()
	// Only a non-blocking file lets Close interrupt a Read.
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Skip("open a pseudo-terminal: ", err)
	}
	user = os.NewFile(uintptr(fd), "terminal")
	t.Cleanup(func() { _ = user.Close() })
	must(t, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	must(t, unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 200}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	must(t, err)
	program, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	t.Cleanup(func() { _ = program.Close() })
	return user, program
}

// StartOnTerminal starts the process with a new controlling terminal, and returns p. Stdout collects all that the terminal receives.
func (p *Process) StartOnTerminal() *Process {
	p.t.Helper()
	user, program := OpenTerminal(p.t)
	defer program.Close()
	p.Stdin, p.Cmd.Stdin, p.Cmd.Stdout, p.Cmd.Stderr, p.Cmd.SysProcAttr.Setctty = user, program, program, program, true
	return p.start(func() {
		_, _ = io.Copy(io.MultiWriter(p.Stdout, p.both), user) // the read fails once all processes have closed the terminal
	})
}
