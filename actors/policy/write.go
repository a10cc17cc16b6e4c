package policy

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// Create describes a new node.
type Create struct {
	Path     string
	Sent     []messages.ACL // as in the request
	Expanded []messages.ACL // the result of Client.Expand for Sent
	Parent   []messages.ACL
	Root     []messages.ACL // of the subtree that contains Path; needed only if Sent is not the open ACL
}

// Expand validates the ACL of a create or setACL, and replaces its "auth" entries like auth.Registry.FixACL. In a subtree, they exclude the
// digest of a login's password, which would keep granting access after a rotation. The owner replaces a login that acts as the owner.
func (c *Client) Expand(path string, sent []messages.ACL) ([]messages.ACL, error) {
	if !slices.ContainsFunc(sent, isCreator) || c.Subtrees.At(path).User == "" {
		return c.Auth.FixACL(sent, c.IDs)
	}
	s := c.Subtrees.At(path)
	ids := slices.DeleteFunc(slices.Clone(c.IDs), func(id messages.Identity) bool {
		return id.Scheme == messages.SchemeDigest && slices.Contains(c.IDs, login(auth.UserName(id)))
	})
	if !slices.Contains(ids, login(s.User)) && c.ownerPerms(s, ids...)&messages.PermCreate != 0 {
		ids = slices.DeleteFunc(ids, func(id messages.Identity) bool { return id.Scheme != messages.SchemeDigest })
		ids = append(ids, login(s.User))
	}
	return c.Auth.FixACL(sent, ids)
}

func isCreator(entry messages.ACL) bool { return entry.ID.Scheme == messages.SchemeAuth }

// CreateACL returns the ACL that a permitted create stores.
func (c *Client) CreateACL(n *Create) []messages.ACL {
	root, owner := c.Subtrees.Find(n.Path)
	if root == "" {
		return n.Expanded
	}
	s, acl := c.Subtrees[root], n.Expanded
	isOwner := c.ownerPerms(s, c.IDs...) == messages.PermAll
	private := Private(owner)
	if isOwner && slices.Equal(n.Sent, messages.WorldACL(messages.PermAll)) && slices.Equal(n.Parent, private) {
		return private // the rules below give the same result for this most common create, but more slowly
	}
	byShare := !isOwner && c.isGuest(s, c.IDs...) && !c.Auth.Allowed(n.Parent, messages.PermCreate, c.IDs)
	if !messages.IsOpenACL(acl) { // the open ACL inherits what an admin has shared
		acl = loginACL(s, c.IDs, acl)
		if byShare {
			acl = c.guestACL(s, acl)
		}
		acl = c.sealedACL(s, acl)
	}
	if len(n.Sent) == 1 && isCreator(n.Sent[0]) && n.Sent[0].Perms == messages.PermAll && slices.Equal(n.Root, n.Parent) {
		// The creator's ACL is a default too, but also protects secrets. It admits only the users with full access to the whole subtree.
		acl = slices.Concat(acl, slices.DeleteFunc(slices.Clone(n.Parent), func(entry messages.ACL) bool {
			return entry.ID.Scheme != auth.SchemeSASL || entry.Perms != messages.PermAll || slices.Contains(acl, entry)
		}))
	} else {
		acl = c.Subtrees.NodeACL(n.Path, acl, n.Parent)
	}
	hasDefault := s.Opens(n.Sent) || slices.ContainsFunc(n.Sent, isCreator)
	if isOwner || byShare || n.Path == root || !hasDefault {
		return acl
	}
	acl, withheld := limitOwner(owner, acl, n.Sent, n.Parent)
	return c.keepCreator(owner, acl, n.Parent, withheld)
}

// SetACL returns the ACL that a permitted setACL stores, given the result of Expand. A library's default is replaced as in a create, but
// also below a parent that is open. Any other entry is literal unless the subtree is sealed, so that an application can fence by ACL.
func (c *Client) SetACL(path string, expanded, parent []messages.ACL) []messages.ACL {
	root, owner := c.Subtrees.Find(path)
	if root == "" {
		return expanded
	}
	s := c.Subtrees[root]
	acl := expanded
	if !messages.IsOpenACL(acl) {
		acl = c.sealedACL(s, acl)
	}
	parent = c.Subtrees.NodeACL(root, parent, nil)
	acl = c.Subtrees.NodeACL(path, acl, parent)
	if path == root || !s.Opens(expanded) || c.ownerPerms(s, c.IDs...) == messages.PermAll {
		return acl
	}
	acl, withheld := limitOwner(owner, acl, expanded, parent)
	return c.keepCreator(owner, acl, parent, withheld)
}

// sealedACL applies the seal of s, if it has one. The owner gets the permissions of the entries that match the client, and the others are
// dropped. Digests remain, because they are secrets with which an application restricts its own sessions.
func (c *Client) sealedACL(s users.Subtree, acl []messages.ACL) []messages.ACL {
	if !s.Sealed || c.IsAdmin() {
		return acl
	}
	sealed := []messages.ACL{{ID: login(s.User)}}
	for _, entry := range acl {
		if entry.ID.Scheme == messages.SchemeDigest {
			sealed = append(sealed, entry)
		} else if entry.ID == sealed[0].ID || c.Auth.Listed([]messages.Identity{entry.ID}, c.IDs) {
			sealed[0].Perms |= entry.Perms
		}
	}
	return sealed
}

