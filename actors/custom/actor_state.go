package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// statesPath is the parent of the stages' state directories. The permission to delete a node is that of its parent, so a state node is
// safe only below nodes that are protected too.
const statesPath = messages.SystemPath + "/stages"

// StatePath returns the path of one of the stage's state nodes, /zookeeper/stages/<id>/<name>, or of their parent if name is empty.
// Create gives such a node and its ancestors an ACL with which every client may read them, but only stages, the super user and
// sasl.rootUsers may change or delete them. It also creates the missing ancestors. All members share the state nodes of a stage.
//
// Create each state node with Create or service.State, because the Go client does not protect the ancestors. A node that a client created
// before the stage first ran keeps its value, type and children, so validate the value. Quotas do not apply to state nodes, skipACL
// disables their protection, and they remain when the stage is removed.
func (e *Env) StatePath(name string) string {
	if name == "" {
		return statesPath + "/" + e.ID
	}
	return statesPath + "/" + e.ID + "/" + name
}

func stateACL(o *stage.Options) []messages.ACL {
	acl := messages.WorldACL(messages.PermRead)
	for _, entry := range o.Prep.RootACL {
		if entry.ID.Scheme != messages.SchemeWorld {
			acl = append(slices.Clip(acl), entry)
		}
	}
	return acl
}

// protectState returns the operations that must precede m if it creates a state node. From the top down, they create each ancestor or take
// it over from a client. Below the first node that is not protected yet, a client could still act after the tree was read, so the
// operations do not depend on the tree there. Their errors are ignored: m fails if one of them mattered.
func (a *wrapperActor) protectState(m *stageSubmit) (list []*stageSubmit) {
	if m.state == "" || !messages.ValidPath(m.state+"0") { // the path of a sequential node may end with a slash
		return nil
	}
	paths := []string{m.state}
	for path := messages.ParentPath(m.state + "0"); path != messages.SystemPath; path = messages.ParentPath(path) {
		paths = append(paths, path)
	}
	acl := stateACL(a.env.Options)
	foreign := func(entry messages.ACL) bool {
		return entry.Perms&^messages.PermRead != 0 && !slices.Contains(acl, entry)
	}
	add := func(op messages.OpCode, body []byte) {
		list = append(list, &stageSubmit{instance: m.instance, op: op, body: body})
	}
	a.env.Tree.ReadSystem(func(t *tree.Tree) {
		for _, path := range slices.Backward(paths) {
			node, exists := t.LookupString(path)
			shared := path != m.state && (path == statesPath || messages.ParentPath(path) == statesPath)
			if exists && shared && node.Owner() != 0 && node.NumChildren() == 0 { // it would expire, or cannot have children
				add(messages.OpDelete, (&jute.PathVersion{Path: path, Version: -1}).Append(nil))
			}
			if len(list) == 0 && (exists && !slices.ContainsFunc(node.ACL(), foreign) || !exists && path == m.state) {
				continue
			}
			if path != m.state {
				add(messages.OpCreate, (&jute.CreateRequest{Path: path, Data: []byte{}, ACL: acl}).Append(nil, messages.OpCreate))
			}
			add(messages.OpSetACL, (&jute.SetACLRequest{Path: path, ACL: acl, Version: -1}).Append(nil))
		}
	})
	return list
}
