package connect

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"

	"golang.org/x/term"

	"github.com/troupekeeper/troupe/messages/text"
)

// ErrInterrupted means that the user pressed Ctrl-C at a prompt.
var ErrInterrupted = errors.New("interrupted")

// terminalIn and terminalOut are the device names of the controlling terminal.
var terminalIn, terminalOut = func() (in, out string) {
	if runtime.GOOS == "windows" {
		return "CONIN$", "CONOUT$"
	}
	return "/dev/tty", "/dev/tty"
}()

// AskAtTerminal returns a function that prompts for a password on the controlling terminal, without echo. It returns nil if there is no
// terminal. Standard input is not used, so it remains available for data.
func AskAtTerminal() func(question string) (string, error) {
	tty, err := os.OpenFile(terminalIn, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	tty.Close()
	return promptPassword
}

func promptPassword(question string) (string, error) {
	keyboard, err := os.OpenFile(terminalIn, os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer keyboard.Close()
	tty, err := os.OpenFile(terminalOut, os.O_WRONLY, 0)
	if err != nil {
		return "", err
	}
	defer tty.Close()
	fd := int(keyboard.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	defer signal.Stop(interrupted)
	fmt.Fprint(tty, text.PrintableLines(question)) // the question contains a user name
	type answer struct {
		text []byte
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		text, err := term.ReadPassword(fd)
		answered <- answer{text, err}
	}()
	select {
	case a := <-answered:
		fmt.Fprintln(tty)
		return string(a.text), a.err
	case <-interrupted: // restore echo, which would otherwise stay off
		_ = term.Restore(fd, before)
		fmt.Fprintln(tty)
		return "", ErrInterrupted
	}
}
