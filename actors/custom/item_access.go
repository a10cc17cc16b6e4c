package custom

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Scope specifies which nodes an Access covers. Its values are those of jute.Reach.
type Scope uint8

// The scopes. The names of a node's children belong to that node, so a plain getChildren has ScopeNode.
const (
	ScopeNode       Scope = iota // the node at Path
	ScopeChildren                // the node at Path and its children
	ScopeSubtree                 // the node at Path and all its descendants
	ScopeSequential              // the node whose path is Path followed by a sequence number that is not known yet
	ScopeEphemerals              // the session's own ephemeral nodes whose paths start with the text in Path
)

// Access is one read or write that an item performs.
type Access struct {
	// Op is the plain operation with the same effect: create, delete, setData or setACL for a write, and otherwise exists, getData, getACL,
	// getChildren, check, addWatch, checkWatches, removeWatches or sync.
	Op    messages.OpCode
	Path  string
	Scope Scope
	Write bool // the access changes nodes; a check does not
	Watch bool // the access sets or restores a watch
}

// Touches reports whether the access may cover the node at root or one of its descendants. It reads "/x/" and "x" as "/x". A root
// is not a pattern: "/x/*" is the node named "*".
func (a Access) Touches(root string) bool {
	t := jute.Target{Path: a.Path, Reach: jute.Reach(a.Scope)}
	return t.Touches(cleanRoot(root))
}

// cleanRoot corrects the slashes in the root of a subtree, which would otherwise match no node.
func cleanRoot(root string) string {
	if root == "/" || (strings.HasPrefix(root, "/") && !strings.HasSuffix(root, "/") && !strings.Contains(root, "//")) {
		return root
	}
	return path.Clean("/" + root)
}

// Within reports whether the access covers nothing but the node at root and its descendants. Use it for a rule that allows access only
// there. Comparing paths is not enough: a sequential create of /t/bob makes /t/bob0000000001, which is outside /t/bob. Nothing is
// within an empty root, so a rule that finds no root for a client allows nothing.
func (a Access) Within(root string) bool {
	if root == "" {
		return false
	}
	if a.Scope == ScopeSequential || a.Scope == ScopeEphemerals { // Path is only the start of a path
		return root == messages.RootPath || strings.HasPrefix(a.Path, root+"/")
	}
	return messages.HasPathPrefix(a.Path, root)
}

// Accesses lists everything that the item reads or writes, for every form of request. Base rules on Accesses and not on Path or Op, which
// describe only the first operation of a request. A malformed request, which the server does not execute, may have no accesses.
//
// If the item has a transaction, Accesses lists the nodes that it changes, followed by the request's checks. Sequence numbers, recursive
// removals and the ephemeral nodes of a closing session are resolved then.
//
// A multi has an access for each operation, and setWatches one for each watch. Recursive watches, walks, counts and recursive removals
// have ScopeSubtree, so those on "/" touch every root. getEphemerals and the end of a session have ScopeEphemerals. A reconfiguration is
// a setData of /zookeeper/config. The expiry of a TTL or container node is a delete for which Own is true; rejecting it keeps the node.
func (i *Item) Accesses() []Access {
	if i.txn == nil {
		list, _ := requestAccesses(i.sent())
		return list
	}
	var list []Access
	for _, c := range TxnChanges(i.txn) {
		list = append(list, writeAccess(c.Op, c.Path))
	}
	if i.request == nil || i.request.Op == messages.OpCloseSession || len(list) > 0 && i.request.Op != messages.OpMulti {
		return list
	}
	requested, _ := requestAccesses(i.request)
	if len(list) == 0 {
		return requested
	}
	for _, a := range requested {
		if !a.Write {
			list = append(list, a)
		}
	}
	return list
}

func writeAccess(op messages.OpCode, path string) Access {
	return Access{Op: op, Path: path, Write: true}
}

