package jute

import (
	"iter"
	"strings"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
)

// Reach specifies which nodes a Target covers.
type Reach uint8

// The reaches. The names of a node's children belong to that node, so a plain getChildren has ReachNode.
const (
	ReachNode       Reach = iota // the node at Path
	ReachChildren                // that node and its children
	ReachSubtree                 // that node and all its descendants
	ReachSequential              // the node whose path is Path followed by a sequence number
	ReachPrefix                  // the nodes whose paths start with the text in Path
)

// Target describes the nodes that one operation of a request reads, changes or watches.
type Target struct {
	Path          string          // as the client has sent it, so it may be invalid; it shares the memory of the record
	Op            messages.OpCode // for a restored watch, the operation that sets such a watch
	ValueSize     int             // of a create or setData, in bytes
	Reach         Reach
	Watch         bool // the operation sets or restores a watch
	Stats, Values bool // a page of children or one of Keeper's listings returns these for each node that it lists
}

// Node returns Path, or "/" if Path is another name for the root: an empty path, as in ZooKeeper, or a blank prefix.
func (t *Target) Node() string {
	if t.Path == "" || (t.Reach == ReachPrefix && strings.TrimSpace(t.Path) == "") {
		return messages.RootPath
	}
	return t.Path
}

// Touches reports whether the target may cover the node at root or one of its descendants.
func (t *Target) Touches(root string) bool {
	path := t.Node()
	if messages.HasPathPrefix(path, root) {
		return true
	}
	switch t.Reach {
	case ReachChildren:
		return messages.ParentPath(root) == path
	case ReachSubtree:
		return messages.HasPathPrefix(root, path)
	case ReachSequential:
		rest, ok := strings.CutPrefix(root, path)
		return ok && strings.Trim(rest, "-0123456789") == ""
	case ReachPrefix:
		return strings.HasPrefix(root, path)
	}
	return false
}

// Targets yields the targets of the request whose record is in d: one for each operation of a multi or multiRead, one for each watch of a
// setWatches, none for an operation on the session, and otherwise one. It allocates nothing for a well-formed record.
//
// It ends after a malformed operation, whose target has the fields that precede the error, and leaves the error in d. That check covers
// the whole record of a multi, a multiRead, one of Keeper's operations and a write of a node, but may end at the path of other requests.
func Targets(d *Decoder, op messages.OpCode) iter.Seq[Target] {
	return func(yield func(Target) bool) { scanTargets(d, op, yield) }
}

func scanTargets(d *Decoder, op messages.OpCode, yield func(Target) bool) {
	switch op {
	case messages.OpMulti, messages.OpMultiRead:
		for h := DecodeMultiHeader(d); !h.Done && d.Err() == nil; h = DecodeMultiHeader(d) {
			if !admits(op, h.Op) {
				d.fail("operation %v is not allowed in a %v", h.Op, op)
			}
			if !yield(decodeTarget(d, h.Op)) {
				return
			}
		}
	case messages.OpSetWatches:
		scanWatches(d, restoredWatches[:3], yield)
	case messages.OpSetWatches2:
		scanWatches(d, restoredWatches, yield)
	case messages.OpReconfig:
		yield(Target{Op: op, Path: messages.ConfigPath})
	case messages.OpCreateSession, messages.OpCloseSession, messages.OpPing, messages.OpAuth, messages.OpSASL, messages.OpWhoAmI,
		messages.OpRejected:
	default:
		yield(decodeTarget(d, op))
	}
}

// admits reports whether a multi or multiRead may contain an operation, with Keeper's extensions.
func admits(multi, op messages.OpCode) bool {
	switch op.Equivalent().Base() {
	case messages.OpCreate, messages.OpDelete, messages.OpCheck, messages.OpSetData:
		return multi == messages.OpMulti
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren:
		return multi == messages.OpMultiRead
	}
	return false
}

// restoredWatches describes the lists of a setWatches2, in their order. A setWatches has the first three.
var restoredWatches = []Target{
	{Op: messages.OpGetData}, {Op: messages.OpExists}, {Op: messages.OpGetChildren},
	{Op: messages.OpAddWatch}, {Op: messages.OpAddWatch, Reach: ReachSubtree},
}