// PutACL returns the ACL that an admin's import or restore stores. The source may predate the subtree, and must not open its nodes.
func (c *Client) PutACL(path string, sent, parent []messages.ACL) []messages.ACL {
	root, owner := c.Subtrees.Find(path)
	acl := c.Subtrees.NodeACL(path, sent, parent)
	isOwner := c.ownerPerms(c.Subtrees[root], c.IDs...) == messages.PermAll
	if root != "" && root != path && !isOwner && outranked(owner, parent) {
		acl, _ = limitOwner(owner, acl, sent, parent)
	}
	return acl
}

// outranked reports whether acl gives another user a permission that the owner lacks and cannot grant itself. Any other restriction may be
// the application's own, such as YARN's fence, and must not spread to the open nodes that are imported with it.
func outranked(owner string, acl []messages.ACL) bool {
	perms := permsOf(owner, acl)
	return perms&messages.PermAdmin == 0 && slices.ContainsFunc(acl, func(entry messages.ACL) bool {
		return entry.Perms&^perms != 0 && isOtherUser(entry.ID, owner)
	})
}

// loginACL admits the owner where it has named itself only by the digest of its password, which a rotation would lock out. Unless the
// subtree is sealed, the digest stays for clients without TLS.
func loginACL(s users.Subtree, ids []messages.Identity, acl []messages.ACL) []messages.ACL {
	owner := login(s.User)
	i := slices.IndexFunc(acl, func(entry messages.ACL) bool {
		return entry.ID.Scheme == messages.SchemeDigest && auth.UserName(entry.ID) == s.User && slices.Contains(ids, entry.ID)
	})
	if i < 0 || !slices.Contains(ids, owner) || slices.ContainsFunc(acl, func(entry messages.ACL) bool { return entry.ID == owner }) {
		return acl
	}
	acl = append(slices.Clone(acl), messages.ACL{Perms: acl[i].Perms, ID: owner})
	if s.Sealed {
		return slices.Delete(acl, i, i+1)
	}
	return acl
}

// isGuest reports whether ids have a share that permits changes.
func (c *Client) isGuest(s users.Subtree, ids ...messages.Identity) bool {
	return c.ownerPerms(s, ids...) == messages.PermAll&^messages.PermAdmin
}

// guestACL gives the entries of guests to the owner, so that their access ends with their shares.
func (c *Client) guestACL(s users.Subtree, acl []messages.ACL) []messages.ACL {
	acl = slices.Clone(acl)
	for i, entry := range acl {
		if c.isGuest(s, entry.ID) || (entry.ID.Scheme == messages.SchemeDigest && c.isGuest(s, login(auth.UserName(entry.ID)))) {
			acl[i].ID = login(s.User)
		}
	}
	return slices.Compact(acl)
}

// limitOwner reduces the owner's entries to the permissions that it has on the parent, or that the request gives it by name. It also
// returns the former permissions of the reduced entries.
func limitOwner(owner string, acl, sent, parent []messages.ACL) (limited []messages.ACL, withheld messages.Perm) {
	limit := permsOf(owner, parent)
	for _, entry := range sent {
		if entry.ID == login(owner) {
			limit |= entry.Perms
		}
	}
	for _, entry := range acl {
		if entry.ID == login(owner) && entry.Perms&^limit != 0 {
			withheld |= entry.Perms
			entry.Perms &= limit
			if entry.Perms == 0 {
				continue
			}
		}
		limited = append(limited, entry)
	}
	if len(limited) == 0 { // an empty ACL would be open
		limited = []messages.ACL{{ID: login(owner)}}
	}
	return limited, withheld
}

// keepCreator adds the parent's entries that match the client, with those of perms that the client lacks. A seal or a share may have
// turned the client's own entry into the owner's, and limitOwner must not lock the client out of its node. The owner takes the place of an
// address, which may be the owner's too, and would expose a secret.
func (c *Client) keepCreator(owner string, acl, parent []messages.ACL, perms messages.Perm) []messages.ACL {
	for perm := messages.PermRead; perm <= messages.PermAdmin; perm <<= 1 {
		if perms&perm != 0 && c.Auth.Allowed(acl, perm, c.IDs) {
			perms &^= perm
		}
	}
	for _, entry := range parent {
		entry.Perms &= perms
		if entry.Perms == 0 || entry.ID.Scheme == messages.SchemeWorld || !c.Auth.Listed([]messages.Identity{entry.ID}, c.IDs) {
			continue
		}
		if entry.ID.Scheme == messages.SchemeIP {
			entry.ID = login(owner)
		}
		perms &^= entry.Perms
		covered := func(old messages.ACL) bool {
			return old.Perms == 0 || (old.ID == entry.ID && old.Perms&^entry.Perms == 0)
		}
		acl = append(slices.DeleteFunc(acl, covered), entry)
	}
	return acl
}

// permsOf returns the permissions that acl gives every login of a user.
func permsOf(user string, acl []messages.ACL) (perms messages.Perm) {
	if len(acl) == 0 {
		return messages.PermAll
	}
	for _, entry := range acl {
		if entry.ID == login(user) || entry.ID.Scheme == messages.SchemeWorld {
			perms |= entry.Perms
		}
	}
	return perms
}
