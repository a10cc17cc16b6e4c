package wrap_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// console is the user's side of a terminal.
type console struct {
	f      *fixture
	device *os.File
	unread string
}

// onTerminal starts a process with a new controlling terminal.
func (f *fixture) onTerminal(name string, args ...string) *console {
	if _, err := exec.LookPath(name); err != nil {
		f.Skip(err)
	}
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		f.Skip(err)
	}
	c := &console{f: f, device: os.NewFile(uintptr(fd), "terminal")}
	f.check(c.device.SetDeadline(time.Now().Add(testTimeout)))
	f.check(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	f.check(err)
	other, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	f.check(err)
	defer other.Close()
	cmd := f.command(name, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setctty = other, other, other, true
	f.check(cmd.Start())
	f.Cleanup(func() { _, _ = c.device.Close(), cmd.Wait() })
	return c
}

// exchange types the keys, and reads until the reply appears.
func (c *console) exchange(keys, reply string) {
	c.f.Helper()
	_, err := c.device.WriteString(keys)
	c.f.check(err)
	for buf := make([]byte, 4096); !strings.Contains(c.unread, reply); {
		n, err := c.device.Read(buf)
		if c.unread += string(buf[:max(n, 0)]); err != nil {
			c.f.Fatalf("after typing %q, the terminal shows %q instead of %q: %v", keys, c.unread, reply, err)
		}
	}
	_, c.unread, _ = strings.Cut(c.unread, reply)
}

// lockedReader is a command line whose command reads from the terminal, and prints each line in brackets.
const lockedReader = `"$TROUPE" lock /l -- sh -c 'echo "[$?]"; while read line </dev/tty; do echo "[$line]"; done'`

func TestScriptGetsItsTerminalBackAfterCtrlC(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", `trap : INT; before=$(stty -g)
		"$TROUPE" lock /l -- sh -c 'stty -echo; read line; echo "[$line]"; exec cat'
		echo "code $?"; read line; test "$before" = "$(stty -g)" && echo "restored $line"`)
	c.exchange("one\n", "[one]")
	c.exchange("\x03", "code 130")
	c.exchange("two\n", "restored two")
}

func TestCtrlCEndsTheCallingScript(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"lock":     `"$TROUPE" lock --min-hold 1h /l -- sh -c 'echo ready; exec cat'`,
		"register": `"$TROUPE" register /r data -- sh -c 'echo ready; exec cat'`,
		"pipeline": `true | "$TROUPE" lock /l -- sh -c 'echo ready; exec sleep 1000'`,
	} {
		t.Run(name, func(t *testing.T) {
			c := setUp(t, 1).onTerminal("bash", "-c", `trap 'echo "last step: $step"' EXIT; step=first; `+line+"; step=second")
			c.exchange("", "ready")
			c.exchange("\x03", "last step: first")
		})
	}
}

func TestCommandInAPipelineGetsTheTerminalWhenItReads(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", "true | "+lockedReader+" | cat")
	c.exchange("one\n", "[one]")
}

func TestCtrlZSuspendsTheJobAndFgResumesIt(t *testing.T) {
	c := setUp(t, 1).onTerminal("bash", "--norc", "--noediting", "+o", "history", "-i")
	c.exchange(lockedReader+"\n", "[0]")
	c.exchange("\x1a", "Stopped")
	c.exchange("fg\none\n", "[one]")
	c.exchange("\x04echo code $?\n", "code 0")
}
