package ownership

import (
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Cache holds the decoded node messages.SubtreesPath. A change takes effect when the tree has applied it, which its writer awaits.
type Cache struct {
	all     users.Subtrees
	mzxid   messages.Zxid // of the node
	checked messages.Zxid // the state of the tree in which the node was last looked up
}

// Subtrees returns the subtrees in t.
func (c *Cache) Subtrees(t *tree.Tree) users.Subtrees {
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

// Perms returns the permissions for which a client acts as the owner of s.
func Perms(reg *auth.Registry, s users.Subtree, ids []messages.Identity) (perms messages.Perm) {
	for _, id := range ids {
		if id.Scheme == auth.SchemeSASL {
			perms |= s.Perms(id.ID)
		} else if name, ok := strings.CutPrefix(id.ID, "CN="); ok && id.Scheme == auth.SchemeX509 && reg.SASL() != nil && reg.SASL().CertLogins {
			if _, exists := reg.StoredUsers().Table().Find(name); exists { // a certificate outlives its user
				perms |= s.Perms(name)
			}
		}
	}
	return perms
}

// Allowed reports whether a client has a permission because it acts as the owner of s.
func Allowed(reg *auth.Registry, s users.Subtree, acl []messages.ACL, perm messages.Perm, ids []messages.Identity) bool {
	perm &= Perms(reg, s, ids)
	return perm != 0 && reg.Allowed(acl, perm, []messages.Identity{{Scheme: auth.SchemeSASL, ID: s.User}})
}
