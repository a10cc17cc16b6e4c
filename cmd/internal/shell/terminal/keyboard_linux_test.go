//go:build full

package terminal

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// TestKeyboard reads keys from a real terminal and checks that its mode is restored afterwards.
func TestKeyboard(t *testing.T) {
	screen, device := cmdtest.OpenTerminal(t)
	stdin := os.Stdin
	os.Stdin = device
	defer func() { os.Stdin = stdin }()
	t.Setenv("TERM", "xterm")
	mode := func() unix.Termios {
		m, err := unix.IoctlGetTermios(int(device.Fd()), getMode)
		if err != nil {
			t.Fatal(err)
		}
		return *m
	}

	before := mode()
	k := openKeyboard()
	if err := unix.IoctlSetWinsize(int(screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 44}); err != nil || k.Columns() != 44 {
		t.Errorf("the terminal has %d columns (%v), want 44", k.Columns(), err)
	}
	keys := keyReader{in: k}
	k.Typing(true)
	for _, c := range []struct {
		typed string
		want  key
	}{{"\x03", ctrlC}, {"\r", enter}, {"\x1b", keyEscape}, {"x", 'x'}, {"\x1b[D", keyLeft}} {
		if _, err := screen.WriteString(c.typed); err != nil {
			t.Fatal(err)
		}
		if got, err := keys.next(); got != c.want || err != nil {
			t.Errorf("%q is key %d (%v), want %d", c.typed, got, err, c.want)
		}
	}
	k.Typing(false)
	if mode().Lflag&unix.ISIG == 0 {
		t.Error("Ctrl-C would not stop a command")
	}
	if k.Close(); mode() != before {
		t.Error("the terminal is not as it was")
	}
}
