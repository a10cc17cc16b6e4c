package tree

import (
	"math"
	"testing"
	"unsafe"
)

// TestNodeSize guards the size of a node, which determines the memory use of trees with millions of nodes.
func TestNodeSize(t *testing.T) {
	if size := unsafe.Sizeof(node{}); size != 48 {
		t.Errorf("a node takes %d bytes", size)
	}
}

func TestTimesAreKeptWhateverTheyAre(t *testing.T) {
	tree := New()
	for _, ms := range []int64{
		0, 1, -1, 1_800_000_000_000, 1 << 32, -1 << 32, 1<<47 - 1, 1 << 47, -1 << 47, -1<<47 + 1<<32 - 1, -1<<47 + 1<<32,
		math.MaxInt64, math.MinInt64, math.MaxInt64,
	} {
		n := node{times: tree.timesOf(ms, -ms)}
		if c, m := tree.ctime(&n), tree.mtime(&n); c != ms || m != -ms {
			t.Errorf("ctime and mtime %d and %d are kept as %d and %d", ms, -ms, c, m)
		}
	}
	if n := len(tree.far.all); n > 8 {
		t.Errorf("%d places are taken for the far ones of these times", n)
	}
}
