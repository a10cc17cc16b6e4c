package commit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Processor decides when a request of this server's clients goes on to the final stage. Two routes meet in it: all requests,
// in the order of their session, and the outcomes of writes, in zxid order. The request id (messages.RequestID) connects the
// two.
//
//   - A request that waits for nothing passes at once. A read waits only while a write of its own session is in
//     flight.
//   - A committed transaction passes in zxid order, together with the request that it belongs to and the reads behind
//     that request.
//   - A rejected write passes after all transactions that were proposed before it, and before the next one, so its client sees the state
//     that explains the rejection. See actors/stage/rejection.go.
//   - Pings never wait, not even for replies to earlier requests: a slow disk must not look like a dead server.
type Processor struct {
	last      messages.Zxid // the last transaction that has passed
	sessions  map[messages.SessionID]*sessionQueue
	byRequest requestIndex           // the queues that hold requests with an id
	early     []*messages.Completion // outcomes that came before the transactions they have to follow, by zxid
	due       []messages.RequestID   // rejections of the state at last that wait for an earlier sync or a linearizable read
	idle      []*sessionQueue        // empty queues, to be used by the next sessions
	out       *messages.Deliveries   // nil: no batch has been begun
	lastOut   int                    // size of the last batch, for the capacity of the next one
	tally     tally

	epoch        uint32 // of the leader whose completions arrive
	overtookSync bool   // a commit has completed a sync before the leader did; the actor resets it

	// The connections that were given up since the last catch-up, and those of them that the request processor does not know of.
	abandoned      map[messages.ConnID]bool
	newlyAbandoned []failover.AbandonedConn
	reconnects     []*messages.Revalidate // see withdrawAnswers; the actor takes them
	sameLeader     bool                   // the last catch-up has found the same leader again
}

// sessionQueue holds one session's requests from its oldest request in flight on. The first one always has a request id.
type sessionQueue struct {
	session messages.SessionID
	batch   int64 // in which a request of it last got its outcome
	engine.FIFO[queuedRequest]
}

// At most maxIdleQueues empty queues are kept, each with room for at most maxIdleRoom requests.
const (
	maxIdleQueues = 256
	maxIdleRoom   = 64
)

type queuedRequest struct {
	request messages.Request
	outcome *messages.Completion // how the request was completed without a transaction, if that is known before its turn
	sent    int64                // as in messages.Requests

	failovers   int                   // leaders that failed while it waited
	provisional *provisionalRejection // nil if the leader has sent none
}

// New makes the commit processor of a server whose tree is at the zxid last.
func New(last messages.Zxid) *Processor {
	return &Processor{
		last:     last,
		sessions: map[messages.SessionID]*sessionQueue{},
		tally:    tally{metrics: &engine.Metrics{}, batch: 1},
	}
}

// Measure makes the processor count in m what it does.
func (c *Processor) Measure(m *engine.Metrics) { c.tally.metrics = m }

// Report ends a batch for the metrics.
func (c *Processor) Report() { c.tally.report(c.byRequest.count) }

// Came notes when the message that is handled next came, and when it was sent, in monotonic microseconds. It is for metrics alone.
func (c *Processor) Came(now, sent int64) { c.tally.now, c.tally.sent = now, sent }

// Submit takes requests of this server's clients. Those with a request id wait for an outcome.
func (c *Processor) Submit(items []messages.Request) {
	c.begin(len(items))
	before := len(c.out.Items)
	for i := range items {
		r := &items[i]
		if r.Ticket == 0 {
			if len(c.sessions) == 0 || r.Op == messages.OpPing {
				c.out.Items = append(c.out.Items, messages.Delivery{Request: *r})
				continue
			}
			q := c.sessions[r.Session]
			if q == nil {
				c.out.Items = append(c.out.Items, messages.Delivery{Request: *r})
				continue
			}
			q.Add(queuedRequest{request: *r, sent: c.tally.sent})
			c.tally.queued(q, true)
			continue
		}
		q := c.queue(r.Session)
		q.Add(queuedRequest{request: *r, sent: c.tally.sent})
		c.tally.queued(q, false)
		c.byRequest.add(r.Ticket, q)
	}
	c.tally.passes(len(c.out.Items) - before)
}

