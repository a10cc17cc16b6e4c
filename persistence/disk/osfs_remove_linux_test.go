package disk

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// TestRemovedFileIsFreedInPieces checks that a removed file is truncated in steps, unless it is still open or linked elsewhere.
func TestRemovedFileIsFreedInPieces(t *testing.T) {
	const size = 2*truncateStep + 5
	for name, c := range map[string]struct {
		user func(t *testing.T, name string) // sets up another user of the same file
		want []int64
	}{
		"alone":        {func(*testing.T, string) {}, []int64{truncateStep + 5, 5}},
		"being read":   {func(t *testing.T, name string) { openFor(t, name) }, nil},
		"another name": {func(t *testing.T, name string) { mustDo(t, os.Link(name, name+".copy")) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "f")
			mustDo(t, os.WriteFile(name, nil, fileMode))
			mustDo(t, os.Truncate(name, size))
			c.user(t, name)
			f := openLarge(name)
			if f == nil {
				t.Fatal("it doesn't count as large")
			}
			mustDo(t, os.Remove(name))
			var sizes []int64
			freeInPieces(f, func() {
				info, err := f.Stat()
				mustDo(t, err)
				sizes = append(sizes, info.Size())
			})
			if !slices.Equal(sizes, c.want) {
				t.Errorf("sizes at the pauses are %v, want %v", sizes, c.want)
			}
		})
	}
}

func openFor(t *testing.T, name string) {
	f, err := os.Open(name)
	mustDo(t, err)
	t.Cleanup(func() { _ = f.Close() })
}

func mustDo(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
