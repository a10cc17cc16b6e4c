package prep

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The memory limit applies to the tree's accounted size plus the estimated growth of the transactions that are proposed but not applied.
// Only prep enforces it: a committed transaction is always applied, whatever the limit of the server that applies it.
//
// A reserve above the limit keeps locks, elections and service discovery working. Small ephemeral nodes may use all of it. Small
// containers, which recipes create as parents, and the write that crosses the limit may use the first half.
//
// A session gets more of the reserve only while its ephemeral nodes take at most half as much as remains free. One that leaks nodes
// therefore leaves about two thirds to the others, and gets none if it has filled the tree. Likewise, it gets more only while the
// other sessions of its user hold at most as much as remains free.
//
// A quota on bytes counts only values, as in ZooKeeper. A subtree whose names and nodes take more than both that quota and a tenth of the
// limit may not create ordinary nodes or unusually long names in the last tenth, which remains for its neighbors.

const (
	reserveShare  = 20      // the reserve is the limit divided by this number
	neighborShare = 10      // likewise, the part that remains for the neighbors of a subtree
	maxUsualName  = 255     // bytes; the names of locks are shorter
	maxSmallNode  = 4 << 10 // bytes; larger nodes may not use the reserve
)

// growth is a change of the tree's size in bytes, by the kind of node that causes it.
type growth struct{ ordinary, container, ephemeral int64 }

func (g growth) total() int64 { return g.ordinary + g.container + g.ephemeral }

func (g growth) plus(o growth) growth {
	return growth{g.ordinary + o.ordinary, g.container + o.container, g.ephemeral + o.ephemeral}
}

// memoryLedger tracks the growth that the tree does not show yet.
type memoryLedger struct {
	request   growth // of the request that is being validated
	holder    holder // of that request
	unapplied int64  // sum of proposals
	proposals engine.FIFO[proposedGrowth]
	borrowers borrowers
}

// holder describes the session for which a request adds or enlarges ephemeral nodes. The tree does not count memory by session, so its
// other nodes are assumed to be as large as those of the request.
type holder struct {
	otherNodes, nodeBytes int64
	overhead              int64 // the memory of a subtree without its values, in bytes; 0 unless it exceeds the subtree's quota
	longName, lowered     bool  // the request adds a long name to such a subtree; it may not use the last tenth
}

type proposedGrowth struct {
	zxid  messages.Zxid
	bytes int64
}

// propose assigns the growth of the current request to its transaction.
func (l *memoryLedger) propose(zxid messages.Zxid) {
	if bytes := l.request.total(); bytes != 0 {
		l.proposals.Add(proposedGrowth{zxid, bytes})
		l.unapplied += bytes
	}
	l.request = growth{}
}

// applied removes the proposals up to zxid.
func (l *memoryLedger) applied(zxid messages.Zxid) {
	for l.proposals.Len() > 0 && l.proposals.First().zxid <= zxid {
		l.unapplied -= l.proposals.First().bytes
		l.proposals.Drop(1)
	}
}

// withdraw removes the proposals after zxid.
func (l *memoryLedger) withdraw(zxid messages.Zxid) {
	items := l.proposals.Items()
	n := len(items)
	for ; n > 0 && items[n-1].zxid > zxid; n-- {
		l.unapplied -= items[n-1].bytes
	}
	l.proposals.Cut(n)
}

// nodeGrowth returns the growth if the node at path changes from the state old to the state next. Either may be a node that does not exist.
func (p *Processor) nodeGrowth(path string, old, next *record) growth {
	if p.opts.MemoryLimit == nil {
		return growth{}
	}
	name := len(messages.BaseName(path))
	var before, after int64
	if old.exists {
		before = tree.NodeMemory(name, old.data, old.owner)
	}
	if next.exists {
		after = tree.NodeMemory(name, next.data, next.owner) + p.pending.tree.ACLGrowth(old.acl, next.acl)
	}
	switch {
	case !next.exists || after > maxSmallNode:
	case next.owner.IsEphemeral():
		return growth{ephemeral: after - before}
	case next.owner == messages.ContainerOwner:
		return growth{container: after - before}
	}
	return growth{ordinary: after - before}
}

