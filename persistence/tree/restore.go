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

// Adopt replaces the subtree at a path with the persistent nodes that another tree has there. The path's parent must exist. The only
// built-in node in the subtree may be /zookeeper/quota, whose descendants alone are replaced. The tree must not be in use yet.
func (t *Tree) Adopt(from *Tree, path string) {
	var out Result
	h := messages.TxnHeader{Zxid: t.zxid}
	var old []string
	if slot := t.find(path); slot != none {
		t.walk(slot, func(slot uint32) { old = append(old, t.path(slot)) })
	}
	slices.Sort(old)
	for _, name := range slices.Backward(old) {
		if name != messages.QuotaPath {
			_ = t.delete(&h, name, &out) // its children have been deleted
		}
	}
	n, ok := from.LookupString(path)
	if !ok || n.Owner().IsEphemeral() {
		return
	}
	t.add(&messages.CreateTxn{Path: path, Data: n.Data(), ACL: n.ACL(), Owner: n.Owner()}, n.Stat().Mtime)
	for child := range n.Children {
		t.Adopt(from, messages.JoinPath(path, string(child.Name())))
	}
}

// add creates a node, unless it exists or its parent does not.
func (t *Tree) add(b *messages.CreateTxn, timeMs int64) {
	if parent, ok := t.LookupString(messages.ParentPath(b.Path)); ok {
		b.ParentCreates = parent.Creates() + 1
		_ = t.create(&messages.TxnHeader{Zxid: t.zxid, Time: timeMs}, b, &Result{}, &OpResult{})
	}
}

// Ensure sets the ACL of a node. If the node is missing or ephemeral, Ensure creates a persistent one without data at the given time,
// provided that its parent exists. The tree must not be in use yet.
func (t *Tree) Ensure(path string, acl []messages.ACL, createdMs int64) {
	n, ok := t.LookupString(path)
	if ok && !n.Owner().IsEphemeral() {
		_ = t.setACL(&messages.SetACLTxn{Path: path, ACL: acl, Version: n.Aversion()}, &OpResult{}) // the node exists
		return
	}
	if ok {
		_ = t.delete(&messages.TxnHeader{Zxid: t.zxid}, path, &Result{}) // an ephemeral node has no children
	}
	t.add(&messages.CreateTxn{Path: path, ACL: acl}, createdMs)
}

// ReplaceData replaces the data of an existing node, and leaves its stat unchanged. The tree must not be in use yet.
func (t *Tree) ReplaceData(path string, data []byte) { t.setQuietly(path, data) }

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
