package custom

import (
	"bytes"
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// View reads the tree without checking ACLs; see Env.TreeAfter, Env.TreeBefore and Env.Committed. Its methods return copies, and any
// goroutine may call them. They read "/x/" and "x" as "/x", except for Node and Exists of the committed tree.
type View struct {
	read    func(func(*tree.Tree)) // Env.Read, whose tree returns copies
	pending *pendingWrites         // nil for the committed tree
	upTo    messages.Zxid          // the last pending transaction that the view includes
}

// Node returns a copy of a node, and reports whether the node exists.
func (v View) Node(path string) (Node, bool) { return v.lookup(path, true) }

// Exists reports whether a node exists.
func (v View) Exists(path string) bool {
	_, ok := v.lookup(path, false)
	return ok
}

func (v View) lookup(path string, withData bool) (node Node, ok bool) {
	if v.pending != nil && path != "" { // before prep, "/x/" can be the path of a sequential create
		path = cleanRoot(path)
	}
	writes := v.pending.indexed().nodes[path]
	last := sort.Search(len(writes), func(i int) bool { return writes[i].zxid > v.upTo }) - 1
	var w *nodeWrite
	v.read(func(t *tree.Tree) {
		if last >= 0 && writes[last].zxid > t.LastZxid() {
			w = &writes[last]
		}
		var n tree.Node
		if n, ok = t.LookupString(path); ok {
			node = storedNode(path, n, nil)
			if withData && w == nil {
				node.Data = messages.WithoutSecrets(path, n.Data())
			}
		}
	})
	switch {
	case w == nil:
		return node, ok
	case w.deleted:
		return Node{}, false
	case w.created != nil:
		node = createdNode(w.created, nil)
	}
	if withData {
		node.Data = bytes.Clone(w.data)
	}
	return node, true
}

func storedNode(path string, n tree.Node, data []byte) Node {
	o := n.Owner()
	data = messages.WithoutSecrets(path, data)
	return Node{Path: path, Data: data, Ephemeral: o.IsEphemeral(), Container: o.IsContainer(), TTL: ttl(o.TTL())}
}

func createdNode(c *Change, data []byte) Node {
	return Node{Path: c.Path, Data: bytes.Clone(data), Ephemeral: c.Ephemeral, Container: c.Container, TTL: c.TTL}
}

// NumChildren returns the number of a node's children, or 0 if the node does not exist. Its cost does not depend on that number.
func (v View) NumChildren(path string) (n int) {
	path = cleanRoot(path)
	steps := v.pending.indexed().children[path]
	v.read(func(t *tree.Tree) {
		if node, ok := t.LookupString(path); ok {
			n = node.NumChildren()
		}
		n += steps.at(max(v.upTo, t.LastZxid())) - steps.at(t.LastZxid())
	})
	return n
}

// NumDescendants returns the number of nodes below a node, or 0 if the node does not exist. The pipeline waits while the subtree is
// counted, which happens once per batch at BeforeProposal. For a large subtree, use ZooKeeper's quotas instead.
func (v View) NumDescendants(path string) (n int) {
	path = cleanRoot(path)
	index := v.pending.indexed()
	steps := index.descendants[path]
	if base, ok := index.counted.Load(path); ok {
		return base.(int) + steps.at(v.upTo)
	}
	v.read(func(t *tree.Tree) {
		n, _ = t.Descendants([]byte(path))
		n -= steps.at(t.LastZxid())
	})
	if v.pending != nil {
		index.counted.Store(path, n)
	}
	return n + steps.at(v.upTo)
}

// Children returns copies of a node's children, sorted by path. The pipeline waits while the data is copied, so use NumChildren or Node
// for large directories.
func (v View) Children(path string) []Node {
	path = cleanRoot(path)
	nodes := map[string]Node{}
	var applied messages.Zxid
	v.read(func(t *tree.Tree) {
		applied = t.LastZxid()
		if parent, ok := t.LookupString(path); ok {
			for n := range parent.Children {
				child := messages.JoinPath(path, string(n.Name()))
				nodes[child] = storedNode(child, n, n.Data())
			}
		}
	})
	for txn := range v.pending.all {
		if applied < txn.Header.Zxid && txn.Header.Zxid <= v.upTo {
			changeChildren(nodes, path, TxnChanges(txn))
		}
	}
	var list []Node
	for _, child := range slices.Sorted(maps.Keys(nodes)) {
		list = append(list, nodes[child])
	}
	return list
}

// changeChildren applies the changes that affect children of parent to nodes.
func changeChildren(nodes map[string]Node, parent string, changes []Change) {
	for _, c := range changes {
		if c.Path == parent || messages.ParentPath(c.Path) != parent {
			continue
		}
		switch c.Op {
		case messages.OpCreate:
			nodes[c.Path] = createdNode(&c, c.Data)
		case messages.OpSetData:
			n := nodes[c.Path]
			n.Path, n.Data = c.Path, bytes.Clone(c.Data)
			nodes[c.Path] = n
		case messages.OpDelete:
			delete(nodes, c.Path)
		}
	}
}

// pendingWrites holds the transactions that the tree may not have applied yet, in zxid order. The tree advances while a stage reads it,
// so each read adds only the transactions after the tree's zxid. A nil *pendingWrites is empty.
type pendingWrites struct {
	accepted []messages.Proposal  // of earlier rounds
	round    []*messages.Proposal // of the current round, including those that a stage may still reject

	viewed atomic.Bool // the stage has asked for a view that includes the round; see stage.ValidationItem.Tentative
	index  atomic.Pointer[writeIndex]
}

func (p *pendingWrites) all(yield func(*messages.Proposal) bool) {
	if p == nil {
		return
	}
	for i := range p.accepted {
		if !yield(&p.accepted[i]) {
			return
		}
	}
	slices.Values(p.round)(yield)
}

// writeIndex holds the pending writes by path. Its maps are immutable.
type writeIndex struct {
	nodes                 map[string][]nodeWrite
	children, descendants map[string]countSteps
	counted               sync.Map // path → number of its descendants before the first pending write
}

var noWrites writeIndex

// nodeWrite is the state of a node after a transaction.
type nodeWrite struct {
	zxid    messages.Zxid
	data    []byte
	deleted bool
	created *Change // nil if no pending write has created the node, so that the tree has its type
}

// countSteps is the running total by which the pending writes change a count.
type countSteps []countStep

type countStep struct {
	zxid  messages.Zxid
	total int
}

// at returns the total after the transaction with the given zxid.
func (s countSteps) at(zxid messages.Zxid) int {
	if n := sort.Search(len(s), func(i int) bool { return s[i].zxid > zxid }); n > 0 {
		return s[n-1].total
	}
	return 0
}

func (s countSteps) add(zxid messages.Zxid, n int) countSteps {
	if len(s) > 0 {
		n += s[len(s)-1].total
	}
	return append(s, countStep{zxid, n})
}

// indexed builds the index on first use, so that it costs nothing for stages that do not read the tree.
func (p *pendingWrites) indexed() *writeIndex {
	if p == nil {
		return &noWrites
	}
	if p.index.Load() == nil {
		x := &writeIndex{nodes: map[string][]nodeWrite{}, children: map[string]countSteps{}, descendants: map[string]countSteps{}}
		for txn := range p.all {
			for _, c := range TxnChanges(txn) {
				x.add(txn.Header.Zxid, &c)
			}
		}
		p.index.CompareAndSwap(nil, x)
	}
	return p.index.Load()
}

func (x *writeIndex) add(zxid messages.Zxid, c *Change) {
	w, growth := nodeWrite{zxid: zxid, data: c.Data}, 0
	earlier := x.nodes[c.Path]
	switch c.Op {
	case messages.OpCreate:
		w.created, growth = c, 1
	case messages.OpDelete:
		w.deleted, growth = true, -1
	case messages.OpSetData:
		if n := len(earlier); n > 0 {
			w.created = earlier[n-1].created
		}
	default:
		return
	}
	x.nodes[c.Path] = append(earlier, w)
	if growth == 0 {
		return
	}
	parent := messages.ParentPath(c.Path)
	x.children[parent] = x.children[parent].add(zxid, growth)
	for path := c.Path; path != messages.RootPath; {
		path = messages.ParentPath(path)
		x.descendants[path] = x.descendants[path].add(zxid, growth)
	}
}
