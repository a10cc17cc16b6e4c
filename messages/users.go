package messages

import "slices"

// The nodes that hold an ensemble's stored users. They exist once a user has been stored. The table has a parent of its own, because
// the permission to delete a node is that of its parent.
const (
	UsersPath      = SystemPath + "/users"
	UsersTablePath = UsersPath + "/table"
)

// SubtreesPath is the node that records which user owns which subtree.
const SubtreesPath = UsersPath + "/subtrees"

// The nodes that hold the limits on clients, which are protected like the stored users. They exist once a limit has been added.
const (
	LimitsPath      = SystemPath + "/client-limits"
	LimitsTablePath = LimitsPath + "/table"
)

// CodecsPath is the parent of the nodes that record which codec owns which subtree. They are protected like the stored users, and exist
// once a leader has run a codec.
const CodecsPath = SystemPath + "/codecs"

// UserStore returns the identity with which a server writes the stored users and limits. An ACL that consists of this identity excludes
// everyone else, including superusers. No client can authenticate as it or put it into an ACL, on any release of Troupe or ZooKeeper, so
// that ACL also proves that a server has created the node.
func UserStore() Identity { return Identity{Scheme: SchemeSuper, ID: "stored-users"} }

// IsUserStoreACL reports whether acl is the ACL of the nodes that hold the stored users and limits.
func IsUserStoreACL(acl []ACL) bool { return len(acl) == 1 && acl[0].ID == UserStore() }

// IsUserStore reports whether ids include UserStore.
func IsUserStore(ids []Identity) bool { return slices.Contains(ids, UserStore()) }

// IsOpenACL reports whether acl is empty or is the default of client libraries: one entry that gives everyone all permissions.
func IsOpenACL(acl []ACL) bool {
	if len(acl) != 1 {
		return len(acl) == 0
	}
	return acl[0].Perms&PermAll == PermAll && acl[0].ID.Scheme == SchemeWorld && acl[0].ID.ID == WorldAnyone
}

// InheritedACL returns the ACL with which a create requests the ACL of its parent. Only the leader can resolve that, because the parent may
// still be in flight. The request repeats the open entry as no library does, so a leader that does not know it stores the open ACL.
func InheritedACL() []ACL { return slices.Clone(inheritedACL) }

// IsInheritedACL reports whether acl is InheritedACL.
func IsInheritedACL(acl []ACL) bool { return slices.Equal(acl, inheritedACL) }

var inheritedACL = slices.Repeat(WorldACL(PermAll), 3)

// WithoutSecrets returns a node's data, or nil if the node holds the stored users. Code that shows data regardless of ACLs must use it.
func WithoutSecrets(path string, data []byte) []byte {
	if path == UsersTablePath {
		return nil
	}
	return data
}
