package terminal

import (
	"io"
	"os"
	"os/signal"
	"strings"
)

// readPlainLine reads a line using the terminal's own line editing. On Ctrl-C the terminal discards the typed text, so the signal
// handler only needs to print a new prompt.
func (s *Screen) readPlainLine(in io.Reader, prompt string) (string, error) {
	interrupts, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(interrupts, os.Interrupt)
	go func() {
		for {
			select {
			case <-interrupts:
				s.control("\n" + prompt)
			case <-done:
				return
			}
		}
	}()
	defer close(done)
	defer signal.Stop(interrupts)
	s.control(prompt)
	var line strings.Builder
	var one [1]byte // read byte by byte, so that the next line is not consumed
	for {
		n, err := in.Read(one[:])
		switch {
		case n == 1 && one[0] == '\n':
			return line.String(), nil
		case n == 1:
			line.WriteByte(one[0])
		case err != nil:
			return "", err // an unfinished line is discarded
		}
	}
}
