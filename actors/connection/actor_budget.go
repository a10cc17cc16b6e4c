package connection

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// `flow` pauses or resumes reading from the client. While a client's output is backed up, the final stage holds back that
// client's requests, so there is no point in reading more of them.
func (a *connActor) flow(ctx actor.Context) {
	a.account(ctx)
	pending := 0
	if a.socket.stuck() {
		pending = a.socket.out.inHand.Bytes + a.core.out.size()
	}
	pause := a.accountDelays() || a.core.Pause(a.rt.Outstanding(), pending) || (a.socket.stuck() && a.core.out.report) ||
		(a.share.requests > 0 && a.budgets.requests.Load() > a.core.opts.RequestBudget) || a.core.waitingInputFull()
	if a.core.backlogged() {
		if !pause && !a.resuming {
			a.resuming = true
			ctx.Send(ctx.Self(), chunkRead{})
		}
		pause = true
	}
	if pause != a.socket.in.paused {
		a.stats.Paused.Store(pause)
		if pause {
			a.rt.Metrics.ThrottleWaits.Inc()
		}
	}
	a.socket.pause(pause)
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
}

// share is the amount that one connection contributes to the budgets of the same names.
type share struct {
	requests, limited, receiving int64
	outstanding                  int64 // requests without a reply
	output                       bool  // the ledger has an entry for the connection
}

// outputTooLarge orders a connection to close immediately and discard its remaining output.
type outputTooLarge struct{}

func budgetsOf(rt *engine.Runtime) *budgets {
	return engine.Shared(rt, func() *budgets { return &budgets{} })
}

// account updates the amounts that this connection contributes to the budgets. The amounts stay at zero while the client keeps reading
// and sends only small requests.
func (a *connActor) account(ctx actor.Context) {
	if n := int64(a.core.input.bytes); n != a.share.requests {
		a.budgets.requests.Add(n - a.share.requests)
		a.share.requests = n
	}
	if n := int64(a.core.input.limited); n != a.share.limited {
		a.budgets.limited.Add(n - a.share.limited)
		a.share.limited = n
	}
	if n := int64(a.core.receiving()); n != a.share.receiving {
		total := a.budgets.receiving.Add(n - a.share.receiving)
		if budget := a.core.receivingBudget(); n > a.share.receiving && total > budget {
			a.rt.Metrics.LargeRejected.Inc()
			a.core.close(fmt.Sprintf("large request rejected: incomplete requests are limited to %d bytes in total "+
				"(a multiple of keeper.maxRequestSize)", budget), false)
		}
		a.share.receiving = n
	}
	if !a.socket.stuck() {
		a.releaseOutput()
		return
	}
	held, evicted := a.budgets.output.record(a.id, a.core.out.backlog(&a.socket.out.inHand, !a.share.output), a.core.opts.OutputBudget)
	a.share.output = true
	a.stats.Unwritten.Store(held)
	for _, id := range evicted {
		if e := a.rt.Conns.Entry(id); e.PID != nil {
			e.Stats.Ending.Store(e.Stats.Unwritten.Load())
			ctx.Send(e.PID, outputTooLarge{})
		}
	}
}

func (a *connActor) releaseOutput() {
	if a.share.output {
		a.share.output = false
		a.stats.Unwritten.Store(0)
		a.budgets.output.forget(a.id)
	}
}

// leaveBudgets subtracts a closing connection's amounts from the budgets.
func (a *connActor) leaveBudgets() {
	a.budgets.requests.Add(-a.share.requests)
	a.budgets.limited.Add(-a.share.limited)
	a.budgets.receiving.Add(-a.share.receiving)
	a.releaseOutput()
}
