package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A consumer keeps at most this many commits and about this many bytes in memory. The rest of its backlog is read from the log later.
const (
	maxQueued      = 4096
	maxQueuedBytes = 8 << 20
	maxBatchBytes  = 1 << 20
)

// commitQueue holds the commits of a consumer's subtree, from the oldest unfinished one up to a zxid.
type commitQueue struct {
	root    string
	end     messages.Zxid // all transactions up to this zxid have been added
	commits []Commit
	sizes   []int // bytes that each commit keeps in memory
	bytes   int
	skipped bool // add has dropped a transaction that is not a position write

	timelines Timelines
}

func (q *commitQueue) full() bool { return len(q.commits) >= maxQueued || q.bytes >= maxQueuedBytes }

// lessThanBatch reports whether the commits are too few and too small to fill the largest batch.
func (q *commitQueue) lessThanBatch() bool { return !q.full() && q.bytes < maxBatchBytes }

// add appends the transaction that follows q.end.
func (q *commitQueue) add(txn *messages.Proposal) {
	zxid := txn.Header.Zxid
	timeline := q.timelines.Of(zxid)
	if timeline > q.end {
		if q.addGap(timeline, GapRewound); timeline == zxid { // the first transaction of a recovery is part of its gap
			return
		}
	}
	q.end = zxid
	changes, positions := consumerChanges(txn, q.root)
	if len(changes) == 0 {
		q.skipped = q.skipped || !positions
		return
	}
	q.push(Commit{Zxid: zxid, TimeMs: txn.Header.Time, Session: txn.Header.Session, Changes: changes}, len(txn.Encoded))
}

// push appends a commit that keeps the given number of bytes in memory, and sets its timeline.
func (q *commitQueue) push(c Commit, size int) {
	c.Timeline = q.timelines.Of(c.Zxid)
	q.commits, q.sizes, q.bytes = append(q.commits, c), append(q.sizes, size), q.bytes+size
}

// extend appends a queue that starts at q.end.
func (q *commitQueue) extend(more *commitQueue) {
	q.commits, q.sizes = append(q.commits, more.commits...), append(q.sizes, more.sizes...)
	q.end, q.bytes, q.skipped = more.end, q.bytes+more.bytes, q.skipped || more.skipped
	q.timelines = more.timelines
}

// addGap appends the notice that the transactions from q.end up to a zxid are missing. A gap that includes the start of a timeline
// always has the cause GapRewound.
func (q *commitQueue) addGap(to messages.Zxid, cause GapCause) {
	if persistence.IsRestore(to) {
		q.timelines = q.timelines.with(fork{start: to})
	}
	if q.timelines.Of(to) > q.end {
		cause = GapRewound
	}
	q.push(Commit{Zxid: to, Gap: &Gap{After: q.end, To: to}, GapCause: cause}, 0)
	q.end = to
}

// batch returns a copy of the oldest commits: at least one, and at most limit. The queue must not be empty.
func (q *commitQueue) batch(limit int) []Commit {
	n, bytes := 1, q.sizes[0]
	for ; n < min(limit, len(q.commits)) && q.commits[0].Gap == nil && q.commits[n].Gap == nil && bytes+q.sizes[n] <= maxBatchBytes; n++ {
		bytes += q.sizes[n]
	}
	return slices.Clone(q.commits[:n])
}

// finish removes the n oldest commits and returns the position that may now be stored.
func (q *commitQueue) finish(n int) messages.Zxid {
	last := q.commits[n-1].Zxid
	for _, size := range q.sizes[:n] {
		q.bytes -= size
	}
	q.commits, q.sizes = slices.Delete(q.commits, 0, n), slices.Delete(q.sizes, 0, n)
	if len(q.commits) > 0 {
		return last
	}
	q.skipped = false
	return q.end
}

// consumerChanges returns the changes of a transaction below root, and reports whether the transaction writes a position node. Changes
// of position nodes are left out, because a consumer that processed them would never become idle.
func consumerChanges(txn *messages.Proposal, root string) (changes []Change, positions bool) {
	changes = slices.DeleteFunc(TxnChanges(txn), func(c Change) bool {
		own := messages.HasPathPrefix(c.Path, consumersPath)
		positions = positions || own
		return own || !messages.HasPathPrefix(c.Path, root)
	})
	return copyData(changes), positions
}

// history summarizes the transactions that a member has applied, in constant space, so that it can estimate a consumer's lag.
type history struct {
	last      messages.Zxid
	epochEnds []messages.Zxid // the last zxids of recent epochs
	// oldest and newest are commits in the consumer's subtree that are beyond the position. Their zxids are 0 if there are none.
	oldest, newest Commit
}

const maxEpochEnds = 64

func (h *history) add(txn *messages.Proposal, selected bool) {
	zxid := txn.Header.Zxid
	if zxid.Epoch() != h.last.Epoch() {
		h.epochEnds = append(h.epochEnds[max(len(h.epochEnds)-maxEpochEnds, 0):], h.last)
	}
	if h.last = zxid; selected {
		h.newest = Commit{Zxid: zxid, TimeMs: txn.Header.Time}
		if h.oldest.Zxid == 0 {
			h.oldest = h.newest
		}
	}
}

// advance forgets the commits up to a position.
func (h *history) advance(position messages.Zxid) {
	if h.newest.Zxid <= position {
		h.newest = Commit{}
	}
	if h.oldest.Zxid <= position {
		h.oldest = h.newest
	}
}

// since returns the number of transactions after a zxid. It omits epochs that ended before this member's pipeline started.
func (h *history) since(after messages.Zxid) (n int64) {
	for _, end := range append(slices.Clip(h.epochEnds), h.last) {
		switch {
		case end <= after || persistence.IsRestore(end):
		case end.Epoch() == after.Epoch():
			n += int64(end - after)
		default:
			n += int64(end.Counter())
		}
	}
	return n
}
