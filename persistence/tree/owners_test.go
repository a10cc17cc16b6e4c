package tree

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

// checkEphemeralUse compares the tree's per-session totals with the session's paths, and checks SomeEphemerals with various size
// limits.
func checkEphemeralUse(t *rapid.T, got *Tree, id messages.SessionID, paths []string) {
	bytes := int64(0)
	for _, path := range paths {
		bytes += int64(len(path))
	}
	if n, sum := got.EphemeralUse(id); n != len(paths) || sum != bytes {
		t.Fatalf("session %v has %d ephemerals with %d bytes, want %d with %d", id, n, sum, len(paths), bytes)
	}
	for size := range 20 {
		some, all := got.SomeEphemerals(id, size)
		if all != (len(some) == len(paths)) || (len(some) == 0 && len(paths) > 0) || !slices.IsSorted(some) ||
			len(some) > 1 && messages.TxnSize(&messages.CloseSessionTxn{Paths: some})-messages.TxnSize(&messages.CloseSessionTxn{}) > size {
			t.Fatalf("%d bytes of the ephemerals of session %v are %q, of %q", size, id, some, paths)
		}
	}
}