// chargeMemory adds the change of a node to the current request, and returns an error code if the limit does not allow the request. It
// must be the last check of an operation. The operations of a multi are checked together, by a call of checkMemory after the last one.
func (p *Processor) chargeMemory(r *messages.Request, path string, old, next *record) messages.ErrCode {
	if p.managesQuota(r, path) { // a quota is the remedy for a full tree
		return messages.ErrOK
	}
	g := p.nodeGrowth(path, old, next)
	p.memory.request = p.memory.request.plus(g)
	if g.ephemeral > 0 {
		others, _ := p.pending.ephemeralUse(next.owner.Session())
		if old.exists {
			others--
		}
		h := &p.memory.holder
		h.otherNodes = max(h.otherNodes, others)
		h.nodeBytes = max(h.nodeBytes, tree.NodeMemory(len(messages.BaseName(path)), next.data, next.owner), g.ephemeral)
	}
	if p.pending.inMulti {
		return messages.ErrOK
	}
	return p.checkMemory(r)
}

// creditMemory subtracts a deleted node from the growth of the current request.
func (p *Processor) creditMemory(path string, node *record) {
	p.memory.request = p.memory.request.plus(p.nodeGrowth(path, node, &record{}))
}

// checkMemory returns an error code if the limit does not allow the growth of the current request. The code is ErrOutOfMemory, which
// rejectForMemory replaces before the result leaves prep.
func (p *Processor) checkMemory(r *messages.Request) messages.ErrCode {
	g := p.memory.request
	if g.total() <= 0 || fromServer(r) || messages.IsUserStore(r.Identities) { // the server's own tables are small, and needed in a flood
		return messages.ErrOK
	}
	t, limit := p.pending.tree, p.opts.MemoryLimit()
	p.memory.applied(t.LastZxid()) // the tree can be ahead of the last call of Applied
	used, reserve := t.MemorySize()+p.memory.unapplied, limit/reserveShare
	h := &p.memory.holder
	if p.memory.borrowers.loans != nil && used < limit-2*limit/neighborShare {
		p.memory.borrowers = borrowers{}
	}
	h.lowered = h.overhead > limit/neighborShare && (g.ordinary > 0 || h.longName)
	if h.lowered {
		limit -= limit / neighborShare
	}
	excess := used + g.total() - limit
	if limit == 0 || excess <= 0 {
		return messages.ErrOK
	}
	user := loginOf(r, g)
	held := p.memory.borrowers.others(user, r.Session, p.pending)
	withinShare := max(2*h.otherNodes*h.nodeBytes, held.bytes) <= reserve-excess
	var allowed bool
	switch {
	case g.ordinary > 0:
		allowed = used < limit && excess <= reserve/2
	case g.ordinary+g.container > 0:
		allowed = excess <= reserve/2 && withinShare
	default: // the second condition keeps some locks available in a tree that is far above a newly set limit
		claimed := (int64(t.EphemeralCount()) + 2*h.otherNodes + held.count) * maxSmallNode
		allowed = withinShare || claimed+max(p.memory.unapplied, 0)+g.total() <= reserve
	}
	if allowed {
		p.memory.borrowers.add(user, r.Session, g.ephemeral, h)
		return messages.ErrOK
	}
	return messages.ErrOutOfMemory
}

// rejectForMemory gives a rejection by the memory limit the form in which it travels to the client's server, and reports it.
func (p *Processor) rejectForMemory(r *messages.Request, c *messages.Completion) {
	stage.RejectForMemory(c)
	if limit := p.opts.MemoryLimit(); p.overLimit != nil && p.memory.holder.lowered {
		p.overLimit(r, fmt.Errorf("a subtree whose nodes and names exceed its byte quota may not use the last 10%% of the memory limit of %s",
			text.FormatSize(limit)))
	} else if p.overLimit != nil {
		p.overLimit(r, fmt.Errorf("%w: the limit is %s", stage.ErrMemoryLimit, text.FormatSize(limit)))
	}
}

// firstGrowing remembers the first operation of a multi after which the multi has grown the tree for the rest of its operations. That
// operation is reported as the failed one. The arguments are the result so far and the index of the operation that was just validated.
func (p *Processor) firstGrowing(first, validated int) int {
	if p.memory.request.total() <= 0 {
		return validated + 1
	}
	return first
}
