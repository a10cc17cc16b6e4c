//go:build unix

package terminal

import (
	"io"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// terminalKeys is the terminal on standard input. While it is open, echo and line buffering are off, so keys typed during a command
// appear at the next prompt.
type terminalKeys struct {
	before, now unix.Termios
	signals     chan os.Signal // signals that terminate the process
}

// Keys makes standard input deliver each key as it is pressed, until the returned restore function is called. Signals work as usual,
// and the caller must restore the terminal if a signal terminates the process. The returned reader is nil if standard input is not a
// terminal.
func Keys() (keys io.Reader, restore func()) {
	k := takeTerminal()
	if k == nil {
		return nil, func() {}
	}
	return k, func() { k.set(&k.before) }
}

// openKeyboard returns nil if standard input is not a terminal, or is one that cannot move its cursor.
func openKeyboard() keyboard {
	k := takeTerminal()
	if k == nil {
		return nil
	}
	k.signals = make(chan os.Signal, 1)
	signal.Notify(k.signals, unix.SIGTERM, unix.SIGHUP)
	go k.restoreOnSignal()
	return k
}

func takeTerminal() *terminalKeys {
	mode, err := unix.IoctlGetTermios(int(os.Stdin.Fd()), getMode)
	if err != nil || os.Getenv("TERM") == "dumb" {
		return nil
	}
	k := &terminalKeys{before: *mode, now: *mode}
	k.now.Iflag &^= unix.ICRNL | unix.INPCK | unix.ISTRIP | unix.IXON
	k.now.Lflag &^= unix.ECHO | unix.ICANON | unix.IEXTEN
	k.now.Cc[unix.VMIN], k.now.Cc[unix.VTIME] = 1, 0
	k.set(&k.now)
	return k
}

// restoreOnSignal restores the terminal's original mode before a signal terminates the process.
func (k *terminalKeys) restoreOnSignal() {
	end, ok := <-k.signals
	if !ok {
		return
	}
	k.set(&k.before)
	_, _ = os.Stdin.WriteString(dontMarkPastes) // errors are ignored, because the terminal may be gone
	signal.Reset(end)
	_ = unix.Kill(os.Getpid(), end.(unix.Signal))
}

// set changes the terminal mode. An error means that the terminal is gone, which the next read reports.
func (k *terminalKeys) set(mode *unix.Termios) {
	_ = unix.IoctlSetTermios(int(os.Stdin.Fd()), setMode, mode)
}

// Read implements the source interface.
func (k *terminalKeys) Read(p []byte) (int, error) { return os.Stdin.Read(p) }

// ReadSoon implements the source interface. The terminal driver waits for up to 100 ms.
func (k *terminalKeys) ReadSoon(p []byte) (int, error) {
	soon := k.now
	soon.Cc[unix.VMIN], soon.Cc[unix.VTIME] = 0, 1
	k.set(&soon)
	defer k.set(&k.now)
	n, err := unix.Read(int(os.Stdin.Fd()), p)
	if err != nil {
		return 0, nil // an interrupted read returns no data, and the next read reports any other error
	}
	return n, nil
}

// Columns implements keyboard.
func (k *terminalKeys) Columns() int {
	size, err := unix.IoctlGetWinsize(int(os.Stdin.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Col)
}

// Typing implements keyboard.
func (k *terminalKeys) Typing(on bool) {
	if k.now.Lflag |= unix.ISIG; on {
		k.now.Lflag &^= unix.ISIG
	}
	k.set(&k.now)
}

// Close implements keyboard.
func (k *terminalKeys) Close() {
	signal.Stop(k.signals)
	close(k.signals)
	k.set(&k.before)
}
