package tree

import (
	"bytes"

	"github.com/troupekeeper/troupe/messages"
)

// ConfigNode is /zookeeper/config as it is in a running ensemble: data, counters and ACL, and the mark of the ensemble's last recovery from
// the loss of its majority, nil if there was none.
type ConfigNode struct {
	record   NodeRecord
	acl      []messages.ACL
	recovery []byte
}

// ConfigNode copies the node, so that the result is good for as long as it is needed.
func (t *Tree) ConfigNode() ConfigNode {
	slot := t.find(messages.ConfigPath)
	c := ConfigNode{record: t.record(slot), acl: Node{t, slot}.ACL()}
	c.record.Data = bytes.Clone(c.record.Data)
	if n, ok := t.LookupString(messages.RecoveryPath); ok {
		c.recovery = bytes.Clone(n.Data())
	}
	return c
}

// Same tells whether two of them say the same of the members.
func (c ConfigNode) Same(other ConfigNode) bool { return bytes.Equal(c.record.Data, other.record.Data) }

// Restore makes a backup's tree the state of a running ensemble at a zxid. All sessions are closed by that zxid, which deletes their
// ephemerals, and /zookeeper/config is the ensemble's own. Everything else stays what it was; Supersede raises the counters.
// No snapshot may be under way.
func (t *Tree) Restore(zxid messages.Zxid, config ConfigNode) {
	var out Result
	end := func(id messages.SessionID) {
		out.reset()
		_ = t.closeSession(&messages.TxnHeader{Zxid: zxid, Session: id}, &messages.CloseSessionTxn{Paths: t.Ephemerals(id)}, &out)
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

// Continue lets the tree of another service be that of a server of ours: the history goes on behind a zxid, and /zookeeper/config is
// config. No snapshot may be under way.
func (t *Tree) Continue(zxid messages.Zxid, config ConfigNode) {
	t.setConfig(config)
	t.zxid, t.digests = zxid, digestLog{}
}

// setRecovery makes the mark that of the ensemble: leaders keep lost members out by it.
func (t *Tree) setRecovery(zxid messages.Zxid, c ConfigNode) {
	var out Result
	h := messages.TxnHeader{Zxid: zxid, Time: c.record.Mtime}
	if _, ok := t.LookupString(messages.RecoveryPath); ok {
		_ = t.delete(&h, messages.RecoveryPath, &out) // nobody creates anything below it
	}
	if c.recovery != nil {
		parent, _ := t.LookupString(messages.ConfigPath)
		_ = t.create(&h, &messages.CreateTxn{
			Path: messages.RecoveryPath, Data: c.recovery, ACL: messages.WorldACL(messages.PermRead), ParentCreates: parent.Creates() + 1,
		}, &out, &OpResult{})
	}
}

// NameMembers lets /zookeeper/config of a tree that comes from a ZooKeeper say who this server's members are. Nobody may use the tree yet.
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
