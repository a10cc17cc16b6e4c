package tree

import "github.com/troupekeeper/troupe/messages"

// Replayer applies logged transactions faster than Apply does, to a tree that the caller discards after an error. It prefetches across
// the boundaries of transactions, and does not validate a multi in advance: each operation still checks itself, but an error leaves the
// earlier operations of its multi applied. The zero value is ready for use.
type Replayer struct {
	paths  []string // of the announced operations, in order
	next   int      // position in paths
	hints  Hints
	result Result
}

// Announce names the next n transactions, so that their nodes can be prefetched.
func (r *Replayer) Announce(n int, body func(i int) messages.TxnBody) {
	clear(r.paths)
	r.paths, r.next = r.paths[:0], 0
	for i := range n {
		if m, ok := body(i).(*messages.MultiTxn); ok {
			for _, op := range m.Ops {
				r.announce(op.Body)
			}
		} else {
			r.announce(body(i))
		}
	}
}

func (r *Replayer) announce(body messages.TxnBody) {
	if path := messages.TxnPath(body); path != "" {
		r.paths = append(r.paths, path)
	}
}

// Apply applies a transaction and returns the number of nodes that it changed, or 1 if it changed none. Errors are those of Tree.Apply.
func (r *Replayer) Apply(t *Tree, h *messages.TxnHeader, body messages.TxnBody) (operations int, err error) {
	t.replayer = r
	err = t.Apply(h, body, &r.result)
	t.replayer = nil
	return max(len(r.result.Changes), 1), err
}

// nextHint returns the hint for the next announced operation.
func (r *Replayer) nextHint(t *Tree) Hint {
	at := r.next
	if r.next++; at%PrefetchGroup == 0 {
		r.hints = t.Prefetch(len(r.paths)-at, func(i int) string { return r.paths[at+i] })
	}
	return r.hints[at%PrefetchGroup]
}
