package policy

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// OpenRoot reports whether the ACL of / gives every client more than the read permission.
func OpenRoot(t *tree.Tree) bool {
	n, _ := t.LookupString(messages.RootPath)
	acl := n.ACL()
	return len(acl) == 0 || slices.ContainsFunc(acl, func(entry messages.ACL) bool {
		return entry.ID.Scheme == messages.SchemeWorld && entry.Perms&^messages.PermRead != 0
	})
}

// StoredUsers returns the encoded stored users of a tree, or nil if it has none.
func StoredUsers(t *tree.Tree) []byte {
	if n, ok := t.LookupString(messages.UsersTablePath); ok && messages.IsUserStoreACL(n.ACL()) {
		return n.Data()
	}
	return nil
}

// Subtrees returns the subtrees that users own in a tree.
func Subtrees(t *tree.Tree) (users.Subtrees, error) {
	if n, ok := t.LookupString(messages.SubtreesPath); ok && messages.IsUserStoreACL(n.ACL()) {
		return users.ParseSubtrees(n.Data())
	}
	return users.Subtrees{}, nil
}
