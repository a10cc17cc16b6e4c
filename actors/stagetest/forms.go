package stagetest

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The contents of the node that the forms try to read. A reply that contains one of them has revealed it.
const (
	secretValue = "stagetest-secret-value"
	secretChild = "stagetest-secret-child"
	secretACL   = "192.0.2.77"
)

// form is one request that reads or writes a node.
type form struct {
	name string
	op   messages.OpCode
	body []byte
	// does is the plain operation that the form stands for. It is OpAddWatch for all watches.
	does messages.OpCode
	// differs is set if a rule may have a reason to treat the form differently from that operation, as for an ephemeral node.
	differs bool
}

type formList []form

func (l *formList) add(name string, does, op messages.OpCode, body []byte) {
	*l = append(*l, form{name: name, does: does, op: op, body: body})
}

// addWithMultis adds an operation by itself, and as the first and as a later operation of a multi or multiRead.
func (l *formList) addWithMultis(name string, does, op messages.OpCode, body []byte) {
	l.add(name, does, op, body)
	multi, other := messages.OpMulti, multiPart(messages.OpCheck, deleteBody(messages.RootPath))
	if !op.IsWrite() {
		multi, other = messages.OpMultiRead, multiPart(messages.OpGetData, readBody(messages.QuotaPath))
	}
	l.add(name+" in a "+multi.String(), does, multi, jute.AppendMultiEnd(multiPart(op, body)))
	l.add(name+" after another operation in a "+multi.String(), does, multi, jute.AppendMultiEnd(append(other, multiPart(op, body)...)))
}

func multiPart(op messages.OpCode, body []byte) []byte {
	return append(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: op, Err: -1}), body...)
}

// spellings returns the paths with which a read can name a node. The empty path is another name for the root.
func spellings(path string) []string {
	if path == messages.RootPath {
		return []string{path, ""}
	}
	return []string{path}
}

// readForms returns the requests that reveal the node at path. The first form of each operation is the plain one.
func readForms(path string) (l formList) {
	const value, names, stat, acl = messages.OpGetData, messages.OpGetChildren, messages.OpExists, messages.OpGetACL
	l.addWithMultis("getData", value, messages.OpGetData, readBody(path))
	l.addWithMultis("getChildren", names, messages.OpGetChildren, readBody(path))
	l.add("getChildren2", names, messages.OpGetChildren2, readBody(path))
	l.add("exists", stat, messages.OpExists, readBody(path))
	// Only a client that uses one of Keeper's operations may have these in a multiRead.
	other := jute.ListRequest{Path: []byte(messages.QuotaPath)}
	for _, op := range []messages.OpCode{messages.OpGetChildren2, messages.OpExists} {
		body := slices.Concat(multiPart(messages.OpFilteredList, other.Append(nil, messages.OpFilteredList)), multiPart(op, readBody(path)))
		l.add(op.String()+" in Keeper's multiRead", op.Base(), messages.OpMultiRead, jute.AppendMultiEnd(body))
	}
	l.add("getACL", acl, messages.OpGetACL, jute.Path(path).Append(nil))
	l.add("a page of its children", names, messages.OpChildrenPage, (&jute.ChildrenPageRequest{Path: path, Limit: 100, Now: true}).Append(nil))
	l.add("a walk of only the node", stat, messages.OpWalk, (&jute.WalkRequest{Path: path, LongCreates: true, Single: true}).Append(nil))
	list := func(name string, does, op messages.OpCode, q jute.ListRequest) {
		q.Version, q.Limit = jute.ListUnordered, 1000
		l.addWithMultis(name, does, op, q.Append(nil, op))
	}
	list("filteredList", names, messages.OpFilteredList, jute.ListRequest{Path: []byte(path)})
	for _, parent := range spellings(messages.ParentPath(path)) {
		of := " of its parent " + strconv.Quote(parent)
		l.add("a page"+of, stat, messages.OpChildrenPage, (&jute.ChildrenPageRequest{Path: parent, Limit: 100, Now: true}).Append(nil))
		withValues := jute.ListRequest{Path: []byte(parent), WithData: true}
		list("filteredListWithStats"+of, stat, messages.OpFilteredListWithStats, jute.ListRequest{Path: []byte(parent), WithStat: true})
		list("filteredListWithStats"+of+" with values", value, messages.OpFilteredListWithStats, withValues)
		list("listWithOptions"+of+" with values", value, messages.OpListWithOptions, withValues)
	}
	for _, root := range append(spellings(messages.RootPath), path) {
		from := " from " + cmp.Or(root, "the empty path")
		walk := func(name string, does messages.OpCode, q jute.WalkRequest) {
			q.Path = root
			l.add(name+from, does, messages.OpWalk, q.Append(nil))
		}
		walk("a walk", names, jute.WalkRequest{})
		walk("a walk with values (export)", value, jute.WalkRequest{Data: true})
		walk("a walk with ACLs", acl, jute.WalkRequest{ACL: true})
		walk("a search for the value (find)", value, jute.WalkRequest{Find: messages.Find{Value: []byte(secretValue)}})
		list("listRecursive"+from, names, messages.OpListRecursive, jute.ListRequest{Path: []byte(root)})
		list("listWithOptions"+from, names, messages.OpListWithOptions, jute.ListRequest{Path: []byte(root), Recursive: true})
	}
	return l
}

