package custom

import (
	"cmp"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// abandoned is the result of an item whose worker has panicked. It is not a code of the protocol: the wrapper replaces it by the policy.
const abandoned messages.ErrCode = math.MinInt32

const abandonedReason = "a worker of the stage panicked before it finished the request; the server's log has the stack"

// releaseAnyOrder records the results of items that an actor has released, and forwards those that no longer wait for an earlier item
// with the same ordering key. An item that waits still counts as held, which limits the memory that one slow item can tie up.
func (w *wrapper) releaseAnyOrder(items []Item) {
	for i := range items {
		key, held := w.keyOf[items[i].seq]
		if !held {
			if c := &w.watch; items[i].seq == c.late { // its worker can now start on the items that are queued behind it
				c.late, c.alive, c.progressed = 0, true, true
			}
			continue
		}
		line := w.kept[key]
		at, _ := slices.BinarySearchFunc(line, items[i].seq, func(e entry, n uint64) int { return cmp.Compare(e.n, n) })
		e := &line[at]
		if items[i].verdict == abandoned {
			w.applyPolicy(e, abandonedReason)
		} else {
			w.adopt(e, &items[i])
		}
		w.watch.released(e)
		w.finish(e)
	}
}
