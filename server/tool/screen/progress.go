package screen

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
)

const (
	progressDelay  = time.Second // an operation that ends sooner shows nothing
	redrawInterval = 200 * time.Millisecond
	eraseRest      = "\x1b[K"
)

// Progress shows how far a long operation has come. It writes to standard error or its equivalent, never to the stream that carries the
// results. It is safe for concurrent use.
type Progress struct {
	out      io.Writer // nil shows nothing
	redraw   bool      // replace the previous update instead of adding a line
	interval time.Duration

	mu    sync.Mutex
	next  time.Time // Show prints nothing before this time
	drawn bool
}

// NewProgress returns a Progress that redraws one line of out, for an operation that starts now. If out is nil, it shows nothing.
func NewProgress(out io.Writer) *Progress {
	return &Progress{out: out, redraw: true, interval: redrawInterval, next: time.Now().Add(progressDelay)}
}

// ProgressFor is like NewProgress if out is a terminal. Otherwise the Progress prints a line every logInterval, or nothing if
// logInterval is 0.
func ProgressFor(out io.Writer, logInterval time.Duration) *Progress {
	switch {
	case Width(out) > 0:
		return NewProgress(out)
	case logInterval == 0:
		return NewProgress(nil)
	}
	return &Progress{out: out, interval: logInterval, next: time.Now().Add(logInterval)}
}

// Show prints an update if one is due.
func (p *Progress) Show(format string, args ...any) {
	if p.out == nil {
		return
	}
	p.mu.Lock()
	due := !time.Now().Before(p.next)
	p.mu.Unlock()
	if due {
		p.ShowNow(fmt.Sprintf(format, args...))
	}
}

// ShowNow prints an update immediately. On a terminal the line is truncated to the current width, because a redraw could erase only the
// last row of a wrapped line.
func (p *Progress) ShowNow(s string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = time.Now().Add(p.interval)
	switch {
	case p.out == nil:
	case p.redraw:
		fmt.Fprint(Raw(p.out), "\r"+Cut(text.Printable(s), Width(p.out))+eraseRest)
		p.drawn = true
	default:
		fmt.Fprintln(p.out, s)
	}
}

// Done erases a redrawn line. A later update draws it again.
func (p *Progress) Done() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.drawn {
		fmt.Fprint(Raw(p.out), "\r"+eraseRest)
		p.drawn = false
	}
}
