package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// rootPaths are the nodes that receive PrepOptions.RootACL, in order. The root comes last, so that its ACL shows whether all are done.
var rootPaths = []string{"/zookeeper/quota", "/zookeeper", "/"}

// restrictRoot gives a new database its initial ACL. It uses ordinary transactions, which precede those of all clients and which every
// server applies regardless of its own settings. They are proposed even on a full disk, because they cannot be made up for later.
func (a *prepActor) restrictRoot() {
	p, acl := a.core, a.env.Options.Prep.RootACL
	if len(acl) == 0 || a.env.ZooKeeper != nil || a.env.Store != nil && a.env.Store.FromZooKeeper() {
		return
	}
	a.read(func(t *tree.Tree) { p.restrictRoot(t, acl, a.env.Clock.WallMs()) })
	if n := p.Outstanding(); n > 0 {
		a.env.Metrics.OutstandingQueued.Add(int64(n))
		a.env.Log.Info().Msg("new database: restricting /, /zookeeper and /zookeeper/quota to the users in sasl.rootUsers")
	}
}

func (p *Processor) restrictRoot(t *tree.Tree, acl []messages.ACL, nowMs int64) {
	if t.LastZxid() != 0 && !partlyRestricted(t, acl) {
		return
	}
	p.pending.tree = t
	for _, path := range rootPaths {
		if node, ok := p.pending.get(path); ok && node.aversion == 0 {
			p.zxid, p.time = p.next(), nowMs
			node.aversion, node.acl = 1, acl
			p.pending.set(path, &node, p.zxid)
			p.propose(&messages.Request{Op: messages.OpSetACL}, &messages.SetACLTxn{Path: path, ACL: acl, Version: node.aversion})
		}
	}
	p.pending.tree = nil
}

// partlyRestricted reports whether a crash or a change of leader has interrupted restrictRoot: the first node has the ACL, and the root
// was never changed.
func partlyRestricted(t *tree.Tree, acl []messages.ACL) bool {
	first, ok := t.LookupString(rootPaths[0])
	root, _ := t.LookupString("/")
	return ok && first.Aversion() == 1 && slices.Equal(first.ACL(), acl) && root.Aversion() == 0 && root.Mzxid() == 0 && root.Pzxid() == 0
}
