package prep

import (
	"bytes"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// speculatingActor drives a Processor whose transactions are passed to custom stages before they are proposed. Validating a batch and
// waiting for the custom stages to accept it is called a speculation; see speculation.go. Messages that arrive during a speculation are
// handled afterward, in order. Requests then wait in the backlog.
type speculatingActor struct {
	*prepActor
	starting   bool  // true until stage.Spawned arrives
	waiting    []any // messages that arrived during a speculation
	backlog    backlog
	round      int // sequence number of the current speculation
	unanswered int // transactions of the current speculation that the stages have not answered yet
	items      []messages.Request
	beganMs    int64 // the time of the transactions for items
	beganUs    int64 // the same moment on the monotonic clock
	requestOf  []int // for each transaction, the index of its request in items
	rejected   map[int]stage.ValidationItem
	savepoint  savepoint
	changes    int   // number of changes in the overlay before the batch
	stampedUs  int64 // the last time that add has given to a request

	// A stage can end a batch early. The window then shrinks to the size of that batch, and doubles with each full batch that is not ended
	// early. The work that is discarded therefore stays proportional to the work that is kept.
	window int // maximum number of requests in a speculation
	keep   int // number of requests in items up to the one at which a stage ended the batch

	filters []stage.TxnFilter // from the stages' last results; nil before the first
}

// maxSpeculation is the maximum number of requests in a speculation.
const maxSpeculation = 1024

// Receive implements actor.Actor.
func (a *speculatingActor) Receive(ctx actor.Context) { a.receive(ctx, ctx.Message()) }

func (a *speculatingActor) receive(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.Requests, *messages.Applied, *messages.SessionOwnership, *messages.Followers, *messages.DiskSpace,
		stage.HoldPrep, stage.ReleasePrep, stage.ChangeMembers:
		a.waiting = append(a.waiting, m)
	case stage.Spawned:
		a.starting = false
	case *stage.Validation:
		a.handleResults(ctx, m)
	case engine.Drained:
		a.step(ctx)
	default:
		a.handle(ctx, m)
	}
}

// step handles waiting messages and requests until a speculation has to wait for the stages. The messages come first, so that the backlog
// has the requests of all sessions.
func (a *speculatingActor) step(ctx actor.Context) {
	for !a.starting && a.unanswered == 0 {
		switch {
		case len(a.waiting) > 0:
			msg := a.waiting[0]
			a.waiting = a.waiting[1:]
			a.take(ctx, msg)
		case !a.backlog.empty() && !a.postpones():
			a.begin(ctx)
		default:
			a.waiting = nil
			return
		}
	}
}

// take handles a message between two speculations.
func (a *speculatingActor) take(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case *messages.Requests:
		a.add(m)
	case *messages.SessionOwnership:
		if !a.backlog.follow(m) {
			a.moveSession(m)
		}
	default:
		a.handle(ctx, msg)
		a.flush(ctx) // a reconfiguration that this server requests must not wait for the next client write
	}
}

// add appends requests to the backlog.
func (a *speculatingActor) add(m *messages.Requests) {
	a.env.Metrics.PrepQueue.Observe(int64(len(m.Items)), 1)
	for _, r := range m.Items {
		if r.Ticket == 0 && r.Received == 0 { // the server's own requests have no id, so the stages recognize them by a unique time
			a.stampedUs = max(a.stampedUs+1, a.env.Clock.MonoUs())
			r.Received = a.stampedUs
		}
		a.backlog.add(r, m.Sent)
	}
}

// begin validates as many requests of the backlog speculatively as the window allows.
func (a *speculatingActor) begin(ctx actor.Context) {
	a.items = a.backlog.next(a.window)
	if len(a.items) == a.window {
		a.window = min(2*a.window, maxSpeculation)
	}
	a.changes = a.core.Outstanding()
	a.beganMs = a.env.Clock.WallMs()
	a.beganUs = a.env.Clock.MonoUs()
	a.flush(ctx)
	a.speculate(ctx, nil)
}

