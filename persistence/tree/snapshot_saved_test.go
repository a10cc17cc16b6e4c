package tree

import (
	"fmt"
	"testing"
)

// TestSnapshotKeepsLittle modifies the entire tree many times during a snapshot. The nodes saved for the snapshot, and their memory,
// must be released with each batch.
func TestSnapshotKeepsLittle(t *testing.T) {
	const nodes = 4 * chunkSize
	d := newTestTree(t)
	for i := range nodes {
		d.create(fmt.Sprintf("/n%d", i), "value")
	}
	s := d.BeginSnapshot()
	defer s.Close()
	emitted := 0
	emit := func(kind byte, _ []byte) error {
		if kind == KindNode {
			emitted++
		}
		return nil
	}
	for i := nodes - 1; ; i-- {
		for j := range 10 {
			d.set(fmt.Sprintf("/n%d", max(i-j, 0)), "another value")
		}
		done, err := s.Next(emit, 30)
		if err != nil {
			t.Fatal(err)
		}
		if kept := len(s.saved.chunks); kept > 1 {
			t.Fatalf("%d chunks are kept after %d nodes", kept, emitted)
		}
		if done {
			break
		}
	}
	if emitted != s.Total() {
		t.Errorf("%d nodes, want %d", emitted, s.Total())
	}
}
