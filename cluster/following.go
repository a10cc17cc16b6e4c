package cluster

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	zkdata "github.com/troupekeeper/troupe/persistence/zookeeper"
)

// comparison checks this server's tree against the digests that ZooKeeper reports for its own.
type comparison struct {
	checker *zkdata.Checker // nil if digests are ignored
	sums    *zookeeper.Sums
	zxid    messages.Zxid // the transaction being applied
	body    messages.TxnBody
}

// compareWithZooKeeper checks a tree against ZooKeeper's digest, and returns the settings with which a pipeline repeats that after each
// transaction.
func (m *member) compareWithZooKeeper(t *tree.Tree, task peer.PreparePipeline) (*stage.ZooKeeper, error) {
	c := &comparison{sums: task.Sums}
	if !m.Follow.IgnoreDigests {
		c.checker = zkdata.NewChecker(t)
	}
	differ := func(err error) { m.post(peer.ZooKeeperDiffers{Generation: task.Generation, Err: err}) }
	return &stage.ZooKeeper{Server: m.Follow.ZooKeeper.Self, Compare: c, Differ: differ}, c.begin(t.LastZxid(), task.Fresh)
}

// begin checks the tree in its current state; zxid is its last transaction. The leader may have mispredicted that digest because of
// earlier transactions. If the tree is a fresh copy, copying it again would not help, so the next digests decide.
func (c *comparison) begin(zxid messages.Zxid, fresh bool) error {
	digest, ok := c.sums.Take(zxid)
	switch {
	case !ok || c.checker == nil || c.checker.Accepts(digest):
	case fresh:
		c.checker.Assume(digest)
	default:
		return peer.DigestError{Zxid: zxid}
	}
	return nil
}

// Before implements stage.TreeComparison.
func (c *comparison) Before(h *messages.TxnHeader, body messages.TxnBody) {
	if c.zxid, c.body = h.Zxid, body; c.checker != nil {
		c.checker.Before(h, body)
	}
}

// After implements stage.TreeComparison.
func (c *comparison) After() error {
	digest, ok := c.sums.Take(c.zxid)
	if c.checker == nil {
		return nil
	}
	if c.checker.After(); !ok || c.checker.Accepts(digest) {
		return nil
	}
	return peer.DigestError{Zxid: c.zxid, Path: pathOf(c.body)}
}

// pathOf returns the first path that a transaction changes.
func pathOf(body messages.TxnBody) string {
	if b, ok := body.(*messages.CloseSessionTxn); ok && len(b.Paths) > 0 {
		return b.Paths[0]
	}
	return messages.TxnPath(body)
}
