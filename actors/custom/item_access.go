package custom

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Scope specifies which nodes an Access covers.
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
	root = cleanRoot(root)
	if messages.HasPathPrefix(a.Path, root) {
		return true
	}
	switch a.Scope {
	case ScopeChildren:
		return messages.ParentPath(root) == a.Path
	case ScopeSubtree:
		return messages.HasPathPrefix(root, a.Path)
	case ScopeSequential:
		return addsSequence(root, a.Path)
	case ScopeEphemerals:
		return strings.HasPrefix(root, a.Path)
	}
	return false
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

// addsSequence reports whether path may be prefix followed by a sequence number.
func addsSequence(path, prefix string) bool {
	rest, ok := strings.CutPrefix(path, prefix)
	return ok && strings.Trim(rest, "-0123456789") == ""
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
	switch {
	case isMulti(r.Op) || r.Op.IsKeeper():
		if parts, ok := requestParts(r); ok {
			for _, p := range parts {
				list = appendPartAccesses(list, p)
			}
		}
		known = true
	case r.Op.IsWrite():
		list, known = writeAccesses(r)
	default:
		list, known = readAccesses(r)
	}
	for i := range list {
		list[i].Path = nodePath(list[i].Path)
	}
	return list, known
}

// nodePath returns the path of the node that a request names. As in ZooKeeper, the empty path is another name for the root.
func nodePath(path string) string { return cmp.Or(path, messages.RootPath) }

func writeAccesses(r *messages.Request) (list []Access, known bool) {
	switch r.Op.Base() {
	case messages.OpCreate, messages.OpDelete, messages.OpDeleteContainer, messages.OpSetData, messages.OpSetACL, messages.OpCheck:
		for _, c := range requestChanges(r) {
			list = append(list, Access{Op: c.Op, Path: c.Path, Write: c.Op != messages.OpCheck})
			if c.Sequential {
				list[0].Scope = ScopeSequential
			}
		}
	case messages.OpPut:
		d := jute.NewDecoder(r.Body)
		switch q := jute.DecodePutRequest(&d); q.Mode {
		case jute.PutNew:
			list = []Access{writeAccess(messages.OpCreate, q.Path)}
		case jute.PutReplace:
			list = []Access{writeAccess(messages.OpDelete, q.Path), writeAccess(messages.OpCreate, q.Path)}
		case jute.PutCreates:
			list = []Access{writeAccess(messages.OpSetData, q.Path)}
		default:
			list = []Access{writeAccess(messages.OpSetData, q.Path), writeAccess(messages.OpSetACL, q.Path)}
		}
	case messages.OpReconfig:
		list = []Access{writeAccess(messages.OpSetData, messages.ConfigPath)}
	case messages.OpCloseSession:
		list = []Access{{Op: messages.OpDelete, Path: messages.RootPath, Scope: ScopeEphemerals, Write: true}}
	case messages.OpCreateSession:
	default:
		return nil, false
	}
	return list, true
}

func readAccesses(r *messages.Request) (list []Access, known bool) {
	d := jute.NewDecoder(r.Body)
	switch op := r.Op.Base(); op {
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren:
		q := jute.DecodePathWatch(&d)
		list = []Access{{Op: op, Path: string(q.Path), Watch: q.Watch}}
	case messages.OpGetACL, messages.OpSync, messages.OpCheckWatches, messages.OpRemoveWatches:
		list = []Access{{Op: op, Path: string(jute.DecodePrefix(&d))}}
	case messages.OpGetAllChildrenNumber:
		list = []Access{{Op: messages.OpGetChildren, Path: string(jute.DecodePrefix(&d)), Scope: ScopeSubtree}}
	case messages.OpGetEphemerals:
		prefix := string(jute.DecodePrefix(&d))
		if strings.TrimSpace(prefix) == "" {
			prefix = messages.RootPath
		}
		list = []Access{{Op: messages.OpGetChildren, Path: prefix, Scope: ScopeEphemerals}}
	case messages.OpChildrenPage:
		path := jute.DecodeChildrenPageRequest(&d).Path
		list = []Access{{Op: messages.OpGetChildren, Path: path}, {Op: messages.OpExists, Path: path, Scope: ScopeChildren}}
	case messages.OpWalk:
		list = walkAccesses(jute.DecodeWalkRequest(&d))
	case messages.OpAddWatch:
		q := jute.DecodePathMode(&d)
		list = []Access{{Op: op, Path: q.Path, Watch: true}}
		if messages.WatchMode(q.Mode) == messages.WatchPersistentRecursive {
			list[0].Scope = ScopeSubtree
		}
	case messages.OpSetWatches:
		q := jute.DecodeSetWatches(&d, r.Op)
		for _, l := range watchLists(&q) {
			for _, path := range *l.paths {
				list = append(list, l.access(path))
			}
		}
	case messages.OpPing, messages.OpAuth, messages.OpSASL, messages.OpWhoAmI:
	default:
		return nil, false
	}
	return list, true
}

func walkAccesses(q jute.WalkRequest) []Access {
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

// watchList is one of the lists in a setWatches request, with the operation that sets such a watch.
type watchList struct {
	paths *[]string
	op    messages.OpCode
	scope Scope
}

func (l watchList) access(path string) Access {
	return Access{Op: l.op, Path: nodePath(path), Scope: l.scope, Watch: true}
}

func watchLists(q *jute.SetWatches) []watchList {
	return []watchList{
		{&q.Data, messages.OpGetData, ScopeNode}, {&q.Exist, messages.OpExists, ScopeNode}, {&q.Child, messages.OpGetChildren, ScopeNode},
		{&q.Persistent, messages.OpAddWatch, ScopeNode}, {&q.PersistentRecursive, messages.OpAddWatch, ScopeSubtree},
	}
}

// appendPartAccesses appends the accesses of a part of a multi or multiRead, or of one of Keeper's operations.
func appendPartAccesses(list []Access, p jute.MultiOp) []Access {
	a := Access{Op: p.Op.Equivalent().Base(), Path: partPath(p)}
	a.Write = a.Op.IsWrite() && a.Op != messages.OpCheck
	below, scope := reachOf(p), ScopeChildren
	if below.deep {
		a.Scope, scope = ScopeSubtree, ScopeSubtree
	}
	switch q := p.Record.(type) {
	case jute.CreateRequest:
		if stage.IsSequentialFlag(q.Flags) {
			a.Scope = ScopeSequential
		}
	case jute.PathWatch:
		a.Watch = q.Watch
	case jute.ListRequest:
		a.Watch = q.Watch
	}
	list = append(list, a)
	for _, op := range []messages.OpCode{messages.OpExists, messages.OpGetData} {
		if below.ops&bit(op) != 0 {
			list = append(list, Access{Op: op, Path: a.Path, Scope: scope})
		}
	}
	return list
}

// selects reports whether the filter selects an access.
func (m *matcher) selects(a Access) bool { return m.ops&bit(a.Op) != 0 && m.touches(a) }

// touches reports whether an access may cover a node in one of the subtrees.
func (m *matcher) touches(a Access) bool {
	return m.roots == nil || slices.ContainsFunc(m.roots, a.Touches)
}
