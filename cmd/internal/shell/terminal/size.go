package terminal

import (
	"os"

	"golang.org/x/term"
)

// Columns returns the width of the terminal on standard output, or 0 if it is not a terminal.
func Columns() int {
	width, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// Rows returns the height of the terminal on standard output, or 0 if it is not a terminal.
func Rows() int {
	_, height, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return height
}
