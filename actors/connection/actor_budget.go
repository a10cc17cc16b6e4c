package connection

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// budgets tracks what all connections together use.
type budgets struct {
	// busy counts the connections that need more than the smallest share, and weight is that of their requests in the pipeline.
	busy, weight atomic.Int64
	// queued is the memory held by requests that are decoded but not forwarded.
	queued atomic.Int64
	// lastWriter is the connection that has most recently had more than a short turn to write.
	lastWriter atomic.Uint64
	// requests is the total size of unanswered requests of at least largeRequest bytes. Above RequestBudget, reading is paused.
	requests atomic.Int64
	// `limited` is the total size of unanswered requests larger than the LargeRequest option. When the total would exceed the
	// LargeRequests option, further such requests are rejected.
	limited atomic.Int64
	// receiving is the memory held by incomplete requests that only ClickHouse's higher size limit permits.
	receiving atomic.Int64
	// output is the memory held by output that clients are not reading. When it exceeds the budget, the connections that hold the most are
	// closed. At least one connection with pending output is always left open.
	output ledger
	// replies is the memory held by output that clients have requested and are still reading. Above the budget, further requests wait.
	// Connections are closed only if replies that were already in progress exceed it by OutputLimit.
	replies ledger
	// delayed is the memory held by requests that wait for the limiter, which is nil while the server has no limits.
	delayed atomic.Int64
	limiter atomic.Pointer[Limiter]
}

// share is the amount that one connection contributes to the budgets of the same names.
type share struct {
	requests, limited, receiving int64
	busy, weight, queued         int64
	outstanding                  int64   // requests without a reply
	output                       *ledger // the one that has an entry for the connection, or nil
}

// outputTooLarge orders a connection to close immediately and discard its remaining output.
type outputTooLarge struct{ reason string }

func budgetsOf(rt *engine.Runtime) *budgets {
	return engine.Shared(rt, func() *budgets { return &budgets{} })
}

// contribute sets a connection's part of a total.
func contribute(total *atomic.Int64, part *int64, n int64) {
	if n != *part {
		total.Add(n - *part)
		*part = n
	}
}

// account updates the amounts that this connection contributes to the budgets. The amounts stay at zero while the client keeps reading
// and sends only a few small requests at a time. A client that does not read is not busy, because its requests only wait.
func (a *connActor) account(ctx actor.Context) {
	var busy, weight int64
	if (a.core.flight.weight > fewRequests || a.core.queue.held) && !a.socket.stuck() {
		busy, weight = 1, a.core.flight.weight
	}
	contribute(&a.budgets.busy, &a.share.busy, busy)
	contribute(&a.budgets.weight, &a.share.weight, weight)
	// Queued requests have their own budget. Otherwise a client that stalls would keep the others from sending large ones.
	queued := a.core.queue.bytes
	contribute(&a.budgets.queued, &a.share.queued, int64(queued))
	contribute(&a.budgets.requests, &a.share.requests, int64(max(a.core.input.bytes-queued, 0)))
	contribute(&a.budgets.limited, &a.share.limited, int64(max(a.core.input.limited-queued, 0)))
	if n := int64(a.core.receiving()); n != a.share.receiving {
		total := a.budgets.receiving.Add(n - a.share.receiving)
		if budget := a.core.receivingBudget(); n > a.share.receiving && total > budget {
			a.rt.Metrics.LargeRejected.Inc()
			a.core.closeForLimit(fmt.Sprintf("large request rejected: incomplete requests are limited to %d bytes in total "+
				"(a multiple of keeper.maxRequestSize)", budget), false)
		}
		a.share.receiving = n
	}
	if a.socket.out.state != writeIdle || a.share.output != nil {
		a.accountOutput(ctx)
	}
	if n := int64(a.core.queued() + a.core.delays.queue.Len()); n > 0 || a.stats.Queued.Load() > 0 {
		a.stats.Queued.Store(n)
		a.stats.Limited.Store(a.core.delays.queue.Len() > 0)
	}
}

// readsItsReplies reports whether the client is still taking its pending output, and has requested most of it.
func (a *connActor) readsItsReplies() bool {
	stopped := a.liveness.stoppedReading && !a.socket.out.signs.wrote
	return a.core.session != 0 && !stopped && a.core.out.events <= a.pendingOutput()/2
}

// accountOutput runs while output waits, and once afterward.
func (a *connActor) accountOutput(ctx actor.Context) {
	if a.socket.stuck() {
		a.stats.Unread.Store(int64(a.pendingOutput()))
	} else if a.core.cause.reason == "" { // a failed write also ends the wait, but the report of the end needs the evidence
		a.stats.Unread.Store(0)
	}
	switch o := &a.core.opts; {
	case a.socket.out.state != writeIdle && a.readsItsReplies():
		ceiling := max(o.OutputBudget+int64(o.OutputLimit), o.OutputBudget) // the sum can overflow
		a.recordOutput(ctx, &a.budgets.replies, ceiling, "too many very large replies are pending at once (maxUnreadBytes)")
	case a.socket.stuck():
		a.recordOutput(ctx, &a.budgets.output, o.OutputBudget,
			"the client is not reading, and its pending output uses too much memory (maxUnreadBytes)")
	default:
		a.releaseOutput()
	}
}

// recordOutput enters the pending output in a ledger, and closes the connections that exceed its budget.
func (a *connActor) recordOutput(ctx actor.Context, l *ledger, budget int64, reason string) {
	first := a.share.output != l
	if first {
		a.releaseOutput()
	}
	held, evicted := l.record(a.id, a.core.out.backlog(&a.socket.out.inHand, first), budget)
	a.share.output = l
	a.stats.Unwritten.Store(held)
	for _, id := range evicted {
		if e := a.rt.Conns.Entry(id); e.PID != nil {
			e.Stats.Ending.Store(e.Stats.Unwritten.Load())
			ctx.Send(e.PID, outputTooLarge{reason})
		}
	}
}

func (a *connActor) releaseOutput() {
	if a.share.output != nil {
		a.share.output.forget(a.id)
		a.share.output = nil
		a.stats.Unwritten.Store(0)
	}
}

// leaveBudgets subtracts a closing connection's amounts from the budgets.
func (a *connActor) leaveBudgets() {
	a.budgets.busy.Add(-a.share.busy)
	a.budgets.weight.Add(-a.share.weight)
	a.budgets.queued.Add(-a.share.queued)
	a.budgets.requests.Add(-a.share.requests)
	a.budgets.limited.Add(-a.share.limited)
	a.budgets.receiving.Add(-a.share.receiving)
	a.releaseOutput()
}
