package restore

import (
	"cmp"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// owners gives restored nodes to the current owners of their destinations.
type owners struct {
	now, then users.Subtrees
	source    *tree.Tree
}

// readOwners returns the owners in the live tree and in an earlier state.
func (t *Target) readOwners(source *tree.Tree) (owners, error) {
	o := owners{source: source}
	o.then, _ = policy.Subtrees(source)
	err := t.Read(func(t *tree.Tree) { o.now, _ = policy.Subtrees(t) }) // the status reports an invalid list
	return o, err
}

// acl returns the ACL with which a node is restored at the path to.
func (o *owners) acl(n *node, to string) []messages.ACL {
	owner := o.now.At(to).User
	if owner == "" || len(policy.AppendOthers(nil, n.ACL, owner)) == 0 {
		return n.ACL
	}
	past := o.then.At(n.Path)
	if root, _ := o.now.Find(n.Path); root != "" {
		if then, ok := o.source.LookupString(root); ok {
			past.User = cmp.Or(past.User, policy.SoleUser(then.ACL()))
		}
	}
	return policy.Reassign(policy.Reassign(n.ACL, past.Previous, owner), past.User, owner)
}

// appendOthers is policy.AppendOthers for a node that is written at path. Nodes outside the subtrees add nothing.
func (o *owners) appendOthers(names []string, path string, acl []messages.ACL) []string {
	if owner := o.now.At(path).User; owner != "" {
		return policy.AppendOthers(names, acl, owner)
	}
	return names
}
