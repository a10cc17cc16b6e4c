package prep

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/internal/ownership"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// In a subtree that a user owns, prep replaces the default ACLs of client libraries; see users.Subtrees.NodeACL. The transaction has the
// result, so the nodes stay private on a member of any release. A setACL is deliberate, and is literal unless the subtree is sealed.

func (p *Processor) subtrees() users.Subtrees { return p.subtreeCache.Subtrees(p.pending.tree) }

func identityOf(user string) messages.Identity {
	return messages.Identity{Scheme: auth.SchemeSASL, ID: user}
}

func privateACL(user string) []messages.ACL {
	return []messages.ACL{{Perms: messages.PermAll, ID: identityOf(user)}}
}

// createdACL returns the ACL of the node that q creates at path. acl is the result of fixACL.
func (p *Processor) createdACL(r *messages.Request, q *jute.CreateRequest, path string, acl, parent []messages.ACL) []messages.ACL {
	if !messages.IsOpenACL(acl) { // the open ACL inherits what an admin has shared
		acl = p.sealedACL(r, path, p.guestACL(r, path, loginACL(p.subtrees().At(path), r.Identities, acl), parent))
	}
	root, _ := p.subtrees().Find(path)
	if root != "" && len(q.ACL) == 1 && q.ACL[0].ID.Scheme == messages.SchemeAuth && q.ACL[0].Perms == messages.PermAll {
		// The creator's ACL is a default too, but also protects secrets. It admits only the users with full access to the whole subtree.
		if top, _ := p.pending.get(root); slices.Equal(top.acl, parent) {
			return append(acl, slices.DeleteFunc(slices.Clone(parent), func(entry messages.ACL) bool {
				return entry.ID.Scheme != auth.SchemeSASL || entry.Perms != messages.PermAll || slices.Contains(acl, entry)
			})...)
		}
	}
	return p.subtrees().NodeACL(path, acl, parent)
}

// loginACL admits the owner where it has named itself only by the digest of its password, which a rotation would lock out. Unless the
// subtree is sealed, the digest stays for clients without TLS.
func loginACL(s users.Subtree, ids []messages.Identity, acl []messages.ACL) []messages.ACL {
	owner := identityOf(s.User)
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

// guestACL gives the entries of guests to the owner if only a share permits a create, so that their access ends with their shares.
func (p *Processor) guestACL(r *messages.Request, path string, acl, parent []messages.ACL) []messages.ACL {
	s := p.subtrees().At(path)
	isGuest := func(ids ...messages.Identity) bool {
		return ownership.Perms(p.auth, s, ids) == messages.PermAll&^messages.PermAdmin
	}
	if !isGuest(r.Identities...) || p.auth.Allowed(parent, messages.PermCreate, r.Identities) {
		return acl
	}
	acl = slices.Clone(acl)
	for i, entry := range acl {
		if isGuest(entry.ID) || (entry.ID.Scheme == messages.SchemeDigest && isGuest(identityOf(auth.UserName(entry.ID)))) {
			acl[i].ID = identityOf(s.User)
		}
	}
	return slices.Compact(acl)
}

// sealedACL replaces the entries that would open a sealed subtree. The owner gets their permissions if they match the client. Digests
// remain, because they are secrets with which an application restricts its own sessions.
func (p *Processor) sealedACL(r *messages.Request, path string, acl []messages.ACL) []messages.ACL {
	s := p.subtrees().At(path)
	if !s.Sealed || p.isAdmin(r) {
		return acl
	}
	sealed := []messages.ACL{{ID: identityOf(s.User)}}
	for _, entry := range acl {
		if entry.ID.Scheme == messages.SchemeDigest {
			sealed = append(sealed, entry)
		} else if entry.ID == sealed[0].ID || p.auth.Listed([]messages.Identity{entry.ID}, r.Identities) {
			sealed[0].Perms |= entry.Perms
		}
	}
	return sealed
}

// importOpensSubtree reports whether a setACL would open a node in a subtree although no user has asked for that. Only imports and copies
// send a guard, and their source's open ACL is merely a default. They also use the refusal to recognize a subtree.
func (p *Processor) importOpensSubtree(q *jute.SetACLRequest) bool {
	s := p.subtrees().At(q.Path)
	return s.User != "" && s.Opens(q.ACL) && q.Version == jute.GuardedVersion
}

// ownerRejection names the owner in a refusal by importOpensSubtree, so that the client can give its copy to that user. It may return nil.
func (p *Processor) ownerRejection(r *messages.Request) *messages.Rejection {
	q := jute.DecodeSetACLRequest(new(jute.NewBorrowingDecoder(r.Body)))
	if s := p.subtrees().At(q.Path); p.importOpensSubtree(&q) && (p.isAdmin(r) || ownership.Perms(p.auth, s, r.Identities) != 0) {
		return messages.NewRejection(messages.SubtreesPath, s.User)
	}
	return nil
}

// ownsBelow reports whether the client owns or shares a subtree at or below path. Applications create each node on the path to their root,
// and ignore only NodeExists.
func (p *Processor) ownsBelow(r *messages.Request, path string) bool {
	for root, subtree := range p.subtrees() { // the result does not depend on the order
		if messages.HasPathPrefix(root, path) && ownership.Perms(p.auth, subtree, r.Identities) != 0 {
			return true
		}
	}
	return false
}

// creators returns the identities for which an "auth" entry at path stands. In a subtree, they exclude the digest of a login's password,
// which would keep granting access after the password has been replaced. The owner replaces the login of a client that acts as the owner.
func (p *Processor) creators(r *messages.Request, path string, list []messages.ACL) []messages.Identity {
	if !slices.ContainsFunc(list, func(entry messages.ACL) bool { return entry.ID.Scheme == messages.SchemeAuth }) {
		return r.Identities
	}
	s := p.subtrees().At(path)
	if s.User == "" {
		return r.Identities
	}
	ids := slices.DeleteFunc(slices.Clone(r.Identities), func(id messages.Identity) bool {
		return id.Scheme == messages.SchemeDigest && slices.Contains(r.Identities, identityOf(auth.UserName(id)))
	})
	if !slices.Contains(ids, identityOf(s.User)) && ownership.Perms(p.auth, s, ids)&messages.PermCreate != 0 {
		ids = slices.DeleteFunc(ids, func(id messages.Identity) bool { return id.Scheme != messages.SchemeDigest })
		ids = append(ids, identityOf(s.User))
	}
	return ids
}
