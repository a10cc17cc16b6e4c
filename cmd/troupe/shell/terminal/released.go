package terminal

import (
	"io"

	"github.com/troupekeeper/troupe/bench/screen"
)

// Progress wraps screen.Progress.
//
// Deprecated: use screen.Progress.
type Progress screen.Progress

// NewProgress wraps screen.NewProgress.
//
// Deprecated: use screen.NewProgress.
func NewProgress(out io.Writer) *Progress { return (*Progress)(screen.NewProgress(out)) }

// Show redraws the line if an update is due.
func (p *Progress) Show(format string, args ...any) { (*screen.Progress)(p).Show(format, args...) }

// Done erases the line.
func (p *Progress) Done() { (*screen.Progress)(p).Done() }
