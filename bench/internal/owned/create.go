package owned

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// ErrForeign reports that a node which a benchmark needs belongs to someone else.
var ErrForeign = errors.New("exists and is not recognizable as a benchmark's node, so it was left unchanged; choose another --root, " +
	"or use `deleteall` in `troupe cli` if a benchmark has left it without a marker")

// maxRaces limits how often a step is repeated because a concurrent benchmark has changed the same nodes.
const maxRaces = 100

func foreign(path string) error { return fmt.Errorf("%s %w", path, ErrForeign) }

func createRequest(path string, data, acl []byte) request {
	q := newRequest(messages.OpCreate, path)
	q.record = slices.Concat(be.AppendUint32(q.record, uint32(len(data))), data, acl, []byte{0, 0, 0, byte(wire.Persistent)})
	return q
}

func dirRequest(path string) request { return createRequest(path, []byte(Marker), wire.OpenACL) }

// MakeRoot creates the root of a run and its missing ancestors, and adds it to the context's [Trail]. The root may exist.
func (c *Conn) MakeRoot(ctx context.Context, root string) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	trail := TrailOf(ctx)
	known := slices.Contains(trail.Roots(), root)
	trail.Add(root)
	_, err := c.mkdir(ctx, root)
	if err != nil && c.session != nil && ctx.Err() == nil { // the server has refused
		if !known && c.Prune(ctx, path.Dir(root)) == nil {
			trail.Forget(root)
		}
		return fmt.Errorf("%w; --root selects another parent node", err)
	}
	return err
}

// mkdir creates a directory unless it exists. It tries the ancestors only if they are missing, because they may not be writable. A
// concurrent run may remove an empty ancestor at any time.
func (c *Conn) mkdir(ctx context.Context, dir string) (created bool, err error) {
	q := dirRequest(dir)
	for range maxRaces {
		r, err := c.call(ctx, q, wire.CodeNodeExists, wire.CodeNoNode, codeNoAuth)
		switch {
		case err != nil:
			return false, err
		case r.code == codeNoAuth: // a server checks the parent's ACL first
			exists, err := c.call(ctx, newRequest(messages.OpExists, dir, 0), wire.CodeNoNode, codeNoAuth)
			if exists.code == wire.CodeNoNode {
				err = q.check(r)
			}
			return false, err
		case r.code != wire.CodeNoNode:
			return r.code == wire.CodeOK, nil
		case path.Dir(dir) == "/":
			return false, q.check(r)
		}
		if _, err := c.mkdir(ctx, path.Dir(dir)); err != nil {
			return false, err
		}
	}
	return false, q.check(reply{code: wire.CodeNoNode})
}

// MakeDirs creates the root and the directories of a keyspace.
func (c *Conn) MakeDirs(ctx context.Context, k keyspace.Keyspace) error {
	if err := c.MakeRoot(ctx, k.Root); err != nil {
		return err
	}
	all := []request{dirRequest(k.NumberedDir())}
	for d := range k.Dirs() {
		all = append(all, dirRequest(k.Dir(d)))
	}
	var existing []string
	for batch := range slices.Chunk(all, batchOps) {
		replies, err := c.send(ctx, batch, wire.CodeNodeExists, wire.CodeNoNode)
		if err != nil {
			return err
		}
		for i, r := range replies {
			created := r.code == wire.CodeOK
			if r.code == wire.CodeNoNode {
				if created, err = c.mkdir(ctx, batch[i].path); err != nil {
					return err
				}
			}
			if created {
				TrailOf(ctx).addDir(batch[i].path)
			} else {
				existing = append(existing, batch[i].path)
			}
		}
	}
	dirs, err := c.inspect(ctx, existing...)
	for _, dir := range dirs {
		switch {
		case err != nil || dir.ours():
		case dir.blank():
			err = c.borrow(ctx, dir)
		case dir.path != k.NumberedDir(): // sequential nodes cannot collide with others
			err = foreign(dir.path)
		}
	}
	return err
}

// MakeEmpty creates a directory, replacing that of an earlier run. It returns [ErrForeign] if the directory or a node in it is not a
// benchmark's.
func (c *Conn) MakeEmpty(ctx context.Context, dir string) error {
	created, err := c.mkdir(ctx, dir)
	if err == nil && !created {
		var nodes []node
		if nodes, err = c.inspect(ctx, dir); err != nil {
			return err
		}
		if !nodes[0].ours() {
			return foreign(dir)
		}
		r := &removal{conn: c}
		if err := r.remove(ctx, nodes); err != nil {
			return err
		}
		if r.Foreign > 0 {
			return foreign(r.Examples[0])
		}
		_, err = c.mkdir(ctx, dir)
	}
	if err == nil {
		TrailOf(ctx).addDir(dir)
	}
	return err
}

