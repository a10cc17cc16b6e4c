package process

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"syscall"
	"time"
)

const (
	// maxPending is the number of bytes that may be buffered before lines are dropped. It holds several seconds of a busy log.
	maxPending = 1 << 20
	// maxWrite is the maximum number of bytes of complete lines per write. Up to this size, writes from several processes to one pipe are
	// not interleaved.
	maxWrite = 4096
	// retryInterval is the time between attempts if another process has made a shared output non-blocking.
	retryInterval = 10 * time.Millisecond
)

// ErrSlow is the cause reported when lines are dropped because the reader is too slow.
var ErrSlow = errors.New("the reader of this output is too slow")

// OutputWriter forwards lines to an output without blocking the caller.
type OutputWriter struct {
	mu      sync.Mutex
	pending []byte
	dropped int // lines dropped because the buffer was full; they follow all pending lines
	next    io.WriteCloser
	report  func(lines int, cause error) []byte
	busy    bool            // the goroutine is writing
	flushed []chan struct{} // closed when nothing is pending
	closed  bool
	wake    chan struct{} // closed by Close
	ended   chan struct{} // closed once the output is closed

	// Only the goroutine uses the following fields.
	out   io.WriteCloser
	lost  int // lost lines that have not been reported yet
	cause error
	torn  bool // the output ends with a partial line
	spare []byte
}

// NewOutputWriter starts an OutputWriter for out. Close stops it and closes out.
func NewOutputWriter(out io.WriteCloser) *OutputWriter {
	w := &OutputWriter{out: out, report: plainReport, wake: make(chan struct{}, 1), ended: make(chan struct{})}
	go w.run()
	return w
}

func plainReport(lines int, cause error) []byte {
	return fmt.Appendf(nil, "%d lines were dropped here: %v\n", lines, cause)
}

// Report sets the function that formats the notice about dropped lines. It must return a complete line.
func (w *OutputWriter) Report(report func(lines int, cause error) []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.report = report
}

// Write implements io.Writer. It expects complete lines, and never fails or blocks.
func (w *OutputWriter) Write(lines []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.closed:
	case w.dropped > 0 || len(w.pending) >= maxPending: // after a drop, keep dropping until the gap is reported, to preserve the order
		w.dropped += countLines(lines)
	default:
		if len(w.pending) == 0 { // otherwise the goroutine has been woken already
			w.wakeUp()
		}
		w.pending = append(w.pending, lines...)
	}
	return len(lines), nil
}

// Replace sends all further lines to next and closes the previous output.
func (w *OutputWriter) Replace(next io.WriteCloser) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		_ = next.Close()
		return
	}
	if w.next != nil {
		_ = w.next.Close() // nothing was written to it
	}
	w.next = next
	w.wakeUp()
}

func (w *OutputWriter) wakeUp() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Flush waits up to timeout until all earlier lines have been written or dropped, and reports whether that happened in time.
func (w *OutputWriter) Flush(timeout time.Duration) bool {
	w.mu.Lock()
	if !w.busy && !w.hasWork() {
		w.mu.Unlock()
		return true
	}
	done := make(chan struct{})
	w.flushed = append(w.flushed, done)
	w.mu.Unlock()
	return await(done, timeout)
}

// Close stops accepting lines, writes the pending ones and closes the output. It reports whether that finished within timeout. A hung
// output is abandoned until the process exits.
func (w *OutputWriter) Close(timeout time.Duration) bool {
	w.mu.Lock()
	if !w.closed {
		w.closed = true
		close(w.wake)
	}
	w.mu.Unlock()
	return await(w.ended, timeout)
}

func await(done <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(timeout):
		return false
	}
}

func (w *OutputWriter) hasWork() bool { return len(w.pending) > 0 || w.dropped > 0 || w.next != nil }

func (w *OutputWriter) run() {
	defer close(w.ended)
	for open := true; open; {
		_, open = <-w.wake
		for w.step() {
		}
	}
	_ = w.out.Close() // there is nowhere left to report an error
}

// step writes the pending lines and reports whether there was any work.
func (w *OutputWriter) step() bool {
	w.mu.Lock()
	if w.busy = w.hasWork(); !w.busy {
		for _, done := range w.flushed {
			close(done)
		}
		w.flushed = nil
		w.mu.Unlock()
		return false
	}
	lines, dropped, next, report := w.pending, w.dropped, w.next, w.report
	w.pending, w.dropped, w.next = w.spare[:0], 0, nil
	w.mu.Unlock()

	if next != nil {
		_ = w.out.Close()
		w.out, w.torn = next, false
	}
	limit := maxWrite
	if len(lines) > limit && isRegularFile(w.out) {
		limit = len(lines)
	}
	for rest := lines; len(rest) > 0; {
		n := wholeLines(rest, limit)
		w.put(rest[:n], report)
		rest = rest[n:]
	}
	w.spare = nil
	if cap(lines) <= 2*maxPending {
		w.spare = lines
	}
	if dropped > 0 {
		w.lose(dropped, ErrSlow)
		w.reportLost(report)
	}
	return true
}

// isRegularFile reports whether out is a file on disk, where writes of any size are not interleaved with those of other processes.
func isRegularFile(out io.Writer) bool {
	file, ok := out.(interface{ Stat() (fs.FileInfo, error) })
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

// put writes complete lines, preceded by a notice if earlier lines were lost.
func (w *OutputWriter) put(lines []byte, report func(int, error) []byte) {
	if !w.reportLost(report) {
		w.lose(countLines(lines), w.cause)
		return
	}
	if n, err := w.write(lines); err != nil {
		w.lose(countLines(lines[n:]), err)
	}
}

func (w *OutputWriter) lose(lines int, cause error) {
	w.lost += lines
	w.cause = cause
}

// reportLost writes the notice about lost lines. It returns false if that fails too.
func (w *OutputWriter) reportLost(report func(int, error) []byte) bool {
	if w.lost == 0 {
		return true
	}
	if _, err := w.write(report(w.lost, w.cause)); err != nil {
		w.cause = err
		return false
	}
	w.lost, w.cause = 0, nil
	return true
}

// write writes p. If a full disk truncated the previous line, it first writes a newline.
func (w *OutputWriter) write(p []byte) (n int, err error) {
	if w.torn {
		if _, err := w.writeAll([]byte("\n")); err != nil {
			return 0, err
		}
		w.torn = false
	}
	n, err = w.writeAll(p)
	if err != nil && n > 0 {
		w.torn = p[n-1] != '\n'
	}
	return n, err
}

func (w *OutputWriter) writeAll(p []byte) (written int, err error) {
	for {
		n, err := w.out.Write(p[written:])
		written += n
		if !errors.Is(err, syscall.EAGAIN) {
			return written, err
		}
		time.Sleep(retryInterval)
	}
}

// wholeLines returns the total length of the leading complete lines that fit into limit bytes. It always includes the first line.
func wholeLines(lines []byte, limit int) int {
	if len(lines) <= limit {
		return len(lines)
	}
	if end := bytes.LastIndexByte(lines[:limit], '\n'); end >= 0 {
		return end + 1
	}
	if end := bytes.IndexByte(lines, '\n'); end >= 0 {
		return end + 1
	}
	return len(lines)
}

// countLines counts lines, including an unterminated last line.
func countLines(text []byte) int {
	n := bytes.Count(text, []byte("\n"))
	if len(text) > 0 && text[len(text)-1] != '\n' {
		n++
	}
	return n
}
