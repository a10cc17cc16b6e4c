package subtree

import (
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestComparePaths checks the order against the lists of the paths' components.
func TestComparePaths(t *testing.T) {
	genPath := rapid.SliceOfN(rapid.StringMatching(`[a!/-]{0,3}`), 0, 4)
	rapid.Check(t, func(t *rapid.T) {
		a := path.Clean("/" + strings.Join(genPath.Draw(t, "a"), "/"))
		b := path.Clean("/" + strings.Join(genPath.Draw(t, "b"), "/"))
		parts := func(p string) []string { return strings.Split(strings.Trim(p, "/"), "/") }
		want := slices.Compare(parts(a), parts(b))
		if got := ComparePaths(a, b); got != want {
			t.Fatalf("%q and %q: %d, want %d", a, b, got, want)
		}
	})
}
