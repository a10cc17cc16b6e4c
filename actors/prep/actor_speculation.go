package prep

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// speculatingActor drives a Processor whose transactions are passed to custom stages before they are proposed. Validating a batch and
// waiting for the custom stages to accept it is called a speculation; see speculation.go. Messages that arrive during a speculation are
// handled afterward, in order.
type speculatingActor struct {
	*prepActor
	starting   bool  // true until stage.Spawned arrives
	waiting    []any // messages that arrived during a speculation
	round      int   // sequence number of the current speculation
	unanswered int   // transactions of the current speculation that the stages have not answered yet
	items      []messages.Request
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

// step handles waiting messages until the next speculation starts.
func (a *speculatingActor) step(ctx actor.Context) {
	for !a.starting && a.unanswered == 0 && len(a.waiting) > 0 {
		msg := a.waiting[0]
		a.waiting = a.waiting[1:]
		switch m := msg.(type) {
		case *messages.Requests:
			if a.postpones() {
				a.postponed = append(a.postponed, m)
				continue
			}
			a.begin(ctx, m)
		case stage.ReleasePrep:
			a.held = false
			a.endSessions()
			a.flush(ctx)
			a.requeuePostponed()
		case *messages.Applied:
			a.applied(m)
			a.readmit()
			a.flush(ctx)
			a.requeuePostponed()
		default:
			a.handle(ctx, msg)
			a.flush(ctx) // a reconfiguration that this server requests must not wait for the next client write
		}
	}
	if len(a.waiting) == 0 {
		a.waiting = nil
	}
}

// requeuePostponed moves the postponed batches to the front of the waiting messages once they no longer have to wait.
func (a *speculatingActor) requeuePostponed() {
	if len(a.postponed) == 0 || a.postpones() {
		return
	}
	a.waiting, a.postponed = append(a.postponed, a.waiting...), nil
}

// begin validates a batch speculatively, together with the batches that directly follow it.
func (a *speculatingActor) begin(ctx actor.Context, m *messages.Requests) {
	a.items = nil
	a.add(m)
	for len(a.waiting) > 0 && len(a.items) < a.window {
		more, ok := a.waiting[0].(*messages.Requests)
		if !ok {
			break
		}
		a.waiting = a.waiting[1:]
		a.add(more)
	}
	if len(a.items) == a.window {
		a.window = min(2*a.window, maxSpeculation)
	}
	a.changes = a.core.Outstanding()
	a.flush(ctx)
	a.speculate(ctx)
}

// add appends as many requests to the speculation as the window allows. The others wait for the next speculation.
func (a *speculatingActor) add(m *messages.Requests) {
	if n := a.window - len(a.items); n < len(m.Items) {
		a.requeue(&messages.Requests{Items: m.Items[n:], Sent: m.Sent})
		m = &messages.Requests{Items: m.Items[:n], Sent: m.Sent}
	}
	a.queued(m)
	for _, r := range m.Items {
		if r.Ticket == 0 && r.Received == 0 { // the server's own requests have no id, so the stages recognize them by a unique time
			a.stampedUs = max(a.stampedUs+1, a.env.Clock.MonoUs())
			r.Received = a.stampedUs
		}
		a.items = append(a.items, r)
	}
}

// requeue puts requests at the front of the waiting messages.
func (a *speculatingActor) requeue(m *messages.Requests) {
	a.waiting = slices.Insert(a.waiting, 0, any(m))
}

func (a *speculatingActor) speculate(ctx actor.Context) {
	a.savepoint, a.requestOf, a.rejected = a.core.speculate(), a.requestOf[:0], nil
	now := a.env.Clock.WallMs()
	a.read(func(t *tree.Tree) {
		for i := range a.items {
			n := len(a.core.proposals)
			if a.core.Validate(t, a.items[i:i+1], now) == 0 {
				a.requeue(&messages.Requests{Items: a.items[i:]})
				a.items = a.items[:i]
				break
			}
			for range len(a.core.proposals) - n { // a put may produce two transactions
				a.requestOf = append(a.requestOf, i)
			}
		}
	})
	if !a.stagesNeedRound() {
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
	a.core.withdraw(a.savepoint)
	a.reconsider()
	if a.keep < len(a.items) {
		a.requeue(&messages.Requests{Items: slices.Clone(a.items[a.keep:])})
		a.window = a.keep
	}
	for i, item := range a.rejected { // the requests are independent, so map order does not matter
		a.items[i] = stage.RejectedBy(&a.items[i], item.Code, item.Rejection)
	}
	a.items = a.items[:a.keep]
	a.speculate(ctx)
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
	a.items = nil
	a.env.Metrics.OutstandingQueued.Add(int64(max(a.core.Outstanding()-a.changes, 0))) // a panic discards the overlay
	a.flush(ctx)
}
