package custom

import (
	"errors"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// lostCounter is the stage's counter of the items that it has released without their result.
const lostCounter = "results_lost"

var errLostResult = errors.New("the stage rejected or changed a copy of an item, but released the original: " +
	"replace `for _, item := range batch` with `for i := range batch`, and use &batch[i]")

// calls records which methods a stage has called on any copy of an item, from any goroutine.
type calls struct{ bits atomic.Uint32 }

const (
	calledReject = 1 << iota
	calledReplace
	calledEndBatch
)

func (c *calls) note(bit uint32, inEffect bool) {
	switch {
	case c == nil:
	case inEffect:
		c.bits.Or(bit)
	default:
		c.bits.And(^bit)
	}
}

// lend returns the copy of an item that the stage receives.
func (w *wrapper) lend(item Item) Item {
	if len(w.unusedCalls) == 0 {
		w.unusedCalls = make([]calls, maxBatch)
	}
	item.calls, w.unusedCalls = &w.unusedCalls[0], w.unusedCalls[1:]
	return item
}

// lacksResult reports whether the item would continue without a decision that the stage has made on another copy.
func (i *Item) lacksResult() bool {
	if i.calls == nil || i.verdict != messages.ErrOK {
		return false
	}
	bits := i.calls.bits.Load()
	return bits&calledReject != 0 || (bits&calledReplace != 0 && i.replaced.unsealed() == nil) || (bits&calledEndBatch != 0 && !i.endsBatch)
}

// adopt copies the stage's decisions from the copy that it has released.
func (w *wrapper) adopt(e *entry, released *Item) {
	e.item.verdict, e.item.reason = released.verdict, released.reason
	e.item.endsBatch = e.item.endsBatch || released.endsBatch
	e.item.replaced = released.replaced.seal()
	if released.lacksResult() {
		w.lostResults++
		w.applyPolicy(e, errLostResult.Error())
	}
}
