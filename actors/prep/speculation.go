package prep

import "github.com/troupekeeper/troupe/messages"

// A custom stage BeforeProposal may reject a transaction that prep has found valid. Everything that prep has validated
// behind that transaction is void then, because it was validated on top of it. So prep validates a batch speculatively: it
// waits for the stages' answer to all of it, and then either accepts the batch, or undoes all of it and validates it again
// with the rejected requests marked as rejected.

// speculation remembers the overlay as it was before.
type speculation struct {
	mark     int
	nodes    []undoStep
	sessions []undoSession
}

type undoSession struct {
	id    messages.SessionID
	old   sessionState
	known bool
}

func (t *speculation) session(id messages.SessionID, all map[messages.SessionID]sessionState) {
	old, known := all[id]
	t.sessions = append(t.sessions, undoSession{id, old, known})
}

// speculate begins a speculation.
func (p *pending) speculate() { p.speculation = &speculation{mark: p.queue.Len()} }

// accept ends it; withdraw ends it and undoes what has been entered since. Nothing may be trimmed in between.
func (p *pending) accept() { p.speculation = nil }

func (p *pending) withdraw() {
	t := p.speculation
	p.speculation = nil
	for i := len(t.nodes) - 1; i >= 0; i-- {
		p.pace.work()
		p.restore(&t.nodes[i])
	}
	for i := len(t.sessions) - 1; i >= 0; i-- {
		if s := t.sessions[i]; s.known {
			p.sessions[s.id] = s.old
		} else {
			delete(p.sessions, s.id)
		}
	}
	p.forgetSince(t.mark)
}

// savepoint is the rest of the processor's state before a speculation.
type savepoint struct {
	last     messages.Zxid
	epoch    uint32
	ensemble ensembleState
	endings  []ending
}

// speculate begins a speculation. Everything that was decided before must have been flushed.
func (p *Processor) speculate() savepoint {
	if len(p.proposals)+len(p.rejected)+len(p.rejectedRemote)+len(p.syncs) > 0 {
		panic("prep: speculation started before earlier results were flushed")
	}
	p.pending.speculate()
	t := savepoint{last: p.last, epoch: p.epoch, endings: p.endings}
	if p.ensemble != nil {
		t.ensemble = *p.ensemble
	}
	return t
}

// accept keeps what was validated.
func (p *Processor) accept() { p.pending.accept() }

// withdraw undoes it.
func (p *Processor) withdraw(t savepoint) {
	p.pending.withdraw()
	p.last, p.epoch, p.endings = t.last, t.epoch, t.endings
	p.discarded = min(p.discarded, t.last)
	p.inFlight.withdraw()
	p.memory.withdraw(t.last)
	if p.ensemble != nil {
		*p.ensemble = t.ensemble
	}
	p.proposals, p.rejected, p.rejectedRemote, p.syncs = nil, nil, nil, nil
	p.beyondQuota, p.exceededQuotas = nil, nil
}

// acceptedTxns lists the transactions that prep has proposed and the tree has not applied yet. Custom stages read slices of the list on
// other goroutines, so an element is never overwritten. A nil *acceptedTxns records nothing.
type acceptedTxns struct{ list []messages.Proposal }

func (t *acceptedTxns) add(proposals []messages.Proposal) {
	if t != nil {
		t.list = append(t.list, proposals...)
	}
}

// trim removes the transactions up to the given zxid.
func (t *acceptedTxns) trim(applied messages.Zxid) {
	if t == nil {
		return
	}
	for len(t.list) > 0 && t.list[0].Header.Zxid <= applied {
		t.list = t.list[1:]
	}
	if len(t.list) == 0 {
		t.list = nil
	}
}
