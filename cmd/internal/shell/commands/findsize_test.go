//go:build full

package commands

import (
	"math"
	"testing"

	"github.com/troupekeeper/troupe/messages/text"
)

// TestFindSize checks the range of sizes that -size selects, and that searching for a node's printed size finds that node.
func TestFindSize(t *testing.T) {
	bounds := func(text string) [2]int {
		s := search{maxBytes: math.MaxInt32}
		if err := s.readSize(text); err != nil {
			t.Errorf("%q: %v", text, err)
		}
		return [2]int{s.minBytes, s.maxBytes}
	}
	for text, want := range map[string][2]int{
		"0": {0, 0}, "2k": {1025, 2048}, "+10k": {10241, math.MaxInt32}, "-1M": {0, 1<<20 - 1},
		"512 B": {512, 512}, "+1.5KiB": {1537, math.MaxInt32}, "-1.0 MiB": {0, 1<<20 - 1}, "977 KiB": {999936, 1000959},
	} {
		if got := bounds(text); got != want {
			t.Errorf("%q selects %v, want %v", text, got, want)
		}
	}
	for _, size := range []int{0, 1, 1023, 1024, 1100, 10_200, 999_900, 1_000_000, 5 << 20} {
		text := text.FormatSize(int64(size))
		if got := bounds(text); size < got[0] || size > got[1] {
			t.Errorf("%q selects %v, which excludes %d", text, got, size)
		}
	}
}