func scanWatches(d *Decoder, lists []Target, yield func(Target) bool) {
	d.Long()
	for _, t := range lists {
		t.Watch = true
		n, _ := d.Count(4)
		for range n {
			t.Path = sharedString(decodePathView(d))
			if d.Err() != nil || !yield(t) {
				return
			}
		}
	}
}

// decodeTarget reads the record of an operation that names one path.
func decodeTarget(d *Decoder, op messages.OpCode) Target {
	if op.IsKeeper() && !op.IsWrite() {
		q := decodeListOptions(d, op)
		if q.Version == ListOrdered {
			d.View()
		}
		return q.target(op)
	}
	path, ok := d.View()
	if !ok && op != messages.OpCheck && op != messages.OpSetData && op != messages.OpSetACL && op != messages.OpGetEphemerals {
		d.fail("unexpected null path")
	}
	t := Target{Op: op, Path: sharedString(path)}
	switch op.Base() {
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren:
		t.Watch = d.Bool()
	case messages.OpCreate, messages.OpCreateIfNotExists:
		t.ValueSize = skipValue(d)
		skipACL(d)
		t.Reach = createReach(d.Int())
		if op == messages.OpCreateTTL {
			d.Long()
		}
	case messages.OpSetData:
		t.ValueSize = skipValue(d)
		d.Int()
	case messages.OpDelete, messages.OpCheck, messages.OpCheckNotExists, messages.OpTryRemove:
		d.Int()
	case messages.OpCheckStat:
		d.take(4 + StatSize)
	case messages.OpSetACL:
		skipACL(d)
		d.Int()
	case messages.OpPut:
		d.Int()
		skipValue(d)
		skipACL(d)
		d.take(3*8 + 3*4 + 1) // the fields from Owner to Counted
	case messages.OpRemoveRecursive:
		t.Reach = removalReach(uint32(d.Int()))
	case messages.OpAddWatch:
		t.Watch = true
		if messages.WatchMode(d.Int()) == messages.WatchPersistentRecursive {
			t.Reach = ReachSubtree
		}
	case messages.OpWalk, messages.OpGetAllChildrenNumber:
		t.Reach = ReachSubtree
	case messages.OpChildrenPage:
		t.Reach = ReachChildren
		t.Stats = true
	case messages.OpGetEphemerals:
		t.Reach = ReachPrefix
	}
	return t
}

// Target returns what Targets yields for the operation, or a Target without a path if Record is nil.
func (p *MultiOp) Target() Target {
	switch q := p.Record.(type) {
	case CreateRequest:
		return Target{Op: p.Op, Path: q.Path, Reach: createReach(q.Flags), ValueSize: len(q.Data)}
	case SetDataRequest:
		return Target{Op: p.Op, Path: q.Path, ValueSize: len(q.Data)}
	case PathVersion:
		return Target{Op: p.Op, Path: q.Path}
	case CheckStatRequest:
		return Target{Op: p.Op, Path: q.Path}
	case RemoveRecursiveRequest:
		return Target{Op: p.Op, Path: q.Path, Reach: removalReach(q.Limit)}
	case PathWatch:
		return Target{Op: p.Op, Path: sharedString(q.Path), Watch: q.Watch}
	case ListRequest:
		return q.target(p.Op)
	}
	return Target{Op: p.Op}
}

func (r *ListRequest) target(op messages.OpCode) Target {
	t := Target{Op: op, Path: sharedString(r.Path), Watch: r.Watch, Stats: r.WithStat, Values: r.WithData}
	if r.Recursive || op == messages.OpListRecursive {
		t.Reach = ReachSubtree
	} else if r.WithStat || r.WithData {
		t.Reach = ReachChildren
	}
	return t
}

func createReach(flags int32) Reach {
	if flags == 2 || flags == 3 || flags == 6 { // the sequential forms of a persistent, an ephemeral and a TTL node
		return ReachSequential
	}
	return ReachNode
}

// removalReach returns the reach of a recursive removal that may delete limit nodes.
func removalReach(limit uint32) Reach {
	if limit > 1 {
		return ReachSubtree
	}
	return ReachNode
}

func skipValue(d *Decoder) (size int) {
	value, _ := d.View()
	return len(value)
}

func sharedString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
