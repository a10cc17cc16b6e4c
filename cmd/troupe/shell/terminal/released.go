package terminal

import (
	"io"

	"github.com/troupekeeper/troupe/bench/screen"
)

// Progress is screen.Progress.
//
// Deprecated: use screen.Progress.
type Progress = screen.Progress

// NewProgress is screen.NewProgress.
//
// Deprecated: use screen.NewProgress.
func NewProgress(out io.Writer) *Progress { return screen.NewProgress(out) }
