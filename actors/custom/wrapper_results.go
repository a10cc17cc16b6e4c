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
type calls struct {
	bits    atomic.Uint32
	builtIn bool
	report  func(error)

	request atomic.Pointer[messages.Request] // see copyOnce
	txn     atomic.Pointer[messages.Proposal]
	changes atomic.Pointer[[]Change] // only at BeforeProposal
}

const (
	calledReject = 1 << iota
	calledReplace
	calledEndBatch
	calledRelease // without a rejection, which would make later results irrelevant
)

// expect reports a mistake of the stage unless ok is true. The server's own calls, for which c is nil, are exempt.
func (c *calls) expect(ok bool, mistake string) {
	if !ok && c != nil {
		c.report(errors.New(mistake))
	}
}

// warning describes a call or a declaration that may be a mistake, but that a correct stage can contain too. Its text is a constant.
type warning string

// Error implements error.
func (w warning) Error() string { return string(w) }

// warnUnless is like expect for a call that returns a documented empty result.
func (c *calls) warnUnless(ok bool, w warning) {
	if !ok && c != nil {
		c.report(w)
	}
}

func (c *calls) note(bit uint32, inEffect bool) {
	switch {
	case c == nil:
	case inEffect:
		before := c.bits.Or(bit)
		c.expect(before&calledRelease == 0 || bit == calledRelease,
			"the stage rejected or changed an item after its release: release each item only where it is checked, and after the check")
	default:
		c.bits.And(^bit)
	}
}

// lend returns the copy of an item that the stage receives.
func (w *wrapper) lend(item Item, c *calls) Item {
	c.report, c.builtIn = w.report, w.builtIn
	item.calls = c
	return item
}

// noteRelease records that the stage has released this copy of the item.
func (i *Item) noteRelease() {
	i.calls.note(calledRelease, i.verdict == messages.ErrOK)
	i.calls.expect(!i.edited(), "the stage modified a copy from Item.Changes, Item.Request or Item.Txn: use Item.ReplaceData")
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
	released.noteRelease()
	if released.lacksResult() {
		w.lostResults++
		w.applyPolicy(e, errLostResult.Error())
	}
}