// begin makes a batch for n requests if there is none.
func (c *Processor) begin(n int) {
	if c.out == nil {
		c.out = messages.NewDeliveries(engine.BatchCap(c.lastOut, n))
	}
}

// queue finds or makes the queue of a session.
func (c *Processor) queue(session messages.SessionID) *sessionQueue {
	if q := c.sessions[session]; q != nil {
		return q
	}
	var q *sessionQueue
	if last := len(c.idle) - 1; last >= 0 {
		q, c.idle = c.idle[last], c.idle[:last]
	} else {
		q = &sessionQueue{}
	}
	q.session = session
	c.sessions[session] = q
	return q
}

// Committed takes transactions in zxid order. It panics if there is a gap: that is a broken invariant.
func (c *Processor) Committed(items []messages.Proposal) {
	c.begin(len(items))
	local := 0
	for i := range items {
		p := &items[i]
		if !p.Header.Zxid.Follows(c.last) {
			panic(fmt.Sprintf("commit: transaction %v does not directly follow %v", p.Header.Zxid, c.last))
		}
		if len(c.due) > 0 {
			c.releaseDue()
		}
		c.last = p.Header.Zxid
		if c.pass(p) {
			local++
		}
		if len(c.early) > 0 {
			c.releaseEarly()
		}
	}
	c.tally.applies(len(items), local)
}

// pass lets a transaction through, and tells whether a client of this server waits for it.
func (c *Processor) pass(p *messages.Proposal) (local bool) {
	q := c.byRequest.get(p.Ticket)
	if p.Ticket == 0 || q == nil {
		c.out.Items = append(c.out.Items, messages.Delivery{Proposal: p})
		return false
	}
	c.answerOvertaken(q, p.Ticket)
	if head := q.First(); head.request.Ticket != p.Ticket {
		panic(fmt.Sprintf("commit: transaction %v belongs to request %d, but session %v waits for request %d",
			p.Header.Zxid, p.Ticket, q.session, head.request.Ticket))
	}
	c.out.Items = append(c.out.Items, messages.Delivery{Request: q.First().request, Proposal: p})
	c.advance(q)
	return true
}

// releaseDue answers the rejections that must precede the next committed transaction. That transaction was proposed after their writes
// had reached prep, so it also completes the syncs and linearizable reads before those writes.
func (c *Processor) releaseDue() {
	for _, request := range c.due {
		if q := c.byRequest.get(request); q != nil {
			c.answerOvertaken(q, request)
			c.settle(q)
		}
	}
	c.due = c.due[:0]
}

// answerOvertaken answers the syncs and linearizable reads that stand before a write of their session, and the rejected writes between
// them. These reads wait for a proof that the leader still leads, and a quorum that acknowledged a later proposal is such a proof.
func (c *Processor) answerOvertaken(q *sessionQueue, request messages.RequestID) {
	for q.Len() > 0 && q.First().request.Ticket != request {
		outcome := q.First().outcome
		if op := q.First().request.Op; outcome == nil && op != messages.OpSync && !op.IsRead() {
			return
		}
		if outcome == nil {
			outcome = &messages.Completion{After: c.last}
			c.overtookSync = c.overtookSync || q.First().request.Op == messages.OpSync
		}
		c.out.Items = append(c.out.Items, messages.Delivery{Request: q.First().request, Refusal: outcome})
		c.drop(q)
	}
}

// Completed takes the outcomes of requests that became no transaction. A later outcome replaces that of a request that still waits.
func (c *Processor) Completed(items []messages.Completion) {
	c.begin(len(items))
	for i := range items {
		r := &items[i]
		q := c.byRequest.get(r.Ticket)
		if q == nil {
			c.noteProvisional(*r) // otherwise the server itself has made the request, and no client waits
			continue
		}
		q.find(r.Ticket).outcome = r
		if r.After <= c.last {
			c.reached(q, r)
			continue
		}
		at := len(c.early)
		for at > 0 && c.early[at-1].After > r.After {
			at--
		}
		c.early = slices.Insert(c.early, at, r)
	}
	c.due = slices.DeleteFunc(c.due, func(id messages.RequestID) bool { return c.byRequest.get(id) == nil })
}

