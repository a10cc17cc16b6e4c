package prep

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
)

// Quotas and the rules of stages restrict other users, but they are stored in ordinary nodes, which tools create with the open ACL. This
// file has the rules that protect those nodes in addition to their ACLs. In all functions, perm is the permission for one change of the
// node at path itself: PermCreate creates it, and PermDelete deletes it.

// mayChange applies these rules to a request. byACL is the result of the ACL that ZooKeeper would check.
func (p *Processor) mayChange(r *messages.Request, path string, perm messages.Perm, byACL bool) bool {
	switch {
	case perm == messages.PermRead || fromServer(r):
		return byACL
	case messages.HasPathPrefix(path, messages.QuotaPath):
		return p.mayChangeQuota(r, path, perm, byACL)
	}
	return byACL && (len(p.stageNodes) == 0 || p.mayChangeRules(r, path, perm))
}

func (p *Processor) mayChangeQuota(r *messages.Request, path string, perm messages.Perm, byACL bool) bool {
	c := p.client(r)
	switch policy.QuotaRoleOf(c.Subtrees, path) {
	case policy.QuotaOfSubtree:
		return c.MayByName(perm, path, nil)
	case policy.QuotaAncestor:
		if path == messages.QuotaPath && perm == messages.PermAdmin { // see managesQuota for what its ACL grants
			return c.MayByName(perm, path, p.quotaACL())
		}
		return byACL || c.IsAdmin()
	}
	return byACL && p.mayLimit(r, path, perm)
}

// mayLimit reports whether a client may set the limits in the node at path, if it is such a node. While /zookeeper/quota is open, the
// client must have a right to change the limited node. Otherwise every client could block the writes to any private node.
func (p *Processor) mayLimit(r *messages.Request, path string, perm messages.Perm) bool {
	limited, isLimit := strings.CutSuffix(strings.TrimPrefix(path, messages.QuotaPath), "/"+messages.QuotaLimitNode)
	if !isLimit || limited == "" || !p.opts.EnforceQuota || perm&(messages.PermCreate|messages.PermWrite) == 0 || p.managesQuota(r, path) {
		return true
	}
	node, exists := p.pending.get(limited)
	return !exists || p.allowed(r, limited, node.acl, messages.PermAll&^messages.PermRead)
}

// mayChangeRules reports whether a client that the ACL admits may also change a node that holds a stage's rules. Where there are stored
// users, it must be an admin, or an ACL must name it. The ACLs above the stage's node do not count, because any client can put itself into
// an open one.
func (p *Processor) mayChangeRules(r *messages.Request, path string, perm messages.Perm) bool {
	i := slices.IndexFunc(p.stageNodes, func(n policy.StageNode) bool { return n.Covers(path) })
	if i < 0 || !p.subtreeCache.HasUsers(p.pending.tree) {
		return true
	}
	c := p.client(r)
	top := p.stageNodes[i].Path
	node, exists := p.pending.get(path)
	switch {
	case exists && perm == messages.PermCreate: // the create fails with NodeExists
		return true
	case exists && perm == messages.PermDelete && c.MayByName(messages.PermWrite, path, node.acl):
		return true
	case c.MayByName(perm, path, node.acl):
		return true
	}
	dir, _ := p.pending.get(top)
	return path != top && c.MayByName(perm, top, dir.acl)
}
