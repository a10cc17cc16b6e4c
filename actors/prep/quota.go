package prep

import "github.com/troupekeeper/troupe/messages"

// checkQuota checks whether the subtree of the deepest quota above path may grow by count nodes and bytes of data. It
// belongs to prep and to no stage before or behind it: only prep knows what is in flight and the size that a set replaces,
// and ZooKeeper's clients rely on the order of this check among the others.
func (p *Processor) checkQuota(path string, count, bytes int64) messages.ErrCode {
	q, ok := p.pending.tree.Quota(path)
	if !ok || messages.HasPathPrefix(path, messages.SystemPath) { // any client can set a quota, which must not block the state of stages
		return messages.ErrOK
	}
	inFlight := p.pending.quotas[q.Root]
	usedCount, usedBytes := q.UsedCount+inFlight.count+count, q.UsedBytes+inFlight.bytes+bytes
	if count > 0 {
		if p.opts.EnforceQuota && over(usedCount, q.CountHard) {
			p.beyondQuota = append(p.beyondQuota, path)
			return messages.ErrQuotaExceeded
		}
		p.warnQuota(q.Root, "count", usedCount, q.Count)
	}
	if bytes != 0 {
		if p.opts.EnforceQuota && over(usedBytes, q.BytesHard) {
			p.beyondQuota = append(p.beyondQuota, path)
			return messages.ErrQuotaExceeded
		}
		p.warnQuota(q.Root, "bytes", usedBytes, q.Bytes)
	}
	return messages.ErrOK
}

// quotasOutdated reports whether a proposal may change a quota. Limits and usage come from the tree, so later requests must wait until the
// tree has applied it. If the request with that zxid has failed, the wait ends with the last proposal.
func (p *Processor) quotasOutdated() bool { return min(p.quotaChange, p.last) > p.applied }

func over(used, limit int64) bool { return limit >= 0 && used > limit }

func (p *Processor) warnQuota(root, what string, used, limit int64) {
	if p.overQuota != nil && over(used, limit) {
		p.overQuota(root, what, used, limit)
	}
}

// chargeQuota notes what the proposal adds or takes away, until the tree has counted it. What it takes away makes room at
// once, because every later proposal happens only if this one does, and because a follower may have told a client of a
// delete that this server's own tree doesn't have yet. Within a multi it makes no room, as in ZooKeeper.
func (p *Processor) chargeQuota(path string, count, bytes int64) {
	if p.opts.EnforceQuota && messages.HasPathPrefix(path, messages.QuotaPath) {
		p.quotaChange = p.zxid
	}
	if count == 0 && bytes == 0 {
		return
	}
	if q, ok := p.pending.tree.Quota(path); ok {
		p.pending.account(q.Root, usage{count: count, bytes: bytes}, p.zxid)
	}
}
