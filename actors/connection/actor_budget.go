package connection

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/failover"
)

// `flow` pauses or resumes reading from the client. While a client's output is backed up, the final stage holds back that
// client's requests, so there is no point in reading more of them.
func (a *connActor) flow(ctx actor.Context) {
	a.account(ctx)
	pending := 0
	if a.stuck() {
		pending = a.out.Bytes + a.core.waiting()
	}
	pause := a.accountDelays(ctx) || a.core.Pause(a.rt.Outstanding(), pending) || a.stuck() && a.core.report ||
		a.large > 0 && a.budgets.requests.Load() > a.core.opts.RequestBudget || a.relay != nil && a.relay.Full() ||
		a.suspendedInputFull()
	if a.core.backlogged() {
		if !pause && !a.resuming {
			a.resuming = true
			ctx.Send(ctx.Self(), chunkRead{})
		}
		pause = true
	}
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

// resumeInput translates more of the input that has already arrived. The connection triggers it by sending itself an empty chunk.
func (a *connActor) resumeInput(ctx actor.Context) {
	a.resuming = false
	a.send(ctx, a.core.frames(a.rt.Clock.MonoUs()))
	a.core.closeIfAnswered()
}

// budgets tracks the memory used by all connections together.
type budgets struct {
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
	// delayed is the memory held by requests that wait for the limiter, which is nil while the server has no limits.
	delayed atomic.Int64
	limiter atomic.Pointer[Limiter]
	lease   lease
}

// outputTooLarge orders a connection to close immediately and discard its remaining output.
type outputTooLarge struct{}

func budgetsOf(rt *engine.Runtime) *budgets {
	return engine.Shared(rt, func() *budgets { return &budgets{lease: lease{Lease: engine.Shared(rt, failover.NewLease)}} })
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
	if n := int64(a.core.receiving()); n != a.receiving {
		total := a.budgets.receiving.Add(n - a.receiving)
		if budget := a.core.receivingBudget(); n > a.receiving && total > budget {
			a.rt.Metrics.LargeRejected.Inc()
			a.core.close(fmt.Sprintf("large request rejected: incomplete requests are limited to %d bytes in total "+
				"(a multiple of keeper.maxRequestSize)", budget), false)
		}
		a.receiving = n
	}
	if !a.stuck() || a.relay != nil { // the output of operator connections has its own limit
		a.releaseOutput()
		return
	}
	held, evicted := a.budgets.output.record(a.id, a.core.backlog(&a.out, !a.holds), a.core.opts.OutputBudget)
	a.holds = true
	a.stats.Unwritten.Store(held)
	for _, id := range evicted {
		if e := a.rt.Conns.Entry(id); e.PID != nil {
			e.Stats.Ending.Store(e.Stats.Unwritten.Load())
			ctx.Send(e.PID, outputTooLarge{})
		}
	}
}

func (a *connActor) releaseOutput() {
	if a.holds {
		a.holds = false
		a.stats.Unwritten.Store(0)
		a.budgets.output.forget(a.id)
	}
}

// leaveBudgets subtracts a closing connection's amounts from the budgets.
func (a *connActor) leaveBudgets() {
	a.budgets.requests.Add(-a.large)
	a.budgets.limited.Add(-a.limited)
	a.budgets.receiving.Add(-a.receiving)
	a.releaseOutput()
}
