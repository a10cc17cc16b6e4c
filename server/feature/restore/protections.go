package restore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var (
	// keptSubtrees hold the users, the records of their subtrees, the limits on clients and the quotas.
	keptSubtrees = []string{messages.UsersPath, messages.LimitsPath, messages.QuotaPath}
	// keptACLs are the nodes that sasl.rootUsers closes. With an open /zookeeper/quota, any client could remove a kept quota.
	keptACLs = []string{messages.RootPath, messages.SystemPath, messages.QuotaPath}
)

// keepProtections gives a backup's tree the users and protections of the live tree. It returns the result of protectionsOf for the state
// that it has copied.
func keepProtections(restored *tree.Tree, live *tree.Shared) (copied string, err error) {
	k := subtreeKeeper{restored: restored, live: live}
	k.then, _ = policy.Subtrees(restored) // without records, every subtree counts as new
	live.Read(func(t *tree.Tree) {
		copied = protectionsOf(t)
		k.now, err = policy.Subtrees(t)
		for _, path := range keptSubtrees {
			restored.Adopt(t, path) // this recounts the usage of each quota
		}
		for _, path := range keptACLs {
			if n, ok := t.LookupString(path); ok {
				restored.Ensure(path, n.ACL(), 0)
			}
		}
	})
	if err != nil {
		return "", fmt.Errorf("the private subtrees cannot be kept: %w; pass --keep-users=false to restore the backup's", err)
	}
	for _, root := range slices.Sorted(maps.Keys(k.now)) {
		k.keep(root)
	}
	return copied, nil
}

// protectionsOf returns the state that keepProtections copies, in a form that can be compared. It omits the usage of quotas.
func protectionsOf(t *tree.Tree) string {
	var text strings.Builder
	for _, path := range []string{messages.UsersTablePath, messages.LimitsTablePath, messages.SubtreesPath} {
		if n, ok := t.LookupString(path); ok {
			text.Write(n.Data())
		}
	}
	for _, path := range keptACLs {
		if n, ok := t.LookupString(path); ok {
			fmt.Fprintln(&text, n.ACL())
		}
	}
	for _, q := range t.Quotas() {
		fmt.Fprintln(&text, q.Root, q.Count, q.Bytes, q.CountHard, q.BytesHard)
	}
	return text.String()
}

// subtreeKeeper keeps the users' current subtrees private in a backup's tree. It locks the live tree for one node at a time.
type subtreeKeeper struct {
	restored  *tree.Tree
	live      *tree.Shared
	now, then users.Subtrees
}

// keep closes a subtree. If the backup lacks it, its root is kept without data, because the owner may not be allowed to create it again.
func (k *subtreeKeeper) keep(root string) {
	if n, ok := Persistent(k.restored, root); ok {
		k.close(root, n, nil, policy.SoleUser(n.ACL()))
	} else {
		k.create(root)
	}
}

// create adds a node and its missing ancestors with their current ACLs, if the live tree has it.
func (k *subtreeKeeper) create(path string) {
	if _, ok := Persistent(k.restored, path); ok {
		return
	}
	if acl, createdMs, exists := k.current(path); exists {
		k.create(messages.ParentPath(path))
		k.restored.Ensure(path, acl, createdMs)
	}
}

// close sets the ACLs of a node and its descendants. parent is the new ACL of its parent, and soleUser is the user who alone had access
// to the subtree's root in the backup, or "".
func (k *subtreeKeeper) close(path string, n tree.Node, parent []messages.ACL, soleUser string) {
	acl := k.acl(path, n.ACL(), parent, soleUser)
	if !slices.Equal(acl, n.ACL()) {
		k.restored.Ensure(path, acl, 0)
	}
	for child := range n.Children {
		if !child.Owner().IsEphemeral() {
			k.close(messages.JoinPath(path, string(child.Name())), child, acl, soleUser)
		}
	}
}

// acl returns the ACL of a restored node. A node that no longer exists is treated as `troupe user add` would have treated it.
func (k *subtreeKeeper) acl(path string, saved, parent []messages.ACL, soleUser string) []messages.ACL {
	root, _ := k.now.Find(path)
	record := k.now[root]
	past := k.then.At(path)
	if !record.Overrules(past, saved) {
		return saved
	}
	if acl, _, exists := k.current(path); exists {
		return acl
	}
	record.Unfinished = record.User != past.User || past.Unfinished
	record.Previous = cmp.Or(past.User, soleUser)
	adoption := policy.Adoption{Root: root, Record: record}
	return adoption.ACL(path, policy.Reassign(saved, past.Previous, record.User), parent, false)
}

// current returns the ACL and the creation time of a persistent node in the live tree.
func (k *subtreeKeeper) current(path string) (acl []messages.ACL, createdMs int64, exists bool) {
	k.live.Read(func(t *tree.Tree) {
		if n, ok := Persistent(t, path); ok {
			acl = n.ACL()
			createdMs = n.Stat().Ctime
			exists = true
		}
	})
	return acl, createdMs, exists
}
