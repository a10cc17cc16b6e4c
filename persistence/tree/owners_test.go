package tree

import (
	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

// checkEphemeralUse compares the tree's per-session totals with the session's paths.
func checkEphemeralUse(t *rapid.T, got *Tree, id messages.SessionID, paths []string) {
	bytes := int64(0)
	for _, path := range paths {
		bytes += int64(len(path))
	}
	if n, sum := got.EphemeralUse(id); n != len(paths) || sum != bytes {
		t.Fatalf("session %v has %d ephemerals with %d bytes, want %d with %d", id, n, sum, len(paths), bytes)
	}
}
