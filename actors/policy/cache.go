package policy

import (
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Cache holds the decoded nodes of the stored users. A change takes effect when the tree has applied it, which its writer awaits.
type Cache struct {
	all     users.Subtrees
	mzxid   messages.Zxid // of the node
	checked messages.Zxid // the state of the tree in which the node was last looked up

	hasUsers   bool
	usersMzxid messages.Zxid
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

// HasUsers reports whether t has stored users. A table that cannot be decoded counts as having some.
func (c *Cache) HasUsers(t *tree.Tree) bool {
	n, ok := t.LookupString(messages.UsersTablePath)
	if !ok || !messages.IsUserStoreACL(n.ACL()) {
		return false
	}
	if n.Mzxid() != c.usersMzxid {
		table, err := users.Parse(n.Data())
		c.hasUsers = err != nil || len(table.All()) > 0
		c.usersMzxid = n.Mzxid()
	}
	return c.hasUsers
}