// MakeKeys makes every key exist with a value of the keyspace's size. The directories must exist.
func (c *Conn) MakeKeys(ctx context.Context, k keyspace.Keyspace) error {
	return eachBatch(k, func(paths []string) (err error) {
		for range maxRaces {
			if paths, err = c.makeKeys(ctx, k, paths); err != nil || len(paths) == 0 {
				return err
			}
		}
		return fmt.Errorf("another client keeps changing %s; concurrent runs need the same --size or different roots", paths[0])
	})
}

// makeKeys creates or resizes keys. It returns those that another client has changed in the meantime.
func (c *Conn) makeKeys(ctx context.Context, k keyspace.Keyspace, paths []string) (again []string, err error) {
	value := func(path string) []byte {
		key, _ := k.KeyOf([]byte(path))
		return keyspace.AppendValue(nil, key, uint64(key), k.ValueBytes)
	}
	var creates, updates []request
	for _, path := range paths {
		creates = append(creates, createRequest(path, value(path), ACL(k.ValueBytes)))
	}
	replies, err := c.send(ctx, creates, wire.CodeNodeExists)
	if err != nil {
		return nil, err
	}
	nodes, err := c.inspect(ctx, refused(creates, replies)...)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		switch {
		case n.gone:
			again = append(again, n.path)
		case !n.ours():
			return nil, foreign(n.path)
		case n.size != k.ValueBytes:
			if NeedsTag(k.ValueBytes) {
				updates = append(updates, newRequest(messages.OpSetACL, n.path, be.AppendUint32(slices.Clone(taggedACL), anyVersion)...))
			}
			data := wire.AppendString(nil, string(value(n.path)))
			updates = append(updates, newRequest(messages.OpSetData, n.path, be.AppendUint32(data, n.version)...))
		}
	}
	replies, err = c.send(ctx, updates, codeBadVersion, wire.CodeNoNode)
	return append(again, refused(updates, replies)...), err
}

// refused returns the paths of the requests that did not succeed.
func refused(batch []request, replies []reply) (paths []string) {
	for i, r := range replies {
		if r.code != wire.CodeOK {
			paths = append(paths, batch[i].path)
		}
	}
	return paths
}

// eachBatch passes the paths of all keys to visit, a batch at a time.
func eachBatch(k keyspace.Keyspace, visit func(paths []string) error) error {
	for first, count := 0, batchFor(k.ValueBytes); first < k.Count; first += count {
		paths := make([]string, min(count, k.Count-first))
		for i := range paths {
			paths[i] = k.Path(uint32(first + i))
		}
		if err := visit(paths); err != nil {
			return err
		}
	}
	return nil
}

// batchFor returns the number of values of the given size that one batch may carry.
func batchFor(size int) int { return max(1, min(batchOps, replyBytes/max(1, size))) }

// Tree creates the nodes below the private root of a run in transactions.
type Tree struct {
	Conn    *Conn
	pending []request
	bytes   int
	czxid   uint64 // of the last node; 0 until Finish
}

// Create adds a node with an encoded ACL.
func (t *Tree) Create(ctx context.Context, path string, data, acl []byte) (err error) {
	q := createRequest(path, data, acl)
	if len(t.pending) == batchOps || t.bytes+len(q.record) > batchBytes {
		err = t.flush(ctx)
	}
	t.pending, t.bytes = append(t.pending, q), t.bytes+len(q.record)
	return err
}

// Finish sends the pending creates.
func (t *Tree) Finish(ctx context.Context) error {
	if len(t.pending) == 0 {
		return nil
	}
	last := t.pending[len(t.pending)-1].path
	if err := t.flush(ctx); err != nil {
		return err
	}
	replies, err := t.Conn.exchange(ctx, newRequest(messages.OpExists, last, 0))
	if err == nil && len(replies[0].record) == wire.StatBytes {
		t.czxid = be.Uint64(replies[0].record)
	}
	return err
}

func (t *Tree) flush(ctx context.Context) error {
	batch := t.pending
	t.pending, t.bytes = nil, 0
	return t.Conn.sendAsMulti(ctx, batch, wire.CodeNodeExists) // the batch may have been repeated
}
