package tree

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Finish returns the tree as of zxid, which must be the last transaction. Ephemeral nodes without an open session are deleted at this
// zxid, quota statistics are recomputed, and missing built-in nodes are added. The loader must not be used afterward.
func (l *FuzzyLoader) Finish(zxid messages.Zxid) (*Tree, error) {
	t := l.t
	if err := l.settleOwners(zxid); err != nil {
		return nil, err
	}
	for _, id := range l.acls {
		if id != l.missing {
			t.acls.release(id)
		}
	}
	if t.acls.entries[l.missing].refs > 1 {
		return nil, l.missingError()
	}
	t.acls.release(l.missing)
	l.AddBuiltIn()
	l.settleConfig()
	t.zxid, t.tombstones.since = zxid, zxid
	l.countQuotas()
	t.reloadQuotas()
	t.sumUp()
	for i := range t.sessions.records {
		if r := &t.sessions.records[i]; r.id != 0 {
			t.digest += sessionDigest(r.id, r.timeout, r.password)
		}
	}
	return t, nil
}

// settleOwners deletes ephemeral nodes that have no session. It returns an error for a session whose id would be mistaken for a TTL,
// because the session's ephemeral nodes would then remain for years.
func (l *FuzzyLoader) settleOwners(zxid messages.Zxid) error {
	t := l.t
	h := &messages.TxnHeader{Zxid: zxid}
	for _, id := range t.EphemeralOwners() {
		if _, ok := t.sessions.byID[id]; !ok {
			if err := l.deleteOwned(h, id); err != nil {
				return err
			}
		}
	}
	for _, s := range t.Sessions() {
		if err := messages.CheckImportedSession(s.Session); err != nil {
			return fmt.Errorf("%w: %w", ErrRecord, err)
		}
	}
	for i := t.sweepable.first; i != none; i = t.extras.at(i).next {
		if x := t.extras.at(i); x.owner.TTL() > messages.MaxTTL { // the owner is a session that has ended
			return fmt.Errorf("%w: %s: %w", ErrRecord, t.path(x.slot), messages.CheckImportedSession(messages.SessionID(x.owner)))
		}
	}
	return nil
}

func (l *FuzzyLoader) missingError() error {
	err := fmt.Errorf("%w: a node refers to a missing ACL", ErrRecord)
	l.t.Walk(func(path []byte, n Node) bool {
		found := l.t.aclOf(n.node()) == l.missing
		if found {
			err = fmt.Errorf("%w: the ACL of %s is missing", ErrRecord, n.Path())
		}
		return !found
	})
	return err
}

// AddBuiltIn adds any missing built-in nodes: all of them if there was no snapshot, or /zookeeper/config if the ZooKeeper release
// predates that node. Adding them does not increment the Creates counter of their parents; see New.
func (l *FuzzyLoader) AddBuiltIn() {
	t, open := l.t, messages.WorldACL(messages.PermAll)
	if t.nodes.live == 0 {
		t.addNode(none, "", newNode{data: []byte{}, acl: open})
	}
	for _, path := range []string{messages.SystemPath, messages.QuotaPath, messages.ConfigPath} {
		if t.find(path) != none {
			continue
		}
		n := newNode{data: []byte{}, acl: open}
		if path == messages.ConfigPath {
			n.acl, n.aversion = messages.WorldACL(messages.PermRead), -1
		}
		t.addNode(t.find(messages.ParentPath(path)), messages.BaseName(path), n)
	}
}

// settleConfig sets the mtime of /zookeeper/config to its ctime, so that it is the same on all members. Each ZooKeeper member rewrites
// the node with its own clock at startup.
func (l *FuzzyLoader) settleConfig() {
	nd := l.t.nodes.at(l.t.find(messages.ConfigPath))
	nd.times = l.t.timesOf(l.t.ctime(nd), l.t.ctime(nd))
}

// countQuotas recomputes the usage statistics of each quota, as ZooKeeper does at startup. No transaction records these statistics.
func (l *FuzzyLoader) countQuotas() {
	t := l.t
	var stats []uint32
	top := t.find(messages.QuotaPath)
	t.walk(top, func(s uint32) {
		if s != top && string(t.arena.name(t.nodes.at(s).ref)) == messages.QuotaStatNode {
			stats = append(stats, s)
		}
	})
	// A quota may cover the statistics nodes of other quotas, so the order must be the same on all members.
	slices.SortFunc(stats, func(a, b uint32) int { return strings.Compare(t.path(a), t.path(b)) })
	for _, s := range stats {
		path := t.path(s)
		root := strings.TrimPrefix(messages.ParentPath(path), messages.QuotaPath)
		count, sum, _ := t.subtree(root)
		t.setEntry(s, appendUsage(nil, count, sum))
	}
}
