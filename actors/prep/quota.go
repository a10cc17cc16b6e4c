package prep

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// checkQuota checks whether the subtree of the deepest quota above path may grow by count nodes and bytes of data. It
// belongs to prep and to no stage before or behind it: only prep knows what is in flight and the size that a set replaces,
// and ZooKeeper's clients rely on the order of this check among the others. The first result is for chargeQuota, and may be nil.
func (p *Processor) checkQuota(path string, count, bytes int64) (*usage, messages.ErrCode) {
	if count == 0 && bytes == 0 {
		return nil, messages.ErrOK
	}
	q, ok := p.pending.tree.Quota(path)
	if !ok || messages.HasPathPrefix(path, messages.SystemPath) { // any client can set a quota, which must not block the state of stages
		return nil, messages.ErrOK
	}
	inFlight := p.pending.quotas[q.Root]
	if inFlight == nil {
		if len(p.pending.quotas) > maxKept && p.pending.queue.Len() == 0 { // no change points to an entry
			clear(p.pending.quotas)
		}
		inFlight = &usage{}
		p.pending.quotas[q.Root] = inFlight
	}
	usedCount, usedBytes := q.UsedCount+inFlight.count+count, q.UsedBytes+inFlight.bytes+bytes
	if count > 0 {
		if p.opts.EnforceQuota && over(usedCount, q.CountHard) {
			return nil, p.rejectForQuota(q.Root, path)
		}
		p.warnQuota(q.Root, "count", usedCount, q.Count)
		name := int64(len(messages.BaseName(path)))
		overhead := usedCount*tree.NodeMemory(0, 0, 0) + q.NameBytes + inFlight.names + name
		if h := &p.memory.holder; p.opts.EnforceQuota && over(overhead, q.BytesHard) {
			h.overhead, h.longName = max(h.overhead, overhead), h.longName || name > maxUsualName
		}
	}
	if bytes > 0 { // unlike in ZooKeeper, a value may shrink in a subtree that is above its limit
		if p.opts.EnforceQuota && over(usedBytes, q.BytesHard) {
			return nil, p.rejectForQuota(q.Root, path)
		}
		p.warnQuota(q.Root, "bytes", usedBytes, q.Bytes)
	}
	return inFlight, messages.ErrOK
}

func (p *Processor) rejectForQuota(root, path string) messages.ErrCode {
	p.beyondQuota = append(p.beyondQuota, path)
	p.exceededQuotas = append(p.exceededQuotas, root)
	return messages.ErrQuotaExceeded
}

func over(used, limit int64) bool { return limit >= 0 && used > limit }

func (p *Processor) warnQuota(root, what string, used, limit int64) {
	if p.overQuota != nil && over(used, limit) {
		p.overQuota(root, what, used, limit)
	}
}

// chargeQuota notes what the proposal adds or takes away, until the tree has counted it. What it takes away makes room at
// once, because every later proposal happens only if this one does, and because a follower may have told a client of a
// delete that this server's own tree doesn't have yet. Within a multi it makes no room, as in ZooKeeper.
func (p *Processor) chargeQuota(q *usage, path string, count, bytes int64) {
	if p.opts.EnforceQuota && strings.HasPrefix(path, messages.QuotaPath) {
		p.noteQuotaChange(path)
	}
	if q != nil {
		p.pending.account(&pendingChange{zxid: p.zxid, quota: q, usage: usage{count, bytes, count * int64(len(messages.BaseName(path)))}})
	}
}

// quotaChanges describes the changes of enforced quotas that the tree may not have applied. Limits and usage come from the tree, so a write
// that such a quota may count has to wait for them.
type quotaChanges struct {
	last    messages.Zxid
	prefix  string // that the paths with these quotas have in common
	blocked bool   // a request waits
}

// quotasOutdated reports whether a change of a quota is pending. If its request has failed, that ends with the last proposal.
func (p *Processor) quotasOutdated() bool { return min(p.quotaChanges.last, p.last) > p.applied }

func (p *Processor) noteQuotaChange(path string) {
	name, q := messages.BaseName(path), &p.quotaChanges
	root, inside := strings.CutPrefix(messages.ParentPath(path), messages.QuotaPath)
	if !inside || (name != messages.QuotaLimitNode && name != messages.QuotaStatNode) {
		return
	}
	if q.last <= p.applied {
		q.prefix = strings.Clone(root)
	}
	for !strings.HasPrefix(root, q.prefix) {
		q.prefix = q.prefix[:len(q.prefix)-1]
	}
	q.last = p.zxid
}

// waitsForQuota reports whether a request must wait for the pending changes of quotas, and makes the processor Crowded if so.
func (p *Processor) waitsForQuota(r *messages.Request) bool {
	q := &p.quotaChanges
	q.blocked = p.quotasOutdated() && r.Op.IsWrite() && r.Op != messages.OpCreateSession && r.Op != messages.OpReconfig
	if op := r.Op.Base(); q.blocked && (op == messages.OpCreate || op == messages.OpSetData || op == messages.OpDelete) {
		path := jute.PeekPath(r.Body)
		q.blocked = strings.HasPrefix(path, q.prefix) && !messages.HasPathPrefix(path, messages.SystemPath)
	}
	return q.blocked
}
