package owned

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

const (
	anyVersion  = ^uint32(0)
	maxExamples = 3
	maxPasses   = 3
)

var errInUse = errors.New("another client keeps changing it; stop the benchmarks that use it")

// Removed describes the outcome of a removal.
type Removed struct {
	Deleted int
	// Foreign counts the nodes that were left because no benchmark is known to have created them. Examples has some of their paths.
	Foreign  int
	Examples []string
	// Unreadable counts the foreign nodes whose ACL forbids reading them.
	Unreadable int
}

type removal struct {
	Removed
	conn *Conn
	// failed is the first reason why a benchmark's node remains, other than foreign children.
	failed error
}

func deleteRequest(path string, version uint32) request {
	return newRequest(messages.OpDelete, path, be.AppendUint32(nil, version)...)
}

// Remove deletes all nodes at and below root that benchmarks have created, and then such ancestors as they have created and that are
// empty. Foreign nodes and their ancestors remain, which is not an error. On success the context's [Trail] forgets the root.
func (c *Conn) Remove(ctx context.Context, root string) (Removed, error) {
	r := &removal{conn: c, failed: errInUse}
	// A pass can miss writes of an interrupted run that were still in flight.
	for pass := 0; pass < maxPasses && errors.Is(r.failed, errInUse); pass++ {
		r.Removed, r.failed = Removed{Deleted: r.Deleted}, nil
		if err := c.Sync(ctx, root); err != nil {
			return r.Removed, err
		}
		nodes, err := c.inspect(ctx, root)
		if err == nil && nodes[0].hidden {
			err = fmt.Errorf("read %s: %s; pass the credentials that the benchmark used", root, wire.CodeName(codeNoAuth))
		}
		if err == nil {
			err = r.remove(ctx, nodes)
		}
		if err != nil {
			return r.Removed, err
		}
	}
	err := cmp.Or(r.failed, c.Prune(ctx, path.Dir(root)))
	if err == nil {
		TrailOf(ctx).Forget(root)
	}
	return r.Removed, err
}

// Prune deletes a directory and its ancestors as far as they are empty and have the marker.
func (c *Conn) Prune(ctx context.Context, dir string) error {
	for ; dir != "/"; dir = path.Dir(dir) {
		nodes, err := c.inspect(ctx, dir)
		if err != nil {
			return err
		}
		if nodes[0].gone {
			continue
		}
		if nodes[0].proof != byMarker || nodes[0].hasChildren {
			break
		}
		if _, err := c.call(ctx, deleteRequest(dir, nodes[0].version), wire.CodeNoNode, codeNotEmpty, codeBadVersion, codeNoAuth); err != nil {
			return err
		}
	}
	return nil
}

// Remove is a shortcut that reads no values, and must be followed by [Conn.Remove]. It deletes the given nodes of a finished tree, unless
// they have children or have been replaced.
func (t *Tree) Remove(ctx context.Context, paths []string) error {
	if t.czxid == 0 || len(paths) == 0 {
		return nil
	}
	c := t.Conn
	for chunk := range slices.Chunk(paths, max(1, min(batchOps, batchBytes/len(paths[0])))) {
		var reads, deletes []request
		for _, path := range chunk {
			reads = append(reads, newRequest(messages.OpExists, path, 0))
		}
		replies, err := c.exchange(ctx, reads...)
		for i, r := range replies {
			if len(r.record) == wire.StatBytes && be.Uint64(r.record) <= t.czxid {
				deletes = append(deletes, deleteRequest(chunk[i], anyVersion))
			}
		}
		if err == nil {
			err = c.sendAsMulti(ctx, deletes, wire.CodeNoNode, codeNotEmpty)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RemoveKeys deletes the keys of a keyspace. It returns [ErrForeign] if another node remains in the place of one.
func (c *Conn) RemoveKeys(ctx context.Context, k keyspace.Keyspace) error {
	if err := c.Sync(ctx, k.Root); err != nil {
		return err
	}
	r := &removal{conn: c}
	err := eachBatch(k, func(paths []string) error {
		nodes, err := c.inspect(ctx, paths...)
		if err != nil {
			return err
		}
		return r.remove(ctx, nodes)
	})
	if err == nil && r.Foreign > 0 {
		return foreign(r.Examples[0])
	}
	return cmp.Or(err, r.failed)
}

// remove deletes what benchmarks have created of the given subtrees.
func (r *removal) remove(ctx context.Context, nodes []node) error {
	for i := range nodes {
		if _, err := r.empty(ctx, &nodes[i]); err != nil {
			return err
		}
	}
	return r.delete(ctx, nodes)
}

// empty deletes what benchmarks have created below a node, and reports whether its children included a load's values.
func (r *removal) empty(ctx context.Context, parent *node) (heldValues bool, err error) {
	paths, err := r.conn.children(ctx, parent)
	if parent.hasChildren = len(paths) > 0; !parent.hasChildren {
		return false, err
	}
	children, err := r.conn.inspect(ctx, paths...)
	if err != nil {
		return false, err
	}
	for i := range children {
		n := &children[i]
		held, err := r.empty(ctx, n)
		if err != nil {
			return false, err
		}
		if held && n.blank() && !borrowed(n, children) {
			n.proof = byContents
		}
	}
	proveByOrder(parent, children)
	if r.failed != nil { // a borrowed directory may still contain values, so it needs its protection
		children = slices.DeleteFunc(children, func(n node) bool { return path.Ext(n.path) == borrowedSuffix })
	}
	err = r.delete(ctx, children)
	parent.hasChildren = slices.ContainsFunc(children, func(n node) bool { return !n.gone })
	return holdsValues(children), err
}

// delete deletes those nodes that are a benchmark's and have no children, if they have not changed since they were inspected.
func (r *removal) delete(ctx context.Context, nodes []node) error {
	for chunk := range slices.Chunk(nodes, batchOps) {
		var batch []request
		var targets []*node
		for i, n := range chunk {
			switch {
			case n.gone:
			case !n.ours():
				if n.hidden {
					r.Unreadable++
				}
				if r.Foreign++; r.Foreign <= maxExamples {
					r.Examples = append(r.Examples, n.path)
				}
			case !n.hasChildren:
				batch, targets = append(batch, deleteRequest(n.path, n.version)), append(targets, &chunk[i])
			}
		}
		replies, err := r.conn.exchange(ctx, batch...)
		if err != nil {
			return err
		}
		for i, reply := range replies {
			switch reply.code {
			case wire.CodeOK, wire.CodeNoNode:
				targets[i].gone = true
				r.Deleted++
			case codeBadVersion, codeNotEmpty:
				r.failed = cmp.Or(r.failed, batch[i].failed(errInUse))
			default:
				r.failed = cmp.Or(r.failed, batch[i].check(reply))
			}
		}
	}
	return nil
}
