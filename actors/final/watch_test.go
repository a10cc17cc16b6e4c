package final

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Other clients are still served while the many watches of a closed connection are being removed.
func TestWatchesOfWhoHasLeftGoInSteps(t *testing.T) {
	k := newKit(t)
	k.create("/a", "", messages.PermAll)
	const steps = 3
	for i := range steps * watchesAtOnce {
		k.f.watches.table.AddPersistent(1, "/a/"+string(rune('a'+i)), false)
	}
	k.f.watches.table.AddPersistent(2, "/a", false)
	for step := 1; step <= steps; step++ {
		more := k.f.ConnClosed(&messages.ConnClosed{Conn: 1})
		if left := (steps-step)*watchesAtOnce + 1; more != (step < steps) || k.f.watches.table.Total() != left {
			t.Fatalf("after step %d there are %d watches, want %d; more: %v", step, k.f.watches.table.Total(), left, more)
		}
	}
}
