package watch

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// The index finds exactly its entries while it grows and shrinks, even if many of them have the same key.
func TestIndexAgainstAMap(t *testing.T) {
	const items = 3000
	r := rand.New(rand.NewPCG(1, 1))
	var x index
	has := map[uint32]bool{}
	for _, percent := range []int{90, 1, 50, 0} {
		for range 10 * items {
			item := r.Uint32N(items)
			key := item / 3
			if found := x.find(key, func(i uint32) bool { return i == item }); (found == item) != has[item] {
				t.Fatalf("looking for item %d returned %d; present: %v", item, found, has[item])
			}
			switch want := r.IntN(100) < percent; {
			case want && !has[item]:
				x.add(key, item)
				has[item] = true
			case !want && has[item]:
				x.remove(key, item)
				delete(has, item)
			}
		}
		if x.count != len(has) || len(x.slots) > 16*max(x.count+1, minSlots) {
			t.Fatalf("%d entries in %d slots, want %d entries", x.count, len(x.slots), len(has))
		}
	}
}

// A client restores its watches on a new connection while those of its old connection are being removed. That takes a few allocations
// per connection, not one per watch.
func TestRestoringWatchesAllocatesLittle(t *testing.T) {
	paths := make([]string, 1000)
	for i := range paths {
		paths[i] = fmt.Sprintf("/config/n%d", i)
	}
	w, conn := New(), messages.ConnID(1)
	allocations := testing.AllocsPerRun(10, func() {
		conn++
		w.RemoveSome(conn-1, 10)
		for range 2 { // setting a watch again changes nothing
			for _, path := range paths {
				w.AddData(conn, path)
			}
		}
		w.RemoveConn(conn - 1)
	})
	if allocations > 20 || w.Total() != len(paths) || w.Connections() != 1 {
		t.Errorf("%v allocations, %d watches, %d connections", allocations, w.Total(), w.Connections())
	}
}
