//go:build unix

package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// This file accounts for requests that fail. The outcome of a failed write is unknown, even if it was refused, because some error codes
// allow both. The write remains in the model's upper bounds and never enters its lower bounds.

const (
	maxNotes   = 20
	maxRetries = 8 // of a request that the run cannot do without
)

// continues reports whether the run survives a lost or refused request.
func (r *runner) continues() bool { return r.w.continueOnError && !r.halted }

// note counts a message that is not an error of a measured phase.
func (r *runner) note(text string, count int) {
	if r.notes[text] == 0 && len(r.notes) >= maxNotes {
		text = "further connection problems and unmeasured errors"
	}
	r.notes[text] += int64(count)
}

// moveNotes moves the notes so far to a result.
func (r *runner) moveNotes(result *load.Result) {
	for _, text := range slices.Sorted(maps.Keys(r.notes)) {
		result.Messages = append(result.Messages, load.Message{Text: text, Count: r.notes[text]})
	}
	clear(r.notes)
}

// countRefusal counts a reply with an error code. An internal request is not part of the workload.
func (r *runner) countRefusal(what string, code int32, internal bool) {
	r.disturbed, r.halted = true, !r.continues()
	if r.w.continueOnError && (internal || !r.measuring) {
		r.note("unmeasured "+what+" failed: "+wire.CodeName(code), 1)
		return
	}
	r.stage.Failed++
	r.control.Refuse(what, code)
}

// countLoss counts the requests of the workload that were outstanding on a broken connection.
func (r *runner) countLoss(requests int, err error) {
	if !r.w.continueOnError {
		err = fmt.Errorf("%w; with `on-error: continue`, a workload reconnects and counts errors", err)
	}
	switch {
	case !r.w.continueOnError && !r.halted:
		r.control.Lose(max(1, requests), err)
	case requests == 0:
		r.note("idle connection broke: "+err.Error(), 1)
	case !r.measuring:
		r.note("unmeasured request failed: "+err.Error(), requests)
	default:
		r.stage.Failed += int64(requests)
		r.control.Lose(requests, err)
	}
}

// markFailed records that an operation of the running phase was lost or refused.
func (r *runner) markFailed(k kind) {
	if r.measuring {
		r.failedKinds |= 1 << k
	}
}

// abandon updates the model for a request that was lost or refused. The workload's operations are not repeated. A reaction that sets a
// watch is repeated, because the client would otherwise stay silent for the rest of the run.
func (r *runner) abandon(c *client, q request, cause error) {
	switch {
	case q.op == expiryOp:
		r.expiryProbed(q.write.child, false)
		return
	case q.op.kind == opDelete:
		r.markFailed(q.write.kind)
	case !q.internal:
		r.markFailed(q.op.kind)
	}
	r.lastProgress = r.control.Now()
	for _, w := range append(q.parts, q.write) {
		switch {
		case w.node == nil:
		case w.kind == opSet:
			r.changeFailed(w.node, &w.node.data, q.at)
		default:
			r.changeFailed(w.node, &w.node.dir.changes, q.at)
			if w.kind == opCreate && w.child.origin == originCreate {
				c.disown(w.child)
			}
		}
	}
	needed := c.probe || q.reaction && q.op.watch
	switch {
	case !r.continues():
	case q.op.kind == opSetWatches:
		c.unrestored = cause
	case needed && q.retries < maxRetries:
		q.retries++
		c.retryAt = r.control.Now() + backoff(int(q.retries))
		r.hold(c, q)
	case c.probe:
		r.fatal = fmt.Errorf("verify the state of the servers: %s failed %d times: %w", q.describe(q.op.kind), maxRetries+1, cause)
	}
}

// disown keeps the client from deleting a node that may not exist. The cleanup removes it.
func (c *client) disown(ch child) {
	t := ch.parent.tree
	for i, owned := range slices.Backward(c.owned[t]) {
		if owned == ch {
			c.owned[t] = slices.Delete(c.owned[t], i, i+1)
			return
		}
	}
}

// windDown awaits the outstanding replies of a phase that has ended early, because they may be its slowest. Those that do not arrive
// within the reply timeout are lost.
func (r *runner) windDown(activities []*activity, interrupted bool) {
	r.halted = true
	r.control.Supervise(r.dropped, true)
	for _, a := range activities {
		if interrupted {
			a.markBacklog(r.control.Now())
		}
		if a.paced() && !a.finished() {
			a.unsent = a.overdue(r.control.Now())
		}
	}
	r.startStage("awaiting replies", r.cfg.ReplyTimeout)
	waiting := func(c *client) bool { return c.unanswered() > 0 }
	for end := r.control.Now() + r.cfg.ReplyTimeout; r.control.Now() < end && slices.ContainsFunc(r.clients, waiting); {
		_ = r.control.Poll(time.Second) // the result counts further errors
		r.showProgress()
	}
	for _, c := range r.clients {
		switch {
		case waiting(c):
			r.control.Lose(c.unanswered(), errors.New("no reply had arrived when the run ended"))
		case !c.probe && (c.state == clientOpening || c.state == clientResuming):
			r.note("a client was still connecting when the run ended", 1)
		}
	}
}

// audit verifies that the servers still have every change that they have confirmed. Errors may have kept the phases from noticing a loss.
func (r *runner) audit(ctx context.Context) error {
	const window = 1024
	r.startStage("verifying", 0)
	for _, n := range r.byPath {
		n.data.proven = n.data.latest
		if n.dir != nil {
			n.dir.changes.proven = n.dir.changes.latest
		}
	}
	if err := r.syncServers(ctx); err != nil {
		return err
	}
	c := r.probes()[0]
	for _, n := range r.byPath {
		if n.suspect || n.data.proven > 0 || n.dir != nil && n.dir.changes.proven > 0 {
			r.sendInternal(c, request{op: auditOp, node: n})
		}
		if r.busy >= window {
			if err := r.drain(ctx); err != nil {
				return err
			}
		}
	}
	return r.drain(ctx)
}

// checkAudit verifies the Stat of a node at the end of the run.
func checkAudit(n *node, stat []byte) error {
	if version := statInt(stat, statVersion); version < n.data.proven {
		return fmt.Errorf("an acknowledged write is lost: %s has version %d, want at least %d", n.path, version, n.data.proven)
	}
	if n.dir == nil {
		return nil
	}
	if changes := statInt(stat, statCversion) - int32(n.dir.initial); changes < n.dir.changes.proven {
		return fmt.Errorf("an acknowledged write is lost: the children of %s have changed %d times, want at least %d",
			n.path, changes, n.dir.changes.proven)
	}
	return nil
}
