package policy

import (
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// Client is a client's identities, together with the state that determines what they mean.
type Client struct {
	IDs      []messages.Identity
	Auth     *auth.Registry
	Admins   []messages.Identity // the configured admins; only writes need them
	Subtrees users.Subtrees
}

// May reports whether the client has one of the permissions perm on the node at path, whose ACL is acl.
func (c *Client) May(perm messages.Perm, path string, acl []messages.ACL) bool {
	return c.Auth.Allowed(acl, perm, c.IDs) || c.MayAsOwner(perm, path, acl)
}

// MayAsOwner is the second half of May. It lets a hot path look up the subtrees only after the ACL has denied the client's own identities.
func (c *Client) MayAsOwner(perm messages.Perm, path string, acl []messages.ACL) bool {
	s := c.Subtrees.At(path)
	perm &= c.ownerPerms(s, c.IDs...)
	return perm != 0 && c.Auth.Allowed(acl, perm, []messages.Identity{login(s.User)})
}

// MayReplaceRoot reports whether the client may create or delete the root of a subtree. The parent's ACL is irrelevant: applications
// delete and recreate their root, and an open parent must not let others replace it.
func (c *Client) MayReplaceRoot(root string) bool {
	return c.IsAdmin() || c.May(messages.PermAdmin, root, Private(c.Subtrees[root].User)) // no share has this permission
}

// IsAdmin reports whether the client is a superuser, or has the admin role.
func (c *Client) IsAdmin() bool {
	return auth.IsSuper(c.IDs) || c.Auth.Listed(c.Admins, c.IDs) || c.Auth.StoredRole(c.IDs) == users.Admin
}

// Home returns the root of the subtree that contains path, if the client owns or shares it. Otherwise it returns "".
func (c *Client) Home(path string) string {
	if root, _ := c.Subtrees.Find(path); c.ownerPerms(c.Subtrees[root], c.IDs...) != 0 {
		return root
	}
	return ""
}

// HasHomeBelow reports whether the client owns or shares a subtree at or below path.
func (c *Client) HasHomeBelow(path string) bool {
	for root, s := range c.Subtrees { // the result does not depend on the order
		if messages.HasPathPrefix(root, path) && c.ownerPerms(s, c.IDs...) != 0 {
			return true
		}
	}
	return false
}

// ownerPerms returns the permissions for which ids act as the owner of s.
func (c *Client) ownerPerms(s users.Subtree, ids ...messages.Identity) (perms messages.Perm) {
	for _, id := range ids {
		if id.Scheme == auth.SchemeSASL {
			perms |= s.Perms(id.ID)
		} else if name, ok := certificateUser(id); ok && c.Auth.SASL() != nil && c.Auth.SASL().CertLogins {
			if _, exists := c.Auth.StoredUsers().Table().Find(name); exists { // a certificate outlives its user
				perms |= s.Perms(name)
			}
		}
	}
	return perms
}

func certificateUser(id messages.Identity) (name string, ok bool) {
	name, ok = strings.CutPrefix(id.ID, "CN=")
	return name, ok && id.Scheme == auth.SchemeX509
}

// LeadsToSubtree reports whether path is the root of a subtree or an ancestor of one. The server never deletes such a node as an empty
// container or an expired TTL node, because guests cannot recreate the root, and the owner may be unable to recreate its ancestors.
func LeadsToSubtree(all users.Subtrees, path string) bool {
	if root, _ := all.Find(path); root != "" {
		return root == path
	}
	for root := range all { // the result does not depend on the order
		if messages.HasPathPrefix(root, path) {
			return true
		}
	}
	return false
}

func login(user string) messages.Identity {
	return messages.Identity{Scheme: auth.SchemeSASL, ID: user}
}

// Private returns the ACL that gives one user all permissions.
func Private(user string) []messages.ACL {
	return []messages.ACL{{Perms: messages.PermAll, ID: login(user)}}
}