// reached handles an outcome whose preceding transactions have all passed.
func (c *Processor) reached(q *sessionQueue, outcome *messages.Completion) {
	c.settle(q)
	if stage.RejectionHasPlace(outcome) && c.byRequest.get(outcome.Ticket) != nil {
		c.due = append(c.due, outcome.Ticket)
	}
}

// find returns the waiting request with an id that the index has for this queue.
func (q *sessionQueue) find(request messages.RequestID) *queuedRequest {
	items := q.Items()
	for i := range items {
		if items[i].request.Ticket == request {
			return &items[i]
		}
	}
	panic(fmt.Sprintf("commit: request %d is not in the queue of session %v", request, q.session))
}

// releaseEarly answers the rejected writes whose preceding transactions have all passed by now. The earlier writes of the
// session have passed as well, so the rejected one is at the head of its queue, or only syncs stand before it.
func (c *Processor) releaseEarly() {
	n := 0
	for n < len(c.early) && c.early[n].After <= c.last {
		if q := c.byRequest.get(c.early[n].Ticket); q != nil {
			c.reached(q, c.early[n])
		}
		n++
	}
	if c.early = c.early[n:]; len(c.early) == 0 {
		c.early = nil
	}
}

// advance drops the head of a queue and answers what waited only for it.
func (c *Processor) advance(q *sessionQueue) {
	c.drop(q)
	c.settle(q)
}

// settle answers the requests at the head whose outcome is known and may be told. One may have waited for a sync before it.
func (c *Processor) settle(q *sessionQueue) {
	for q.Len() > 0 && q.First().outcome != nil && q.First().outcome.After <= c.last {
		c.out.Items = append(c.out.Items, messages.Delivery{Request: q.First().request, Refusal: q.First().outcome})
		c.drop(q)
	}
}

// drop removes the head and lets the reads behind it pass, up to the next request that waits for an outcome.
func (c *Processor) drop(q *sessionQueue) {
	items, n := q.Items(), 1
	c.byRequest.remove(items[0].request.Ticket)
	for n < len(items) && items[n].request.Ticket == 0 {
		c.out.Items = append(c.out.Items, messages.Delivery{Request: items[n].request})
		n++
	}
	c.tally.drops(len(c.sessions), q, items[1:n])
	q.Drop(n)
	if q.Len() > 0 {
		return
	}
	delete(c.sessions, q.session)
	if len(c.idle) < maxIdleQueues && cap(q.All) <= maxIdleRoom {
		c.idle = append(c.idle, q)
	}
}

// Flush returns what has passed since the last call.
func (c *Processor) Flush() messages.Outbox {
	if c.out == nil || len(c.out.Items) == 0 {
		return nil // an unused buffer stays for the next batch
	}
	batch := c.out
	c.lastOut = len(batch.Items)
	c.out = nil
	return messages.Outbox{}.To(messages.SlotNext, batch)
}

// Waiting is how many sessions have a request in flight.
func (c *Processor) Waiting() int { return len(c.sessions) }

// Resubmit lists the requests that wait for an outcome in the order in which they came, for the prep processor of a new
// leader. Requests of connections that have ended are rejected instead, except for the ends of sessions: nobody waits for
// their answers, and their client may have gone on at another server. The new leader doesn't know that, and would let an old
// request happen behind a newer one.
func (c *Processor) Resubmit(alive func(messages.ConnID) bool) []messages.Request {
	items := make([]messages.Request, 0, c.byRequest.count)
	for _, q := range c.sessions {
		for _, item := range q.Items() {
			switch r := item.request; {
			case r.Ticket == 0 || item.outcome != nil:
			case r.Op == messages.OpReattach:
				items = append(items, stage.Barrier(&r))
			default:
				items = append(items, r)
			}
		}
	}
	slices.SortFunc(items, func(a, b messages.Request) int { return cmp.Compare(a.Ticket, b.Ticket) })
	var ended []messages.Completion
	items = slices.DeleteFunc(items, func(r messages.Request) bool {
		if r.Conn == 0 || r.Op == messages.OpCloseSession || alive(r.Conn) {
			return false
		}
		ended = append(ended, messages.Completion{Ticket: r.Ticket, Err: messages.ErrSessionMoved})
		return true
	})
	c.Completed(ended)
	return items
}
