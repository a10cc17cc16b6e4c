package tree

import (
	"fmt"
	"hash/maphash"
	"math/bits"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// applyMulti applies all operations or none. So it first walks through them with the effects that they would have on
// one another, and only then touches the tree.
func (t *Tree) applyMulti(h *messages.TxnHeader, m *messages.MultiTxn, out *Result) error {
	if t.replayer == nil {
		t.check.begin(len(m.Ops))
		if err := t.check.run(t, m, 0, len(m.Ops)); err != nil {
			return err
		}
	}
	return t.applyOps(h, m, 0, len(m.Ops), out)
}

// applyOps applies the operations in [from, to).
func (t *Tree) applyOps(h *messages.TxnHeader, m *messages.MultiTxn, from, to int, out *Result) error {
	out.Ops, out.Changes = slices.Grow(out.Ops, len(m.Ops)-from), slices.Grow(out.Changes, len(m.Ops)-from)
	var hints Hints
	if len(m.Ops) <= PrefetchGroup {
		hints = t.check.hints
	}
	for i := from; i < to; i++ {
		if (i-from)%PrefetchGroup == 0 && len(m.Ops) > maxReusedStates && t.replayer == nil { // the check has left few nodes in the cache
			hints = t.Prefetch(to-i, func(j int) string { return messages.TxnPath(m.Ops[i+j].Body) })
		}
		t.expected = hints[(i-from)%PrefetchGroup]
		item := &m.Ops[i]
		out.Ops = append(out.Ops, OpResult{Op: item.Op})
		if item.Body != nil {
			if err := t.applyOne(h, item.Body, out, &out.Ops[len(out.Ops)-1]); err != nil {
				// Unless a Replayer skipped the check, this is a bug here; the caller ends the process.
				return fmt.Errorf("operation %d of %d: %w", i, len(m.Ops), err)
			}
		}
	}
	return nil
}

// multiCheck tracks the effect that the operations so far would have on the paths that they name. Each path is looked up in the tree only
// once. The memory is reused for the next multi.
type multiCheck struct {
	index  []int32 // hash table with linear probing; a bucket holds a position in states plus 1, or 0
	states []pathState
	parent int   // position of the parent that was used last; the operations of a multi often affect siblings
	hints  Hints // for the group of operations that was checked last
}

type pathState struct {
	path     string
	exists   bool
	children int
}

// maxReusedStates is the maximum number of paths whose memory is reused.
const maxReusedStates = 256

func (c *multiCheck) reset() {
	if cap(c.states) > maxReusedStates {
		*c = multiCheck{}
		return
	}
	clear(c.states)
	c.states = c.states[:0]
}

// begin starts the check of a multi with n operations.
func (c *multiCheck) begin(n int) {
	buckets := 1 << bits.Len(uint(3*n)) // an operation names at most two paths, so the table never fills up
	c.index, c.states = append(c.index[:0], make([]int32, buckets)...), slices.Grow(c.states[:0], n+1)
}

// run checks the operations in [from, to), after all earlier ones.
func (c *multiCheck) run(t *Tree, m *messages.MultiTxn, from, to int) (err error) {
	defer func() {
		if err != nil || to == len(m.Ops) {
			c.reset()
		}
	}()
	for i := from; i < to; i++ {
		if i%PrefetchGroup == 0 {
			c.hints = t.Prefetch(len(m.Ops)-i, func(j int) string { return messages.TxnPath(m.Ops[i+j].Body) })
		}
		t.expected = c.hints[i%PrefetchGroup]
		if err := c.op(t, m.Ops[i].Body); err != nil {
			return fmt.Errorf("operation %d of %d: %w", i, len(m.Ops), err)
		}
	}
	return nil
}

func (c *multiCheck) op(t *Tree, body messages.TxnBody) error {
	switch b := body.(type) {
	case nil:
		return nil
	case *messages.CreateTxn:
		return c.create(t, b.Path)
	case *messages.DeleteTxn:
		return c.delete(t, b.Path)
	case *messages.SetDataTxn:
		return c.change(t, b.Path)
	case *messages.SetACLTxn:
		return c.change(t, b.Path)
	}
	return fmt.Errorf("unexpected transaction type %T", body)
}

// find returns the position of a path's state.
func (c *multiCheck) find(t *Tree, path string) int {
	mask := uint64(len(c.index) - 1)
	at := maphash.Comparable(t.seed, path) & mask
	for ; c.index[at] != 0; at = (at + 1) & mask {
		if i := int(c.index[at] - 1); c.states[i].path == path {
			return i
		}
	}
	s := pathState{path: path}
	if slot := t.seek(path); slot != none {
		s.exists, s.children = true, Node{t, slot}.NumChildren()
	}
	c.states = append(c.states, s)
	c.index[at] = int32(len(c.states))
	return len(c.states) - 1
}

// findParent returns the position of the state of a path's parent. It is cheapest after find, which makes the tree cache that parent.
func (c *multiCheck) findParent(t *Tree, path string) int {
	if parent := messages.ParentPath(path); c.parent >= len(c.states) || c.states[c.parent].path != parent {
		c.parent = c.find(t, parent)
	}
	return c.parent
}

func (c *multiCheck) create(t *Tree, path string) error {
	if !messages.ValidPath(path) || path == messages.RootPath {
		return fmt.Errorf("create %q: invalid path", path)
	}
	node, parent := c.find(t, path), c.findParent(t, path)
	if !c.states[parent].exists {
		return fmt.Errorf("create %q: the parent does not exist", path)
	}
	if c.states[node].exists {
		return fmt.Errorf("create %q: the node already exists", path)
	}
	c.states[node].exists = true
	c.states[parent].children++
	return nil
}

func (c *multiCheck) delete(t *Tree, path string) error {
	node, parent := c.find(t, path), c.findParent(t, path)
	if !c.states[node].exists {
		return fmt.Errorf("delete %q: the node does not exist", path)
	}
	if path == "" || messages.IsBuiltIn(path) {
		return fmt.Errorf("delete %q: cannot delete a built-in node", path)
	}
	if children := c.states[node].children; children > 0 {
		return fmt.Errorf("delete %q: the node has %d children", path, children)
	}
	c.states[node].exists = false
	c.states[parent].children--
	return nil
}

func (c *multiCheck) change(t *Tree, path string) error {
	if node := c.find(t, path); !c.states[node].exists {
		return fmt.Errorf("change %q: the node does not exist", path)
	}
	return nil
}
