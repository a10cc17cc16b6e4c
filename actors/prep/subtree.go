package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Most client libraries create nodes with the open ACL. In a subtree that a user owns, prep replaces it by the parent's ACL. The
// transaction has the result, so reads and other members need not know about subtrees. A setACL is deliberate, and is taken literally.

// subtreeCache holds the decoded node messages.SubtreesPath. A change takes effect when the tree has applied it, which its writer awaits.
type subtreeCache struct {
	all     users.Subtrees
	mzxid   messages.Zxid // of the node
	checked messages.Zxid // the state of the tree in which the node was last looked up
}

func (p *Processor) subtrees() users.Subtrees {
	c, t := &p.subtreeCache, p.pending.tree
	if c.checked == t.LastZxid() {
		return c.all
	}
	c.checked = t.LastZxid()
	n, ok := t.LookupString(messages.SubtreesPath)
	switch {
	case !ok || !messages.IsUserStoreACL(n.ACL()):
		c.all = nil
	case c.all == nil || n.Mzxid() != c.mzxid:
		c.all, _ = users.ParseSubtrees(n.Data()) // only servers write the node, and the status reports an error
		c.mzxid = n.Mzxid()
	}
	return c.all
}

func identityOf(user string) messages.Identity {
	return messages.Identity{Scheme: auth.SchemeSASL, ID: user}
}

func privateACL(user string) []messages.ACL {
	return []messages.ACL{{Perms: messages.PermAll, ID: identityOf(user)}}
}

// inheritedACL returns the ACL that replaces the requested one for a node at path, and reports whether there is such a replacement.
func (p *Processor) inheritedACL(path string, requested, parent []messages.ACL) ([]messages.ACL, bool) {
	root, owner := p.subtrees().Find(path)
	switch {
	case root == "" || !messages.IsOpenACL(requested):
		return nil, false
	case root == path:
		return privateACL(owner), true
	}
	return parent, true
}

// importOpensSubtree reports whether a setACL would open a node in a subtree although no user has asked for that. Only imports and copies
// send a guard, and their source's open ACL is merely a default. They also use the refusal to recognize a subtree.
func (p *Processor) importOpensSubtree(q *jute.SetACLRequest) bool {
	_, inherits := p.inheritedACL(q.Path, q.ACL, nil)
	return inherits && q.Version == jute.GuardedVersion
}

// ownsBelow reports whether the client owns a subtree at or below path. Applications create each node on the path to their root, and
// ignore only NodeExists.
func (p *Processor) ownsBelow(r *messages.Request, path string) bool {
	for root, subtree := range p.subtrees() { // the result does not depend on the order
		if messages.HasPathPrefix(root, path) && slices.Contains(r.Identities, identityOf(subtree.User)) {
			return true
		}
	}
	return false
}

// creators returns the identities for which an "auth" entry at path stands. In a subtree, they exclude the digest of a login's password,
// which would keep granting access after the password has been replaced.
func (p *Processor) creators(r *messages.Request, path string, list []messages.ACL) []messages.Identity {
	if !slices.ContainsFunc(list, func(entry messages.ACL) bool { return entry.ID.Scheme == messages.SchemeAuth }) {
		return r.Identities
	}
	if root, _ := p.subtrees().Find(path); root == "" {
		return r.Identities
	}
	return slices.DeleteFunc(slices.Clone(r.Identities), func(id messages.Identity) bool {
		return id.Scheme == messages.SchemeDigest && slices.Contains(r.Identities, identityOf(auth.UserName(id)))
	})
}
