package final

import "testing"

// TestReplayBound runs a snapshotter that writes 10 nodes per operation at full speed and 1 node while it pauses. A crash at any moment
// must leave no more operations to replay than the bound, and the snapshots must not cost much more than the bound requires.
func TestReplayBound(t *testing.T) {
	const snapCount, step = 100_000, 1000 // operations
	for _, nodes := range []int{1_000_000, 10_000_000, 50_000_000, 111_000_000} {
		b := replayBound{snapCount: snapCount}
		writing, done, written, replay, longest := false, 0, 0, 0, 0
		for range 2 * nodes / step {
			b.recent += step
			replay += step
			longest = max(longest, replay)
			if !writing {
				if writing = b.due(nodes, snapCount); writing {
					b.begin()
				}
				continue
			}
			portion := step
			if b.behind(done, nodes) {
				portion = 10 * step
			}
			if done, written = done+portion, written+portion; done >= nodes {
				writing, done, replay = false, 0, int(b.recent)
			}
		}
		if want := nodes/nodesPerOperation + 3*step; longest > want {
			t.Errorf("%d nodes: up to %d operations to replay, want at most %d", nodes, longest, want)
		}
		if perOperation := written / (2 * nodes); perOperation > 2*nodesPerOperation {
			t.Errorf("%d nodes: snapshots wrote %d nodes per operation, want at most %d", nodes, perOperation, 2*nodesPerOperation)
		}
	}
}

func TestReplayBoundDisabled(t *testing.T) {
	b := replayBound{recent: 1 << 30}
	if b.due(1000, 1) || b.behind(0, 1000) {
		t.Error("a disabled bound affects snapshots")
	}
}
