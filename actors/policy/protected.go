package policy

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// QuotaRole is the meaning that a node at or below /zookeeper/quota has for the users' subtrees.
type QuotaRole uint8

// The roles of such a node.
const (
	QuotaUnrelated QuotaRole = iota
	// QuotaAncestor is on the path to a subtree's quota. Other quotas share it, so its ACL applies, but never to an admin.
	QuotaAncestor
	// QuotaOfSubtree belongs to a quota at, below or above a subtree. Only the deepest quota counts, so one below would exempt nodes from
	// the subtree's quota, and one above would restrict a subtree that has none. Only admins may change it, whatever its ACL: tools create
	// it open, and a user may have created it with its own ACL before the subtree existed.
	QuotaOfSubtree
)

// QuotaRoleOf returns the role of a node at or below /zookeeper/quota.
func QuotaRoleOf(all users.Subtrees, node string) QuotaRole {
	path := strings.TrimPrefix(node, messages.QuotaPath)
	if root, _ := all.Find(path); root != "" {
		return QuotaOfSubtree
	}
	role := QuotaAncestor
	if name := messages.BaseName(node); name == messages.QuotaLimitNode || name == messages.QuotaStatNode {
		role = QuotaOfSubtree
		path = strings.TrimSuffix(path, "/"+name)
	}
	for root := range all { // the result does not depend on the order
		if strings.HasPrefix(root, path+"/") {
			return role
		}
	}
	return QuotaUnrelated
}

// StageNode is a node from which a stage reads rules that apply to all clients.
type StageNode struct {
	Path    string
	Subtree bool // its descendants hold rules too
}

// Covers reports whether the node at path holds the stage's rules.
func (n StageNode) Covers(path string) bool {
	return path == n.Path || (n.Subtree && messages.HasPathPrefix(path, n.Path))
}

// MayByName is like May, but ignores the entries for the world. An admin needs no entry.
func (c *Client) MayByName(perm messages.Perm, path string, acl []messages.ACL) bool {
	named := slices.DeleteFunc(slices.Clone(acl), isWorld)
	return c.IsAdmin() || c.May(perm, path, append(named, messages.ACL{})) // an empty ACL would be open
}

func isWorld(entry messages.ACL) bool { return entry.ID.Scheme == messages.SchemeWorld }
