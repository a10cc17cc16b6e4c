package putback

import (
	"cmp"
	"context"
	"sync"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/history"
	"github.com/troupekeeper/troupe/server/internal/protection"
)

// owners gives restored nodes to the current owners of their destinations.
type owners struct {
	now users.Subtrees
	// then returns the subtrees at the time of the source. It may be slow, so it is called only for an ACL that names another user.
	then func() users.Subtrees
	// pastACL returns the ACL of a node in the source, or nil if it is unknown.
	pastACL func(path string) []messages.ACL
}

func ownersInBackup(backup *tree.Tree) owners {
	then, _ := protection.Subtrees(backup)
	pastACL := func(path string) []messages.ACL {
		if n, ok := backup.LookupString(path); ok {
			return n.ACL()
		}
		return nil
	}
	return owners{then: func() users.Subtrees { return then }, pastACL: pastACL}
}

// ownersInHistory returns the owners for a deleted subtree. source may be nil.
func ownersInHistory(ctx context.Context, source *history.Source, s *history.Subtree) owners {
	then := func() (all users.Subtrees) {
		if source == nil {
			return nil
		}
		table, err := history.Find(ctx, *source, messages.SubtreesPath, s.At)
		if err == nil && messages.IsUserStoreACL(table.Nodes[0].ACL) {
			all, _ = users.ParseSubtrees(table.Nodes[0].Data)
		}
		return all
	}
	pastACL := func(path string) []messages.ACL {
		if path == s.Path {
			return s.Nodes[0].ACL
		}
		return nil
	}
	return owners{then: sync.OnceValue(then), pastACL: pastACL}
}

func (o *owners) readCurrent(t *Target) error {
	return t.Read(func(t *tree.Tree) { o.now, _ = protection.Subtrees(t) }) // the status reports an invalid list
}

// acl returns the ACL with which a node is restored at the path to.
func (o *owners) acl(n *history.Node, to string) []messages.ACL {
	owner := o.now.At(to).User
	if owner == "" || len(policy.AppendOthers(nil, n.ACL, owner)) == 0 {
		return n.ACL
	}
	past := o.then().At(n.Path)
	if root, _ := o.now.Find(n.Path); root != "" {
		past.User = cmp.Or(past.User, policy.SoleUser(o.pastACL(root)))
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
