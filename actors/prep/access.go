package prep

import (
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/internal/ownership"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
)

// allowed reports whether a request has a permission on the node at path, whose ACL is acl.
func (p *Processor) allowed(r *messages.Request, path string, acl []messages.ACL, perm messages.Perm) bool {
	if fromServer(r) {
		return true
	}
	// Every tool creates the nodes of a quota with the open ACL, so the ACL of /zookeeper/quota decides who may change them.
	if messages.HasPathPrefix(path, messages.QuotaPath) && perm != messages.PermRead && messages.IsOpenACL(acl) && !p.isAdmin(r) {
		acl = p.quotaACL()
	}
	return p.auth.Allowed(acl, perm, r.Identities) || ownership.Allowed(p.auth, p.subtrees().At(path), acl, perm, r.Identities)
}

// allowedChild reports whether a request may create or delete the node at path. The parent's ACL decides, except that the root of a
// subtree belongs to its owner: applications delete and recreate their root, and an open parent must not let others replace it.
func (p *Processor) allowedChild(r *messages.Request, path, parentPath string, acl []messages.ACL, perm messages.Perm) bool {
	if subtree, isRoot := p.subtrees()[path]; isRoot {
		return p.isAdmin(r) || p.allowed(r, path, privateACL(subtree.User), messages.PermAdmin) // no share has this permission
	}
	return p.allowed(r, parentPath, acl, perm)
}

func (p *Processor) isAdmin(r *messages.Request) bool {
	return auth.IsSuper(r.Identities) || p.auth.Listed(p.opts.Admins, r.Identities) || p.auth.StoredRole(r.Identities) == users.Admin
}

func (p *Processor) quotaACL() []messages.ACL {
	node, _ := p.pending.get(messages.QuotaPath)
	return node.acl
}

// managesQuota reports whether a permitted write at path is the change of a quota that not every client could have made.
func (p *Processor) managesQuota(r *messages.Request, path string) bool {
	return messages.HasPathPrefix(path, messages.QuotaPath) &&
		(p.isAdmin(r) || !p.auth.Allowed(p.quotaACL(), messages.PermCreate|messages.PermWrite, nil))
}
