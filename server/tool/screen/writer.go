package screen

import (
	"io"
	"sync"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages/text"
)

// Writer is the standard output or standard error of a command. Node names, values, user names and server messages are untrusted, so
// on a terminal a Writer replaces control characters other than newlines and tabs with visible escapes. Encoded JSON keeps its meaning.
// Output to a file or a pipe is unchanged. A Writer is safe for concurrent use.
//
// Colors and cursor movement must be written to the writer that [Raw] returns.
type Writer struct {
	out    io.Writer
	escape bool

	mu      sync.Mutex
	partial []byte // the first bytes of a character that the next write may complete
	err     error  // the first write error
}

// NewWriter returns a Writer that escapes control characters if the terminal argument is true. If out is itself a Writer, the two do
// not stack: the new one writes to the same destination.
func NewWriter(out io.Writer, terminal bool) *Writer {
	return &Writer{out: Raw(out), escape: terminal}
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	if !w.escape {
		n, err := w.out.Write(p) // without the lock, so that Flush does not wait for a stalled pipe
		if err != nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.record(err)
		}
		return n, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	text := append(w.partial, p...)
	end := completeLength(text)
	w.partial = append([]byte(nil), text[end:]...)
	if err := w.writeEscaped(text[:end]); err != nil {
		return 0, err
	}
	return len(p), nil
}

// completeLength returns the length of text without an incomplete UTF-8 sequence at its end.
func completeLength(text []byte) int {
	for i := len(text) - 1; i >= 0 && i > len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			return i
		}
	}
	return len(text)
}

func (w *Writer) writeEscaped(s []byte) error {
	if len(s) == 0 {
		return nil
	}
	_, err := io.WriteString(w.out, text.PrintableLines(string(s)))
	w.record(err)
	return err
}

func (w *Writer) record(err error) {
	if w.err == nil {
		w.err = err
	}
}

// Flush writes the bytes of an incomplete last character as escapes. It returns the first error of any write so far, because much
// output, such as help, is printed by code that ignores write errors.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.writeEscaped(w.partial) // the error is recorded
	w.partial = nil
	return w.err
}

// Fd returns the file descriptor of the destination, or an invalid descriptor if the destination is not a file.
func (w *Writer) Fd() uintptr {
	if f, ok := w.out.(interface{ Fd() uintptr }); ok {
		return f.Fd()
	}
	return ^uintptr(0)
}

// Raw returns the destination of a [Writer] after flushing it, and any other writer unchanged. It is for the program's own control
// sequences and for child processes. The caller must pass untrusted text through text.Printable or text.PrintableLines.
func Raw(out io.Writer) io.Writer {
	w, ok := out.(*Writer)
	if !ok {
		return out
	}
	_ = w.Flush() // the error stays recorded
	return w.out
}
