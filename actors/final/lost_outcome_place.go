package final

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/rejection"
	"github.com/troupekeeper/troupe/actors/prep"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The commit processor delivers a lost rejection just before the next transaction of its session. Another client may have made the write
// valid by then. The rejection is therefore moved back to the latest state in which it holds, before the batch is applied.
//
// Only the latest such state is correct. This member may have lagged, so an earlier state may already have been outdated when the client
// sent the write. The state in which the old leader rejected the write was current, and the latest state is at least as new. Several
// writes are placed from the last to the first, which keeps both this property and their order. The plain reads before a write move
// with it. Nothing moves before an earlier delivery of the session.
//
// The argument requires that the tree caused the rejection. The search therefore ends without a result at a state in which the memory limit
// or a stage at BeforeProposal may have rejected the valid write. It is not started before a closeSession, which a leader with a full disk
// still accepts. This member's stages and limits stand for those of the old leader. If the cause was one that this member cannot see, such
// as a disk that was briefly full, the error may be outdated. A sync or a linearizable read must never be, so a run with one does not move.

const (
	// maxPreviewed limits the operations in the transactions that a search enters into its overlay.
	maxPreviewed = 1 << 17
	// maxTrials limits the operations that a search validates. Each run gets an equal share, and spends it on its latest states.
	maxTrials = 1 << 17
	// memoryMargin is the divisor for the part of the memory limit in which the old leader's estimate may have exceeded the limit.
	memoryMargin = 10
)

// verdict is what the old leader would have done with a write in one state.
type verdict uint8

const (
	unproven verdict = iota // the state was not examined, or the tree alone does not decide
	accepted
	rejected
)

// lostRun is a series of one connection's deliveries without transactions that contains lost outcomes. A state is identified by the number
// of the batch's transactions that precede it.
type lostRun struct {
	start            int // index of the first delivery
	writes           []lostWrite
	earliest, latest int // the states after the session's previous delivery, and before its next transaction
	depth            int // the number of states that are examined, from the latest one back
	cost             int // of trying all writes in the latest state
}

type lostWrite struct {
	index    int       // of the delivery
	verdicts []verdict // from the latest state back
}

// placeLostOutcomes reorders a batch so that each lost rejection is in a state in which it holds. A run for which it finds no such states
// stays in its place. The tree must be in the state before the batch.
func (cp *completer) placeLostOutcomes(items []messages.Delivery) {
	runs := cp.movableRuns(items)
	cp.examine(items, runs)
	runs = slices.DeleteFunc(runs, func(run *lostRun) bool {
		return !slices.ContainsFunc(run.writes, func(w lostWrite) bool { return w.verdicts[0] == accepted })
	})
	if len(runs) == 0 {
		return
	}
	for _, run := range runs { // half of the budget is a reserve for writes that cost more in earlier states
		run.depth = min(run.latest-run.earliest+1, maxTrials/2/len(runs)/run.cost+1)
	}
	cp.examine(items, runs)
	reorder(items, runs)
}

// movableRuns returns the runs that have more than one possible state.
func (cp *completer) movableRuns(items []messages.Delivery) (runs []*lostRun) {
	previous := map[messages.SessionID]int{} // the state after each session's last delivery
	for i, state := 0, 0; i < len(items); {
		r, n := &items[i].Request, leadingRun(items[i:])
		if n == 0 {
			state, n = state+1, 1
		} else if earliest := previous[r.Session]; earliest < state && !closesSession(items[i+n:]) {
			if writes := cp.movableWrites(items[:i+n], i); len(writes) > 0 {
				runs = append(runs, &lostRun{start: i, writes: writes, earliest: earliest, latest: state, depth: 1})
			}
		}
		previous[r.Session] = state
		i += n
	}
	return runs
}

// closesSession reports whether the first delivery is a client's closeSession.
func closesSession(items []messages.Delivery) bool {
	return len(items) > 0 && items[0].Request.Op == messages.OpCloseSession
}

