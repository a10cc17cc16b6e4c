//go:build unix

package lock

import (
	"io/fs"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// terminal lends the controlling terminal to the command's process group. Only the foreground group can read from a terminal and
// receives Ctrl-C. Errors are ignored, because they mean that the terminal has been closed.
type terminal struct {
	fd     int         // -1 if this process has no controlling terminal
	group  int         // the command's group; 0 until the command has started
	wanted bool        // the command gets the terminal whenever this process is in the foreground
	modes  *term.State // from before the command first got the terminal; nil if it never did
}

func openTerminal() *terminal {
	fd, err := unix.Open("/dev/tty", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		fd = -1
	}
	return &terminal{fd: fd}
}

// close takes the terminal back and restores its modes, which a killed editor, for example, cannot do itself.
func (t *terminal) close() {
	if t.fd < 0 {
		return
	}
	if t.takeBack() {
		_ = term.Restore(t.fd, t.modes)
	}
	_ = unix.Close(t.fd)
}

// lendAtStart reports whether the command should start in the foreground. A command in a pipeline, or in the background of a script,
// shares the terminal with other processes, so it gets the terminal only when it tries to use it.
func (t *terminal) lendAtStart() bool {
	out, err := os.Stdout.Stat()
	t.wanted = foregroundOf(unix.Stdin) != 0 && err == nil && out.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) == 0
	return t.prepare()
}

// lend gives the terminal to the command if the command wants it and this process has it, and reports whether it did.
func (t *terminal) lend() bool {
	return t.group != 0 && t.prepare() && unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, t.group) == nil
}

// prepare reports whether the terminal is to be lent now, and saves its modes the first time.
func (t *terminal) prepare() bool {
	if !t.wanted || foregroundOf(t.fd) != ownGroup() {
		return false
	}
	if t.modes == nil {
		t.modes, _ = term.GetState(t.fd)
	}
	return t.modes != nil
}

// lent reports whether the command has the terminal, or has left it to a group that no longer exists.
func (t *terminal) lent() bool {
	group := foregroundOf(t.fd)
	return t.modes != nil && group != 0 && (group == t.group || !groupExists(group))
}

// takeBack makes this process's group the foreground group if the terminal is lent, and reports whether it did.
func (t *terminal) takeBack() bool {
	return t.lent() && unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, ownGroup()) == nil
}

// foregroundOf returns the foreground group of the controlling terminal, or 0 if fd is not that terminal.
func foregroundOf(fd int) int {
	group, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
	if err != nil {
		return 0
	}
	return group
}

func ownGroup() int {
	group, _ := unix.Getpgid(0) // cannot fail for the calling process
	return group
}

// underJobControl reports whether a shell could continue this process after a stop. Such a shell runs its jobs outside the group of the
// session leader.
func underJobControl() bool {
	session, err := unix.Getsid(0)
	return err == nil && session != ownGroup()
}

// PassOnCtrlC terminates this process with SIGINT if a shell runs it in the foreground of a terminal, and otherwise returns. After Ctrl-C,
// a shell abandons its loop or script only if its child dies of the signal; the exit code 130 is not enough. With toGroup, the other
// processes of this process's group receive the signal too, as they would have from the terminal.
func PassOnCtrlC(toGroup bool) {
	t := openTerminal()
	defer t.close()
	if session, err := unix.Getsid(0); err != nil || session == os.Getpid() || foregroundOf(t.fd) != ownGroup() {
		return
	}
	signal.Reset(os.Interrupt)
	target := os.Getpid()
	if toGroup {
		target = 0
	}
	if unix.Kill(target, unix.SIGINT) == nil && !signal.Ignored(os.Interrupt) {
		time.Sleep(time.Second) // another thread may handle the signal
	}
}