// requestAccesses lists the accesses of a request as the client has sent it. known is false if the operation is not classified.
func requestAccesses(r *messages.Request) (list []Access, known bool) {
	d := jute.NewDecoder(r.Body)
	switch r.Op {
	case messages.OpCloseSession:
		return []Access{{Op: messages.OpDelete, Path: messages.RootPath, Scope: ScopeEphemerals, Write: true}}, true
	case messages.OpPut:
		return putAccesses(jute.DecodePutRequest(&d)), true
	case messages.OpWalk:
		return walkAccesses(jute.DecodeWalkRequest(&d)), true
	}
	for t := range jute.Targets(&d, r.Op) {
		list, known = appendAccesses(list, &t)
		if !known {
			return nil, false
		}
	}
	if d.Err() != nil && (r.Op.IsWrite() || r.Op.IsKeeper() || r.Op == messages.OpMultiRead) {
		return nil, true
	}
	return list, true
}

// appendAccesses appends the accesses of one target. known is false if its operation is not classified.
func appendAccesses(list []Access, t *jute.Target) (_ []Access, known bool) {
	a := Access{Op: t.Op.Equivalent().Base(), Path: strings.Clone(t.Node()), Scope: Scope(t.Reach), Watch: t.Watch}
	switch a.Op {
	case messages.OpDeleteContainer:
		a.Op = messages.OpDelete
	case messages.OpReconfig:
		a.Op = messages.OpSetData
	case messages.OpGetAllChildrenNumber, messages.OpGetEphemerals, messages.OpChildrenPage:
		a.Op = messages.OpGetChildren
	case messages.OpCreate, messages.OpDelete, messages.OpSetData, messages.OpSetACL, messages.OpCheck, messages.OpExists, messages.OpGetData,
		messages.OpGetACL, messages.OpGetChildren, messages.OpAddWatch, messages.OpCheckWatches, messages.OpRemoveWatches, messages.OpSync:
	default:
		return nil, false
	}
	a.Write = a.Op.IsWrite() && a.Op != messages.OpCheck
	if t.Reach == jute.ReachChildren { // the listing itself reads only the parent
		a.Scope = ScopeNode
	}
	list = append(list, a)
	if t.Stats {
		list = append(list, Access{Op: messages.OpExists, Path: a.Path, Scope: Scope(t.Reach)})
	}
	if t.Values {
		list = append(list, Access{Op: messages.OpGetData, Path: a.Path, Scope: Scope(t.Reach)})
	}
	return list, true
}

// nodePath returns the path of the node that a request names. As in ZooKeeper, the empty path is another name for the root.
func nodePath(path string) string { return cmp.Or(path, messages.RootPath) }

func putAccesses(q jute.PutRequest) []Access {
	q.Path = nodePath(q.Path)
	switch q.Mode {
	case jute.PutNew:
		return []Access{writeAccess(messages.OpCreate, q.Path)}
	case jute.PutReplace:
		return []Access{writeAccess(messages.OpDelete, q.Path), writeAccess(messages.OpCreate, q.Path)}
	case jute.PutCreates:
		return []Access{writeAccess(messages.OpSetData, q.Path)}
	}
	return []Access{writeAccess(messages.OpSetData, q.Path), writeAccess(messages.OpSetACL, q.Path)}
}

func walkAccesses(q jute.WalkRequest) []Access {
	q.Path = nodePath(q.Path)
	if q.IsLookup() {
		return []Access{{Op: messages.OpExists, Path: q.Path}}
	}
	list := []Access{
		{Op: messages.OpGetChildren, Path: q.Path, Scope: ScopeSubtree}, {Op: messages.OpExists, Path: q.Path, Scope: ScopeSubtree},
	}
	if q.Data || len(q.Find.Value) > 0 { // a search reveals values one guess at a time
		list = append(list, Access{Op: messages.OpGetData, Path: q.Path, Scope: ScopeSubtree})
	}
	if q.ACL {
		list = append(list, Access{Op: messages.OpGetACL, Path: q.Path, Scope: ScopeSubtree})
	}
	return list
}

// selects reports whether the filter selects an access.
func (m *matcher) selects(a Access) bool { return m.ops&bit(a.Op) != 0 && m.touches(a) }

// touches reports whether an access may cover a node in one of the subtrees.
func (m *matcher) touches(a Access) bool {
	return m.roots == nil || slices.ContainsFunc(m.roots, a.Touches)
}
