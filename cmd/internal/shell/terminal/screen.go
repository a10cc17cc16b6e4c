package terminal

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/troupekeeper/troupe/server/tool/screen"
)

// screenBuffer is the number of bytes of output that are buffered before they are written.
const screenBuffer = 32 << 10

// Screen buffers command output and writes whole lines, so that an asynchronous event always appears between lines.
type Screen struct {
	mu        sync.Mutex
	out       io.Writer // receives untrusted text
	promptOut io.Writer // receives prompts and control sequences, unescaped
	buf       []byte
	row       string // the row that the line editor drew last
	prompting bool   // the editor's row is on the screen and contains the cursor
	err       error  // the first write error since the last Flush
}

// NewScreen returns a Screen that writes to out. If out is a terminal, control characters other than newlines and tabs are escaped,
// because node contents are untrusted. Otherwise the output is unchanged.
func NewScreen(out io.Writer, isTerminal bool) *Screen {
	if isTerminal {
		out = screen.NewWriter(out, true)
	}
	return &Screen{out: out, promptOut: screen.Raw(out)}
}

// PromptAt sends prompts and typed text to w instead of the results writer.
func (s *Screen) PromptAt(w io.Writer) { s.promptOut = screen.Raw(w) }

// put writes untrusted text.
func (s *Screen) put(text string) {
	if _, err := io.WriteString(s.out, text); s.err == nil {
		s.err = err
	}
}

// Write implements io.Writer.
func (s *Screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buf = append(s.buf, p...)
	if len(s.buf) < screenBuffer {
		return len(p), nil
	}
	end := bytes.LastIndexByte(s.buf, '\n') + 1
	s.put(string(s.buf[:end]))
	s.buf = append(s.buf[:0], s.buf[end:]...)
	return len(p), s.err
}

// Flush writes all buffered output and returns the first write error since the previous Flush.
func (s *Screen) Flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.flush()
	if w, ok := s.out.(*screen.Writer); ok {
		_ = w.Flush() // its error may belong to an earlier command
	}
	err := s.err
	s.err = nil
	return err
}

func (s *Screen) flush() {
	if len(s.buf) > 0 {
		s.put(string(s.buf))
		s.buf = s.buf[:0]
	}
}

// writeStyled flushes earlier output and writes text without escaping its control sequences.
func (s *Screen) writeStyled(text string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.flush()
	if _, err := io.WriteString(screen.Raw(s.out), text); s.err == nil {
		s.err = err
	}
	return s.err
}

// Interrupt prints text that does not come from the running command, such as a watch event. The text must end with a newline. It
// appears after the command's output so far or, if a prompt is showing, above the prompt. Interrupt returns the first write error.
func (s *Screen) Interrupt(text string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.prompting {
		s.flush()
		s.put(text)
		return s.err
	}
	_, _ = io.WriteString(s.promptOut, emptyRow)
	s.put(text)
	_, _ = io.WriteString(s.promptOut, s.row)
	return s.err
}

// emptyRow clears the cursor's row.
const emptyRow = "\r\x1b[K"

// Draw replaces the previously drawn row. row must not contain a newline.
func (s *Screen) Draw(row string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prompting, s.row = true, row
	_, _ = io.WriteString(s.promptOut, emptyRow+row)
}

// Unwrap clears the drawn row after the terminal has shrunk and wrapped that row. The argument is the distance in rows from the first
// wrapped row down to the cursor.
func (s *Screen) Unwrap(rows int) {
	up := ""
	if rows > 0 {
		up = fmt.Sprintf("\x1b[%dA", rows)
	}
	s.control(up + "\r\x1b[J")
}

// Leave appends the given marker to the drawn row and moves to the next line.
func (s *Screen) Leave(sign string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prompting = false
	_, _ = io.WriteString(s.promptOut, sign+"\n")
}

// control writes text that is not a result: terminal control sequences and questions.
func (s *Screen) control(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = io.WriteString(s.promptOut, text)
}