// movableWrites returns the lost outcomes in items[start:], or nil if one of the deliveries must stay in its place.
func (cp *completer) movableWrites(items []messages.Delivery, start int) (writes []lostWrite) {
	for i := start; i < len(items); i++ {
		switch d := &items[i]; {
		case isLost(d) && cp.canReconstruct(&d.Request) && canBeTried(d.Request.Op):
			writes = append(writes, lostWrite{index: i})
		case rejection.HasPlace(d.Refusal) || isLost(d) || d.Request.Op == messages.OpSync || d.Request.Fresh:
			return nil
		}
	}
	return writes
}

func canBeTried(op messages.OpCode) bool {
	return op != messages.OpPut && op != messages.OpCreateSession && op != messages.OpCloseSession
}

// examine finds the verdicts of the runs' writes, as far as the limits allow.
func (cp *completer) examine(items []messages.Delivery, runs []*lostRun) {
	due := map[int][]*lostRun{} // by state
	for _, run := range runs {
		for i := range run.writes {
			run.writes[i].verdicts = make([]verdict, run.depth)
		}
		for back := range run.depth {
			due[run.latest-back] = append(due[run.latest-back], run)
		}
	}
	if len(due) == 0 {
		return
	}
	defer func() {
		if cp.panicked != nil {
			_ = recover() // the remaining states are unproven, and reconstruct reports the panic if it recurs
		}
	}()
	p := cp.newPreview()
	state, previewed, trials := 0, 0, 0
	for i := range items {
		txn := items[i].Proposal
		if txn == nil {
			continue
		}
		for _, run := range due[state] {
			run.cost = 0
			for _, w := range run.writes {
				v, cost := cp.try(p, &items[w.index].Request)
				w.verdicts[run.latest-state], run.cost, trials = v, run.cost+cost, trials+cost
				if trials > maxTrials {
					return
				}
			}
		}
		delete(due, state)
		state, previewed = state+1, previewed+max(tree.Operations(txn.Body), 1)
		if len(due) == 0 || previewed > maxPreviewed || !p.Assume(cp.tree, txn) {
			return
		}
	}
}

// newPreview returns a prep processor whose memory limit is reached before the old leader's.
func (cp *completer) newPreview() *prep.Processor {
	o := cp.options.Prep
	if o.MemoryLimit != nil {
		limit := o.MemoryLimit()
		o.MemoryLimit = func() int64 { return limit - limit/memoryMargin }
	}
	return prep.New(o, cp.auth, cp.tree.LastZxid(), nil)
}

func (cp *completer) try(p *prep.Processor, r *messages.Request) (v verdict, cost int) {
	txn, code, cost := p.Try(cp.tree, r)
	switch {
	case code == messages.ErrOutOfMemory, txn != nil && cp.onLeader(r, txn):
		return unproven, cost
	case txn != nil:
		return accepted, cost
	}
	return rejected, cost
}

// states returns the state for each write of the run, or nil if one of them has none.
func (run *lostRun) states() []int {
	states, back := make([]int, len(run.writes)), 0
	for i, w := range slices.Backward(run.writes) {
		for back < run.depth && w.verdicts[back] == accepted {
			back++
		}
		if back == run.depth || w.verdicts[back] == unproven {
			return nil
		}
		states[i] = run.latest - back
	}
	return states
}

// reorder moves the writes of the runs, each with the deliveries before it, to their states.
func reorder(items []messages.Delivery, runs []*lostRun) {
	type place struct{ index, rank int } // the rank is even in a state, and odd for the transaction that ends it
	places, state := make([]place, len(items)), 0
	for i := range items {
		places[i] = place{i, 2 * state}
		if items[i].Proposal != nil {
			places[i].rank++
			state++
		}
	}
	for _, run := range runs {
		next := run.start
		for i, state := range run.states() {
			for ; next <= run.writes[i].index; next++ {
				places[next].rank = 2 * state
			}
		}
	}
	slices.SortFunc(places, func(a, b place) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.index, b.index)) })
	original := slices.Clone(items)
	for i, p := range places {
		items[i] = original[p.index]
	}
}
