package tree

import (
	"bytes"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// ConfigNode is a copy of /zookeeper/config in a running ensemble: its data, counters and ACL. It also holds the mark of the ensemble's
// last recovery from quorum loss, which is nil if there was none.
type ConfigNode struct {
	record   NodeRecord
	acl      []messages.ACL
	recovery []byte
}

// ConfigNode returns a copy of /zookeeper/config, which remains valid when the tree changes.
func (t *Tree) ConfigNode() ConfigNode {
	slot := t.find(messages.ConfigPath)
	c := ConfigNode{record: t.record(slot), acl: Node{t, slot}.ACL()}
	c.record.Data = bytes.Clone(c.record.Data)
	if n, ok := t.LookupString(messages.RecoveryPath); ok {
		c.recovery = bytes.Clone(n.Data())
	}
	return c
}

// Same reports whether both nodes contain the same membership text.
func (c ConfigNode) Same(other ConfigNode) bool { return bytes.Equal(c.record.Data, other.record.Data) }

// Restore turns a backup's tree into the state of a running ensemble at the given zxid. It closes all sessions at that zxid, which
// deletes their ephemeral nodes, and replaces /zookeeper/config with the ensemble's own. Everything else is unchanged; use Supersede to
// raise the counters. No snapshot may be in progress.
func (t *Tree) Restore(zxid messages.Zxid, config ConfigNode) {
	var out Result
	end := func(id messages.SessionID) {
		out.reset()
		paths := t.Ephemerals(id)
		t.closeSession(&messages.TxnHeader{Zxid: zxid, Session: id}, &messages.CloseSessionTxn{Paths: paths}, 0, len(paths), &out)
	}
	for _, id := range t.EphemeralOwners() {
		end(id)
	}
	for _, s := range t.Sessions() {
		end(s.Session)
	}
	t.setConfig(config)
	t.setRecovery(zxid, config)
	t.sessionDelay = 0
	t.zxid, t.digests = zxid, digestLog{}
}

// Continue adapts a tree imported from ZooKeeper for use by a Troupe server. The history continues after zxid, and /zookeeper/config is
// set to config. No snapshot may be in progress.
func (t *Tree) Continue(zxid messages.Zxid, config ConfigNode) {
	t.setConfig(config)
	t.zxid, t.digests = zxid, digestLog{}
}

// setRecovery replaces the recovery mark with the ensemble's own. Leaders use the mark to exclude lost members.
func (t *Tree) setRecovery(zxid messages.Zxid, c ConfigNode) {
	var out Result
	h := messages.TxnHeader{Zxid: zxid, Time: c.record.Mtime}
	if _, ok := t.LookupString(messages.RecoveryPath); ok {
		_ = t.delete(&h, messages.RecoveryPath, &out) // the node never has children
	}
	if c.recovery != nil {
		parent, _ := t.LookupString(messages.ConfigPath)
		_ = t.create(&h, &messages.CreateTxn{
			Path: messages.RecoveryPath, Data: c.recovery, ACL: messages.WorldACL(messages.PermRead), ParentCreates: parent.Creates() + 1,
		}, &out, &OpResult{})
	}
}

// Adopt replaces the subtree at a path with the persistent nodes that another tree has there. The path's parent must exist, and the subtree
// must not contain built-in nodes. The tree must not be in use yet.
func (t *Tree) Adopt(from *Tree, path string) {
	var out Result
	h := messages.TxnHeader{Zxid: t.zxid}
	var old []string
	if slot := t.find(path); slot != none {
		t.walk(slot, func(slot uint32) { old = append(old, t.path(slot)) })
	}
	slices.Sort(old)
	for _, name := range slices.Backward(old) {
		_ = t.delete(&h, name, &out) // its children have been deleted
	}
	n, ok := from.LookupString(path)
	if !ok || n.Owner().IsEphemeral() {
		return
	}
	parent, _ := t.LookupString(messages.ParentPath(path))
	h.Time = n.Stat().Mtime
	_ = t.create(&h, &messages.CreateTxn{ // the node does not exist
		Path: path, Data: n.Data(), ACL: n.ACL(), Owner: n.Owner(), ParentCreates: parent.Creates() + 1,
	}, &out, &OpResult{})
	for child := range n.Children {
		t.Adopt(from, messages.JoinPath(path, string(child.Name())))
	}
}

// NameMembers sets /zookeeper/config to this server's membership in a tree that came from ZooKeeper. The tree must not be in use yet.
func (t *Tree) NameMembers(text string) { t.setQuietly(messages.ConfigPath, []byte(text)) }

func (t *Tree) setConfig(c ConfigNode) {
	slot := t.find(messages.ConfigPath)
	t.setQuietly(messages.ConfigPath, c.record.Data)
	hash := hashPath(messages.ConfigPath)
	nd := t.nodes.at(slot)
	t.digest -= t.statDigest(hash, nd)
	nd.czxid, nd.mzxid, nd.version = c.record.Czxid, c.record.Mzxid, c.record.Version
	nd.times = t.timesOf(c.record.Ctime, c.record.Mtime)
	x := t.extraFor(slot)
	old := x.acl
	x.acl, x.aversion = t.acls.intern(c.acl), c.record.Aversion
	t.acls.release(old)
	t.digest += t.statDigest(hash, nd)
}
