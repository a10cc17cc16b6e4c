package guarantees

import (
	"cmp"
	"slices"
	"sort"

	"github.com/troupekeeper/troupe/messages"
)

// G1: writes are linearizable. Their zxids are their order, which must agree with real time. A write, or its rejection, follows every
// state that any client had seen when it was sent.

// timeline holds requests by the moment at which they were known to be finished, to find the newest one before any moment.
type timeline []finished

type finished struct {
	at     moment
	newest *request // after sort, the request with the highest position up to this entry
}

// position returns the zxid of the request's transaction or reply, or 0 if it has neither.
func (r *request) position() messages.Zxid { return max(r.committed, r.zxid) }

func (t timeline) sort() {
	slices.SortStableFunc(t, func(a, b finished) int { return cmp.Compare(a.at.order, b.at.order) })
	for i := 1; i < len(t); i++ {
		if t[i-1].newest.position() >= t[i].newest.position() {
			t[i].newest = t[i-1].newest
		}
	}
}

// newestBefore returns the request with the highest position among those that were finished before m, or nil.
func (t timeline) newestBefore(m moment) *request {
	if i := sort.Search(len(t), func(i int) bool { return !t[i].at.before(m) }); i > 0 {
		return t[i-1].newest
	}
	return nil
}

// firstReaching returns the first entry with a position of at least z, or false if there is none.
func (t timeline) firstReaching(z messages.Zxid) (finished, bool) {
	if i := sort.Search(len(t), func(i int) bool { return t[i].newest.position() >= z }); i < len(t) {
		return t[i], true
	}
	return finished{}, false
}

func (c *checker) collectReplies() {
	for _, r := range c.requests {
		if r.placed() {
			c.seen = append(c.seen, finished{r.answered, r})
		}
	}
	c.seen.sort()
}

func (c *checker) checkWrites() {
	for _, r := range c.requests {
		switch earlier := c.seen.newestBefore(r.sent); {
		case earlier == nil:
		case r.committed != 0:
			c.expect(r.committed > earlier.zxid, "G1", "%v is ordered before %v, which was answered before it was sent", r, earlier)
		case r.isWrite() && r.outcome == rejected && dependsOnState(r.code):
			c.expect(r.zxid >= earlier.zxid, "G1", "%v was rejected in a state that is older than the earlier reply to %v", r, earlier)
		}
	}
}

// dependsOnState reports whether an error can apply in one state and not in another. A member may report the others without its leader.
func dependsOnState(code messages.ErrCode) bool {
	return code != messages.ErrMarshalling && code != messages.ErrUnimplemented && code != messages.ErrReconfigDisabled
}