// indirectForms returns the requests that reveal something about the node at path other than its contents: changes, versions and counts.
func indirectForms(path string) (l formList) {
	const watch = messages.OpAddWatch
	for _, op := range []messages.OpCode{messages.OpExists, messages.OpGetData, messages.OpGetChildren} {
		l.add(op.String()+" with a watch", watch, op, (&jute.PathWatch{Path: []byte(path), Watch: true}).Append(nil))
	}
	l.add("a persistent watch", watch, watch, (&jute.PathMode{Path: path, Mode: int32(messages.WatchPersistent)}).Append(nil))
	l.add("a recursive watch on /", watch, watch, (&jute.PathMode{Path: "/", Mode: int32(messages.WatchPersistentRecursive)}).Append(nil))
	for i, kind := range []string{"data", "exists", "child", "persistent", "recursive"} {
		lists := slices.Repeat([][]string{{}}, 5)
		lists[i] = []string{"/stagetest-other", path}
		q := jute.SetWatches{Data: lists[0], Exist: lists[1], Child: lists[2], Persistent: lists[3], PersistentRecursive: lists[4]}
		op := messages.OpSetWatches
		if i > 2 {
			op = messages.OpSetWatches2
		}
		l.add("a restored "+kind+" watch", watch, op, q.Append(nil, op))
	}
	l.add("getAllChildrenNumber", messages.OpGetAllChildrenNumber, messages.OpGetAllChildrenNumber, jute.Path(path).Append(nil))
	l.add("getAllChildrenNumber of /", messages.OpGetAllChildrenNumber, messages.OpGetAllChildrenNumber, jute.Path("/").Append(nil))
	return l
}

// writeForms returns the requests that change the node at path. The first form of each operation is the plain one.
func writeForms(path, data string) (l formList) {
	const create, set, remove = messages.OpCreate, messages.OpSetData, messages.OpDelete
	open := messages.WorldACL(messages.PermAll)
	l.addWithMultis("setData", set, set, setBody(path, data))
	l.add("setACL", messages.OpSetACL, messages.OpSetACL, (&jute.SetACLRequest{Path: path, ACL: open, Version: -1}).Append(nil))
	for _, op := range []messages.OpCode{remove, messages.OpTryRemove} {
		l.addWithMultis(op.String(), remove, op, deleteBody(path))
	}
	l.add("deleteContainer", remove, messages.OpDeleteContainer, jute.Path(path).Append(nil))
	for _, root := range slices.Compact([]string{path, "/" + messages.Namespace(path)}) {
		q := jute.RemoveRecursiveRequest{Path: root, Limit: 99}
		l.addWithMultis("removeRecursive of "+root, remove, messages.OpRemoveRecursive, q.Append(nil))
	}
	put := func(mode jute.PutMode) []byte {
		return (&jute.PutRequest{Path: path, Mode: mode, Data: []byte(data), ACL: open}).Append(nil)
	}
	kind := func(name string, op messages.OpCode, flags int32) {
		q := createRequest(path, data, flags)
		q.TTL = 60_000
		l.addWithMultis(name, create, op, q.Append(nil, op))
	}
	for _, op := range []messages.OpCode{create, messages.OpCreate2, messages.OpCreateIfNotExists} {
		kind(op.String(), op, stage.FlagPersistent)
	}
	l.add("a put of a new node (restore)", create, messages.OpPut, put(jute.PutNew))
	l.add("a put that changes the node (restore)", set, messages.OpPut, put(jute.PutChange))
	same := len(l)
	l.add("a put that replaces the node (restore)", set, messages.OpPut, put(jute.PutReplace))
	l.add("a put that deletes and recreates the node (restore)", remove, messages.OpPut, put(jute.PutReplace))
	kind("an ephemeral create", create, stage.FlagEphemeral)
	kind("createContainer", messages.OpCreateContainer, stage.FlagContainer)
	kind("createTTL", messages.OpCreateTTL, stage.FlagTTL)
	for i := same; i < len(l); i++ {
		l[i].differs = true
	}
	return l
}
