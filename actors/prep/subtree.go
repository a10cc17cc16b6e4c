package prep

import (
	"math"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func (p *Processor) subtrees() users.Subtrees { return p.subtreeCache.Subtrees(p.pending.tree) }

// createdACL returns the ACL of the node that q creates at path. acl is the result of fixACL.
func (p *Processor) createdACL(r *messages.Request, q *jute.CreateRequest, path string, acl, parent []messages.ACL) []messages.ACL {
	if messages.IsInheritedACL(q.ACL) && len(parent) > 0 && p.subtrees()[path].User == "" { // a subtree's root belongs to its owner
		return parent
	}
	if len(p.subtrees()) == 0 {
		return acl
	}
	n := policy.Create{Path: path, Sent: q.ACL, Expanded: acl, Parent: parent}
	if !messages.IsOpenACL(acl) {
		if root, _ := p.subtrees().Find(path); root != "" {
			top, _ := p.pending.get(root)
			n.Root = top.acl
		}
	}
	return p.client(r).CreateACL(&n)
}

// importOpensSubtree reports whether a setACL would open a node in a subtree although no user has asked for that. Only imports and copies
// send a guard, and their source's open ACL is merely a default. They also use the refusal to recognize a subtree.
func (p *Processor) importOpensSubtree(q *jute.SetACLRequest) bool {
	s := p.subtrees().At(q.Path)
	return s.User != "" && s.Opens(q.ACL) && q.Version == jute.GuardedVersion
}

// probeResults are the codes with which the probe of an import can fail.
var probeResults = []messages.ErrCode{messages.ErrInvalidACL, messages.ErrBadVersion, messages.ErrNoNode, messages.ErrNoAuth}

// ownerRejection explains a failed setACL of an import. It names the owner after a refusal by importOpensSubtree, so that the client can
// give its copy to that user. For a probe, whose guard matches no node, an empty name means that there are subtrees below the path. It
// returns nil in all other cases.
func (p *Processor) ownerRejection(r *messages.Request) *messages.Rejection {
	d := jute.NewBorrowingDecoder(r.Body)
	q := jute.DecodeSetACLRequest(&d)
	guard, _ := jute.DecodeGuard(&d, q.Version)
	if q.Version != jute.GuardedVersion {
		return nil
	}
	c := p.client(r)
	owner := c.Subtrees.At(q.Path).User
	inside := p.importOpensSubtree(&q) && (c.IsAdmin() || c.Home(q.Path) != "")
	above := guard.Czxid == math.MaxInt64 && owner == "" &&
		(c.HasHomeBelow(q.Path) || (c.IsAdmin() && policy.LeadsToSubtree(c.Subtrees, q.Path)))
	if inside || above {
		return messages.NewRejection(messages.SubtreesPath, owner)
	}
	return nil
}
