package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// consumerSnapshot is the progress of a snapshot for a Consumer.
//
// An image of one zxid would have to keep every node that changes while the consumer is slow. The snapshot therefore reads the nodes
// from the live tree as the consumer accepts them, and then repeats from the log the commits that it has overlapped with. Each change
// contains the complete value or ACL, so the consumer's copy is exact after the last of these commits.
//
// The position node contains snapshotText until the consumer has accepted the end, so any new run starts the snapshot again.
type consumerSnapshot struct {
	scan     *tree.Scan    // nil before the first read
	from, to messages.Zxid // the zxids of the tree at the first and at the latest read
	scanned  bool          // all nodes have been queued
}

// readSnapshot fills the empty queue with the next nodes, on the runner's goroutine.
func (p *consumerPlace) readSnapshot() {
	r, lender, notify := p.run, p.a.borrowTree(), p.notifier()
	r.busy = true
	s, read, now := *r.snapshot, &commitQueue{root: p.root, timelines: r.queue.timelines}, p.a.env.Clock.WallMs()
	p.a.runner.do(callOther, func() ([]Item, error) {
		for !s.scanned && read.lessThanBatch() {
			lent := false
			lender.Read(func(t *tree.Tree) {
				s.read(t, read, now)
				lent = true
			})
			if !lent || r.ctx.Err() != nil { // the pipeline or the run has ended
				return nil, nil //nolint:nilerr // that is no failure of the stage
			}
		}
		notify(func() {
			r.busy, r.snapshot = false, &s
			r.queue.extend(read)
		})
		return nil, nil
	})
}

// snapshotRemedy is the advice for a snapshot that keeps failing. Retries use the queued copies, so repairing a node is not enough.
func (p *consumerPlace) snapshotRemedy() string {
	return "if a node is the cause, repair it and run: troupe cli set " + positionPath(p.a.stage.ID) + " " + snapshotText
}

// restartSnapshotIfRequested starts the snapshot again if a client has written the position node in txn. The node's text cannot show such
// a write, because this server writes the same text after every batch.
func (p *consumerPlace) restartSnapshotIfRequested(txn *messages.Proposal) {
	r := p.run
	if r == nil || r.snapshot == nil || r.snapshot.scan == nil || txn.Header.Session == 0 {
		return
	}
	path := positionPath(p.a.stage.ID)
	if slices.ContainsFunc(TxnChanges(txn), func(c Change) bool { return c.Op == messages.OpSetData && c.Path == path }) {
		p.start(r.self)
	}
}

// read takes one short step, and adds the nodes that it finds to q.
func (s *consumerSnapshot) read(t *tree.Tree, q *commitQueue, nowMs int64) {
	if s.scan == nil {
		s.scan, s.from = t.NewScan(q.root), t.LastZxid()
		q.push(Commit{Zxid: s.from, TimeMs: nowMs, SnapshotStart: true}, 0)
	}
	q.end, s.to = s.from, t.LastZxid()
	s.scanned = !s.scan.Next(t, func(n tree.Node) bool {
		path, owner := n.Path(), n.Owner()
		if messages.HasPathPrefix(path, consumersPath) || messages.IsUserStoreACL(n.ACL()) { // commits omit these nodes too
			return true
		}
		c := Change{
			Op: messages.OpCreate, Path: path, Data: messages.WithoutSecrets(path, n.Data()), ACL: n.ACL(), Version: n.Version(),
			Ephemeral: owner.IsEphemeral(), Container: owner.IsContainer(), TTL: ttl(owner.TTL()),
		}
		q.push(Commit{Zxid: s.from, TimeMs: nowMs, Changes: []Change{c}}, len(path)+len(c.Data))
		return q.lessThanBatch()
	})
}
