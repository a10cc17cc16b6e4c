package prep

import (
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
)

// client returns the sender of a request, for the access policy. The result is valid until the next call.
func (p *Processor) client(r *messages.Request) *policy.Client {
	p.sender = policy.Client{IDs: r.Identities, Auth: p.auth, Admins: p.opts.Admins, Subtrees: p.subtrees()}
	return &p.sender
}

// allowed reports whether a request has a permission on the node at path, whose ACL is acl.
func (p *Processor) allowed(r *messages.Request, path string, acl []messages.ACL, perm messages.Perm) bool {
	if fromServer(r) {
		return true
	}
	// Every tool creates the nodes of a quota with the open ACL, so the ACL of /zookeeper/quota decides who may change them.
	if messages.HasPathPrefix(path, messages.QuotaPath) && perm != messages.PermRead && messages.IsOpenACL(acl) && !p.client(r).IsAdmin() {
		acl = p.quotaACL()
	}
	return p.auth.Allowed(acl, perm, r.Identities) || p.client(r).MayAsOwner(perm, path, acl)
}

// allowedChild reports whether a request may create or delete the node at path. The parent's ACL decides, except for a subtree's root.
func (p *Processor) allowedChild(r *messages.Request, path, parentPath string, acl []messages.ACL, perm messages.Perm) bool {
	if _, isRoot := p.subtrees()[path]; isRoot {
		return p.mayChange(r, path, perm, fromServer(r) || p.client(r).MayReplaceRoot(path))
	}
	return p.mayChange(r, path, perm, p.allowed(r, parentPath, acl, perm))
}

func (p *Processor) quotaACL() []messages.ACL {
	node, _ := p.pending.get(messages.QuotaPath)
	return node.acl
}

// managesQuota reports whether a permitted write at path is the change of a quota that not every client could have made.
func (p *Processor) managesQuota(r *messages.Request, path string) bool {
	return messages.HasPathPrefix(path, messages.QuotaPath) &&
		(p.client(r).IsAdmin() || !p.auth.Allowed(p.quotaACL(), messages.PermCreate|messages.PermWrite, nil))
}
