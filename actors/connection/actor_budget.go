package connection

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// `flow` pauses or resumes reading from the client. While a client's output is backed up, the final stage holds back that
// client's requests, so there is no point in reading more of them.
func (a *connActor) flow(ctx actor.Context) {
	a.account(ctx)
	pending := 0
	if a.stuck() {
		pending = a.out.Bytes + a.core.waiting()
	}
	pause := a.core.Pause(a.rt.Outstanding(), pending) || a.stuck() && a.core.report ||
		a.large > 0 && a.budgets.requests.Load() > a.core.opts.RequestBudget || a.relay != nil && a.relay.Full()
	held := a.held.Swap(false)
	if pause == a.paused && !held {
		return
	}
	if pause && !a.paused && a.relay == nil {
		a.rt.Metrics.ThrottleWaits.Inc()
	}
	a.paused = pause
	a.stats.Paused.Store(pause)
	a.transport.Pause(pause)
}

// budgets tracks the memory used by all connections together.
type budgets struct {
	// requests is the total size of unanswered requests of at least largeRequest bytes. Above RequestBudget, reading is paused.
	requests atomic.Int64
	// `limited` is the total size of unanswered requests larger than the LargeRequest option. When the total would exceed the
	// LargeRequests option, further such requests are rejected.
	limited atomic.Int64
	// output is the memory held by output that clients are not reading. When it exceeds the budget, the connections that hold the most are
	// closed. At least one connection with pending output is always left open.
	output  atomic.Int64
	ending  atomic.Int64 // the part of output held by connections that were ordered to close
	closing atomic.Bool  // set while a connection is running closeLargest
}

// outputTooLarge orders a connection to close immediately and discard its remaining output.
type outputTooLarge struct{}

func budgetsOf(rt *engine.Runtime) *budgets {
	return engine.Shared(rt, func() *budgets { return new(budgets) })
}

// account updates the amounts that this connection contributes to the budgets. The amounts stay at zero while the client keeps reading
// and sends only small requests.
func (a *connActor) account(ctx actor.Context) {
	if n := int64(a.core.input.bytes); n != a.large {
		a.budgets.requests.Add(n - a.large)
		a.large = n
	}
	if n := int64(a.core.input.limited); n != a.limited {
		a.budgets.limited.Add(n - a.limited)
		a.limited = n
	}
	kept := int64(0)
	if a.stuck() && a.relay == nil { // the output of operator connections has its own limit
		kept = int64(memory(a.out.frames, a.out.pieces) + a.core.keeps())
	}
	grown := kept - a.kept
	if grown == 0 {
		return
	}
	a.kept = kept
	a.stats.Unwritten.Store(kept)
	used := a.budgets.output.Add(grown) - a.budgets.ending.Load()
	if grown > 0 && used > a.core.opts.OutputBudget && a.budgets.closing.CompareAndSwap(false, true) {
		a.closeLargest(ctx)
		a.budgets.closing.Store(false)
	}
}

// leaveBudgets subtracts a closing connection's amounts from the budgets. The connection must already be removed from the connection
// table.
func (a *connActor) leaveBudgets() {
	a.budgets.requests.Add(-a.large)
	a.budgets.limited.Add(-a.limited)
	a.budgets.output.Add(-a.kept)
	a.budgets.ending.Add(-a.stats.Ending.Swap(0))
}

// share is the amount of output memory that one connection holds.
type share struct {
	engine.ConnEntry
	bytes int64
}

// closeLargest closes the connections with the most pending output until usage drops to three quarters of the budget.
func (a *connActor) closeLargest(ctx actor.Context) {
	var waiting []share
	for _, e := range a.rt.Conns.All() {
		if n := e.Stats.Unwritten.Load(); n > 0 && e.Stats.Ending.Load() == 0 {
			waiting = append(waiting, share{e, n})
		}
	}
	slices.SortStableFunc(waiting, func(x, y share) int { return cmp.Compare(y.bytes, x.bytes) })
	over := a.budgets.output.Load() - a.budgets.ending.Load() - a.core.opts.OutputBudget*3/4
	for i := 0; i < len(waiting)-1 && over > 0; i++ {
		s := waiting[i]
		over -= s.bytes
		s.Stats.Ending.Store(s.bytes)
		a.budgets.ending.Add(s.bytes)
		if a.rt.Conns.PID(s.ID) == nil { // the connection has closed in the meantime and may not have subtracted Stats.Ending
			a.budgets.ending.Add(-s.Stats.Ending.Swap(0))
		}
		ctx.Send(s.PID, outputTooLarge{})
	}
}
