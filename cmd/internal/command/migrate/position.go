package migrate

import (
	"cmp"
	"slices"
)

// Position records how far a walk has come, so that another walk can resume from there. It is designed to be stored as JSON.
type Position struct {
	Counts Counts   `json:"counts"`
	Done   float64  `json:"done"` // fraction completed, from 0 to 1
	Dirs   []Branch `json:"dirs"`
	Looks  []Look   `json:"looks"`
}

// Branch is a node whose children remain to be compared. If After is set, only the children after that name remain.
type Branch struct {
	Path     string  `json:"path"`
	After    string  `json:"after,omitempty"`
	Children int32   `json:"children"`
	Share    float32 `json:"share"`
}

// Look is a node that must be read or re-read.
type Look struct {
	Path    string  `json:"path"`
	Share   float64 `json:"share,omitempty"`
	Entered bool    `json:"entered,omitempty"`
	Counted bool    `json:"counted,omitempty"`
}

// Position returns the walk's current position. Tasks in flight count as not started.
func (w *Walk) Position() *Position {
	p := &Position{Counts: w.sum, Done: w.done}
	branch := func(d dir) { p.Dirs = append(p.Dirs, Branch{d.path, d.after, d.children, d.share}) }
	look := func(t *Task) { p.Looks = append(p.Looks, Look{t.Path, t.share, t.entered, t.counted}) }
	for _, d := range w.dirs {
		branch(d)
	}
	for _, l := range w.open {
		left := max(len(l.names[0]), len(l.names[1]))
		if left > 0 {
			branch(dir{l.path, l.after, int32(left), float32(l.share * float64(left))})
		}
	}
	for _, t := range slices.Concat(w.urgent, w.retries) {
		look(t)
	}
	var looks []*Task
	for t := range w.inFlight {
		if t.List {
			branch(t.dir)
		} else {
			looks = append(looks, t)
		}
	}
	slices.SortFunc(looks, func(a, b *Task) int { return cmp.Compare(b.Path, a.Path) }) // the last element is processed first
	for _, t := range looks {
		look(t)
	}
	return p
}

func (w *Walk) restore(p *Position) {
	w.sum, w.done = p.Counts, p.Done
	if w.sum.Differ == nil {
		w.sum.Differ = map[What]int64{}
	}
	for _, b := range p.Dirs {
		w.dirs = append(w.dirs, dir{b.Path, b.After, b.Children, b.Share})
	}
	for _, l := range p.Looks {
		w.urgent = append(w.urgent, &Task{Path: l.Path, share: l.Share, entered: l.Entered, counted: l.Counted})
	}
}
