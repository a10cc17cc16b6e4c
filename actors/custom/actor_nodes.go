package custom

import (
	"bytes"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Node is a copy of a znode.
type Node struct {
	Path      string
	Data      []byte
	Ephemeral bool
}

// Children returns copies of the children of a node, sorted by path. It returns nil if the node has no children or does not exist. It does
// not check ACLs. The pipeline waits while the data is copied, so use it for a stage's own configuration and not for large directories.
//
// When called for a batch at BeforeProposal, Children also reflects the writes of earlier batches that are not committed yet. It does not
// reflect the writes of the current batch, because a stage may still reject them. See Item.EndBatch.
func (e *Env) Children(path string) []Node {
	nodes := map[string]Node{}
	var applied messages.Zxid
	accepted := e.runner.accepted.Load() // loaded before the tree is read, so that no transaction is missing from both
	e.Read(func(t *tree.Tree) {
		applied = t.LastZxid()
		if parent, ok := t.LookupString(path); ok {
			for n := range parent.Children {
				child := messages.JoinPath(path, string(n.Name()))
				nodes[child] = Node{Path: child, Data: bytes.Clone(messages.WithoutSecrets(child, n.Data())), Ephemeral: n.Owner().IsEphemeral()}
			}
		}
	})
	if accepted != nil {
		for i := range *accepted {
			if txn := &(*accepted)[i]; txn.Header.Zxid > applied {
				changeChildren(nodes, path, TxnChanges(txn))
			}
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
		case messages.OpCreate, messages.OpSetData:
			nodes[c.Path] = Node{Path: c.Path, Data: bytes.Clone(c.Data), Ephemeral: c.Ephemeral || nodes[c.Path].Ephemeral}
		case messages.OpDelete:
			delete(nodes, c.Path)
		}
	}
}

// EndBatch makes this write the last one of its batch at BeforeProposal. The stage must still release the later items, but need not check
// them: the server ignores the results, and validates those writes again in a later batch, when the outcome of this write is certain.
//
// Call EndBatch for a write that changes how the stage treats later writes, such as a write to the stage's own configuration. The
// stage may receive this write and the earlier ones again. EndBatch has no effect at the other hook points.
func (i *Item) EndBatch() { i.endsBatch = true }

// Narrow restricts a stage at BeforeProposal to those writes in its Filter that affect the subtrees at the given paths. Other writes bypass
// the stage, even after it has failed. Without paths, Narrow removes the restriction. It has no effect at the other hook points.
//
// Narrow is for a stage that learns its paths at run time. Call it before releasing the last item of a batch; it applies from the next
// batch on. A new instance of the stage may not receive any write outside the previous instance's paths until it has received one inside.
func (e *Env) Narrow(paths ...string) {
	m := newMatcher(Filter{Paths: paths})
	e.runner.narrowed.Store(&m)
}
