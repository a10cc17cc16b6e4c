package screen

import (
	"io"
	"os"

	"github.com/mattn/go-isatty"
	"golang.org/x/term"
)

// The size assumed for a terminal that does not report one.
const defaultWidth, defaultHeight = 80, 24

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool { return Width(f) > 0 }

// Width returns the current number of columns of the terminal, or 0 if out is not a terminal.
func Width(out io.Writer) int {
	width, _ := Size(out)
	return width
}

// Size returns the current number of columns and rows of the terminal, or zeros if out is not a terminal.
func Size(out io.Writer) (width, height int) {
	f, ok := out.(interface{ Fd() uintptr })
	if !ok || !isatty.IsTerminal(f.Fd()) {
		return 0, 0
	}
	width, height, err := term.GetSize(int(f.Fd()))
	if err != nil || width == 0 || height == 0 {
		return defaultWidth, defaultHeight
	}
	return width, height
}

// Cut truncates line to width-1 characters, because a terminal may wrap when its last column is written.
func Cut(line string, width int) string {
	if width <= 0 {
		return line
	}
	runes := []rune(line)
	return string(runes[:min(len(runes), width-1)])
}
