package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The work of a walk step or a page is measured in units of about a nanosecond, the time needed to search one byte in the worst case.
const (
	aclEntryWork    = 64 // per ACL entry checked
	aclIdentityWork = 8  // per ACL entry and identity of the client
	patternWork     = 2  // per pair of a pattern byte and a name byte
	candidateWork   = 32 // per position at which the start of a searched value is found
	bytesPerWork    = 8  // bytes copied or compared per unit
	workPerCost     = 4  // units per unit of cost in the connection's window
)

// budget is the work that one request may still do. The caller checks it between nodes, so it can be exceeded by the work for one node.
type budget struct {
	work int
	env  *environment
	ids  []messages.Identity

	acl     uint32 // ACL id of the previous node
	allowed bool   // whether the client may read nodes with that ACL
	known   bool
}

func (env *environment) newBudget(r *messages.Request, work int) budget {
	return budget{work: work, env: env, ids: r.Identities}
}

// mayRead reports whether the client may read n. It reuses the result for consecutive nodes with the same ACL.
func (b *budget) mayRead(n tree.Node) bool {
	if id := n.ACLID(); !b.known || id != b.acl {
		b.acl, b.known = id, true
		b.allowed = b.env.auth.Allowed(n.ACL(), messages.PermRead, b.ids)
		b.chargeACL(n.ACL())
	}
	if b.allowed || len(b.env.owners.Subtrees(b.env.tree)) == 0 {
		return b.allowed
	}
	path := n.Path()
	b.work -= len(path) + len(n.ACL())*aclEntryWork
	return b.env.allowedAsOwner(path, n.ACL(), messages.PermRead, b.ids)
}

// maySee is like mayRead for a node that may be virtual.
func (b *budget) maySee(e entry) bool { return e.public() || b.mayRead(e.Node) }

// chargeACL charges one permission check.
func (b *budget) chargeACL(acl []messages.ACL) {
	b.work -= len(acl) * (aclEntryWork + aclIdentityWork*len(b.ids))
}
