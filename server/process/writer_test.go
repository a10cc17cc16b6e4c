package process

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// testTimeout is far longer than any operation here takes.
const testTimeout = time.Minute

// reader is an output that can hang and fail.
type reader struct {
	mu     sync.Mutex
	text   strings.Builder
	space  int   // bytes accepted before it fails; negative means unlimited
	err    error // the error that it fails with
	closed bool
	hang   chan struct{} // when set, a write waits until it is closed
	asked  chan struct{} // when set, signaled at the start of each write
}

func newReader() *reader { return &reader{space: -1} }

func (r *reader) Write(p []byte) (int, error) {
	if r.asked != nil {
		r.asked <- struct{}{}
	}
	if r.hang != nil {
		<-r.hang
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	n := len(p)
	if r.space >= 0 {
		n = min(n, r.space)
		r.space -= n
	}
	r.text.Write(p[:n])
	if n < len(p) {
		return n, r.err
	}
	return n, nil
}

func (r *reader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	return nil
}

func (r *reader) makeSpace(bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.space = bytes
}

func (r *reader) got() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func writeLines(t *testing.T, w *OutputWriter, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if n, err := w.Write([]byte(line + "\n")); n != len(line)+1 || err != nil {
			t.Fatalf("writing gives %d, %v", n, err)
		}
	}
}

func flush(t *testing.T, w *OutputWriter) {
	t.Helper()
	if !w.Flush(testTimeout) {
		t.Fatal("not all is written")
	}
}

// TestHangingReader checks that writes do not block on a hung reader. When it resumes, it gets the oldest lines and the number of
// dropped ones.
func TestHangingReader(t *testing.T) {
	r := newReader()
	r.hang, r.asked = make(chan struct{}), make(chan struct{}, maxPending)
	w := NewOutputWriter(r)
	writeLines(t, w, "first")
	<-r.asked // the writer is now stuck on that line
	if w.Flush(0) {
		t.Error("a line that nobody has read is said to be written")
	}
	long := strings.Repeat("x", 1023)
	const fit, more = maxPending / 1024, 7
	for range fit + more {
		writeLines(t, w, long)
	}
	close(r.hang)
	flush(t, w)
	writeLines(t, w, "last")
	flush(t, w)
	want := "first\n" + strings.Repeat(long+"\n", fit) + fmt.Sprintf("%d lines were dropped here: %v\n", more, ErrSlow) + "last\n"
	if got := r.got(); got != want {
		t.Errorf("%d bytes came, want %d; the end is %q", len(got), len(want), got[max(0, len(got)-200):])
	}
}

// TestFullDisk checks that a truncated line is terminated, and followed by the number of lost lines.
func TestFullDisk(t *testing.T) {
	r := newReader()
	r.err = syscall.ENOSPC
	r.makeSpace(len("one\ntw"))
	w := NewOutputWriter(r)
	writeLines(t, w, "one")
	flush(t, w)
	writeLines(t, w, "two")
	flush(t, w)
	writeLines(t, w, "three", "four")
	flush(t, w)
	r.makeSpace(-1)
	writeLines(t, w, "five")
	flush(t, w)
	if want := "one\ntw\n3 lines were dropped here: " + syscall.ENOSPC.Error() + "\nfive\n"; r.got() != want {
		t.Errorf("the file holds %q, want %q", r.got(), want)
	}
}

// TestNonBlockingOutput checks that no lines are lost if another process has made a shared terminal non-blocking.
func TestNonBlockingOutput(t *testing.T) {
	r := newReader()
	r.err = syscall.EAGAIN
	r.makeSpace(2)
	r.asked = make(chan struct{}, 1)
	w := NewOutputWriter(r)
	writeLines(t, w, "line")
	<-r.asked
	<-r.asked
	r.makeSpace(-1)
	go func() {
		for range r.asked { // drain any number of retries
		}
	}()
	flush(t, w)
	if r.got() != "line\n" {
		t.Errorf("came: %q", r.got())
	}
}

// TestReplaceAndClose checks that each line goes to one of the two files, and that both files are closed.
func TestReplaceAndClose(t *testing.T) {
	before, after := newReader(), newReader()
	w := NewOutputWriter(before)
	writeLines(t, w, "a")
	flush(t, w)
	w.Replace(after)
	writeLines(t, w, "b")
	for range 2 { // the second call is a no-op
		if !w.Close(testTimeout) {
			t.Error("closing took too long")
		}
	}
	writeLines(t, w, "too late")
	if before.got() != "a\n" || after.got() != "b\n" || !before.closed || !after.closed {
		t.Errorf("came: %q, %q; closed: %v, %v", before.got(), after.got(), before.closed, after.closed)
	}
	unused := newReader()
	if w.Replace(unused); !unused.closed {
		t.Error("a file for a closed writer stays open")
	}
}

// TestCloseDoesNotHang checks that a hung reader cannot keep the process from exiting.
func TestCloseDoesNotHang(t *testing.T) {
	r := newReader()
	r.hang = make(chan struct{})
	defer close(r.hang)
	w := NewOutputWriter(r)
	writeLines(t, w, "line")
	if w.Close(time.Millisecond) {
		t.Error("a line that nobody has read is said to be written")
	}
}

// TestOrder checks that the lines of each concurrent writer keep their order.
func TestOrder(t *testing.T) {
	r := newReader()
	w := NewOutputWriter(r)
	var wait sync.WaitGroup
	const writers, each = 8, 500
	for id := range writers {
		wait.Go(func() {
			for n := range each {
				fmt.Fprintf(w, "%d %d\n", id, n)
			}
		})
	}
	wait.Wait()
	flush(t, w)
	next := make([]int, writers)
	for line := range strings.Lines(r.got()) {
		var id, n int
		if _, err := fmt.Sscan(line, &id, &n); err != nil || next[id] != n {
			t.Fatalf("%q after %d lines of that writer: %v", line, next[id], err)
		}
		next[id]++
	}
	for id, n := range next {
		if n != each {
			t.Errorf("writer %d: %d lines", id, n)
		}
	}
}

// TestReportedCause checks that a custom notice is used and receives the cause.
func TestReportedCause(t *testing.T) {
	r := newReader()
	r.err = syscall.EPIPE
	r.makeSpace(0)
	w := NewOutputWriter(r)
	var cause error
	w.Report(func(lines int, err error) []byte {
		cause = err
		return fmt.Appendf(nil, "lost=%d\n", lines)
	})
	writeLines(t, w, "gone")
	flush(t, w)
	r.makeSpace(-1)
	writeLines(t, w, "there")
	flush(t, w)
	if r.got() != "lost=1\nthere\n" || !errors.Is(cause, syscall.EPIPE) {
		t.Errorf("came: %q, because of %v", r.got(), cause)
	}
}