// speculate validates the items, and sends the transactions to the stages unless those have just passed the same ones.
func (a *speculatingActor) speculate(ctx actor.Context, passed []messages.Proposal) {
	a.savepoint, a.requestOf, a.rejected = a.core.speculate(), a.requestOf[:0], nil
	a.read(func(t *tree.Tree) {
		for i := range a.items {
			n := len(a.core.proposals)
			if a.core.Validate(t, a.items[i:i+1], a.beganMs) == 0 {
				a.items = a.items[:i]
				break
			}
			for range len(a.core.proposals) - n { // a put may produce two transactions
				a.requestOf = append(a.requestOf, i)
			}
		}
	})
	if slices.EqualFunc(a.core.proposals, passed, sameTxn) || !a.stagesNeedRound() {
		a.accept(ctx)
		return
	}
	a.round++
	a.unanswered, a.keep = len(a.requestOf), len(a.items)
	batch := &stage.Validation{Round: a.round, Accepted: a.accepted.list, Items: make([]stage.ValidationItem, a.unanswered)}
	requests, txns := slices.Clone(a.items), slices.Clone(a.core.proposals) // the stages may retain them
	for i, index := range a.requestOf {
		batch.Items[i] = stage.ValidationItem{Index: i, Request: &requests[index], Txn: &txns[i]}
	}
	ctx.Send(a.env.Custom.BeforeProposal[0], batch)
}

func sameTxn(a, b messages.Proposal) bool { return bytes.Equal(a.Encoded, b.Encoded) }

// stagesNeedRound reports whether any stage needs a transaction of the current speculation.
func (a *speculatingActor) stagesNeedRound() bool {
	for _, needs := range a.filters {
		for i, index := range a.requestOf {
			if needs(&a.items[index], &a.core.proposals[i]) {
				return true
			}
		}
	}
	return a.filters == nil && len(a.requestOf) > 0
}

// handleResults processes the stages' results for some transactions. The last result ends the speculation.
func (a *speculatingActor) handleResults(ctx actor.Context, m *stage.Validation) {
	if m.Round != a.round || a.unanswered < len(m.Items) {
		panic("prep: received a result for a speculation that has already finished")
	}
	a.filters = m.Filters
	for _, item := range m.Items {
		if item.EndsBatch {
			a.keep = min(a.keep, a.requestOf[item.Index]+1)
		}
		if item.Code != messages.ErrOK {
			if a.rejected == nil {
				a.rejected = map[int]stage.ValidationItem{}
			}
			a.rejected[a.requestOf[item.Index]] = item
		}
	}
	if a.unanswered -= len(m.Items); a.unanswered > 0 {
		return
	}
	if a.rejected == nil && a.keep == len(a.items) {
		a.accept(ctx)
		return
	}
	var passed []messages.Proposal
	if a.rejected == nil {
		n, _ := slices.BinarySearch(a.requestOf, a.keep)
		passed = a.core.proposals[:n]
	}
	a.core.withdraw(a.savepoint)
	a.reconsider()
	if a.keep < len(a.items) {
		a.window = a.keep
	}
	for i, item := range a.rejected { // the requests are independent, so map order does not matter
		a.items[i] = stage.RejectedBy(&a.items[i], item.Code, item.Rejection)
	}
	a.items = a.items[:a.keep]
	a.speculate(ctx, passed)
}

// reconsider prepares the requests of a withdrawn speculation for the next ones. It ends the batch before the first tentative rejection
// that assumed a transaction which is now rejected.
func (a *speculatingActor) reconsider() {
	first := len(a.items) // the first rejected request
	for _, i := range a.requestOf {
		switch item, rejected := a.rejected[i]; {
		case !rejected:
		case i <= first:
			first = i
		case item.Tentative:
			a.keep = min(a.keep, i)
		}
	}
}

// accept sends out the validated transactions.
func (a *speculatingActor) accept(ctx actor.Context) {
	a.core.accept()
	a.env.Metrics.PrepRequests.Add(int64(len(a.items)))
	a.backlog.remove(a.items, a.removed)
	a.items = nil
	a.env.Metrics.OutstandingQueued.Add(int64(max(a.core.Outstanding()-a.changes, 0))) // a panic discards the overlay
	a.flush(ctx)
}

// removed completes an entry that has left the backlog.
func (a *speculatingActor) removed(e *backlogEntry) {
	switch {
	case e.move != nil:
		a.moveSession(e.move)
	case e.sentUs != 0:
		a.env.Metrics.PrepQueueTime.Observe(max(a.beganUs-e.sentUs, 0), 1)
	}
}
