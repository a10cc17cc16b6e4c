package owned

import (
	"context"
	"slices"
	"sync"
)

// A Trail records where a command has nodes on the server, so that it can report them however it ends. It is safe for concurrent use.
type Trail struct {
	// OnFirst, if not nil, is called before the first node is created.
	OnFirst func()

	first sync.Once
	mu    sync.Mutex
	roots []string
	dirs  []string
}

type trailKey struct{}

// WithTrail returns a context whose runs record their nodes in t.
func WithTrail(ctx context.Context, t *Trail) context.Context {
	return context.WithValue(ctx, trailKey{}, t)
}

// TrailOf returns the context's trail, or a new one if it has none.
func TrailOf(ctx context.Context) *Trail {
	if t, ok := ctx.Value(trailKey{}).(*Trail); ok {
		return t
	}
	return &Trail{}
}

// Add records that a run may have nodes at or below root.
func (t *Trail) Add(root string) {
	if t.OnFirst != nil {
		t.first.Do(t.OnFirst)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.roots, root) {
		t.roots = append(t.roots, root)
	}
}

// Forget reverses Add.
func (t *Trail) Forget(root string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.roots = slices.DeleteFunc(t.roots, func(r string) bool { return r == root })
}

// Roots returns the roots that have been added and not forgotten.
func (t *Trail) Roots() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.roots)
}

func (t *Trail) addDir(dir string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dirs = append(t.dirs, dir)
}

// Dirs returns the directories that scenarios have created directly below their roots, without those that they have reused.
func (t *Trail) Dirs() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.dirs)
}
