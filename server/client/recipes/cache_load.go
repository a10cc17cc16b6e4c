package recipes

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// maxCacheReads is the number of reads that a Cache keeps in flight.
const maxCacheReads = 64

// fetchedNode is the result of reading one path.
type fetchedNode struct {
	node     *Node // nil if the node does not exist or may not be read
	denied   bool
	children []string // paths; nil if they were not listed
}

// read implements mirrorSource. It reads one level of the tree at a time. The watch is already in place, so a node that changes during the
// read is read again later.
func (c *Cache) read(ctx context.Context, session *client.Client, changed []string) (func(), error) {
	all, level := changed == nil, changed
	if all {
		level = []string{c.mirror.path}
	}
	found := map[string]fetchedNode{}
	var denied []string
	for len(level) > 0 {
		results, err := c.fetchAll(ctx, session, level, all)
		if err != nil {
			return nil, err
		}
		var next []string
		for i, r := range results {
			found[level[i]] = r
			next = append(next, r.children...)
			if r.denied {
				denied = append(denied, level[i])
			}
		}
		level = slices.DeleteFunc(next, func(path string) bool {
			r := found[path] // a listed node that was missing earlier in this read has been created since
			return r.node != nil || r.denied
		})
	}
	if len(denied) > 0 {
		c.mirror.conn.Logger().Warn("the cache omits nodes that this client may not read", "count", len(denied), "first", denied[0])
	}
	paths := slices.Sorted(maps.Keys(found)) // parents first
	return func() {
		for _, path := range paths {
			c.apply(path, found[path])
		}
		if all {
			for path := range c.nodes {
				if _, ok := found[path]; !ok {
					c.remove(path)
				}
			}
		}
	}, nil
}

// fetchAll reads the paths concurrently, so that the requests are pipelined on the connection.
func (c *Cache) fetchAll(ctx context.Context, session *client.Client, paths []string, all bool) ([]fetchedNode, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	results := make([]fetchedNode, len(paths))
	var taken atomic.Int64
	var wg sync.WaitGroup
	for range min(len(paths), maxCacheReads) {
		wg.Go(func() {
			for i := int(taken.Add(1)) - 1; i < len(paths) && ctx.Err() == nil; i = int(taken.Add(1)) - 1 {
				r, err := c.fetch(ctx, session, paths[i], all)
				switch {
				case err == nil:
					results[i] = r
				case errors.Is(err, client.ErrNoNode):
				case errors.Is(err, client.ErrNoAuth) && paths[i] != c.mirror.path:
					results[i].denied = true
				default:
					cancel(err)
				}
			}
		})
	}
	wg.Wait()
	return results, context.Cause(ctx)
}

// fetch reads one node. It lists the children if all is set or the node is new to the cache; otherwise the watch reports them.
func (c *Cache) fetch(ctx context.Context, session *client.Client, path string, all bool) (fetchedNode, error) {
	data, stat, err := session.Get(ctx, path)
	if err != nil {
		return fetchedNode{}, err
	}
	r := fetchedNode{node: &Node{Path: path, Data: data, Stat: stat}}
	if old := c.nodes[path]; stat.NumChildren == 0 || !all && old != nil && old.Stat.Czxid == stat.Czxid {
		return r, nil
	}
	names, _, err := session.Children(ctx, path)
	for _, name := range names {
		r.children = append(r.children, messages.JoinPath(path, name))
	}
	return r, err
}

// apply stores the result of a read. The caller must hold the mirror's mutex, as for the methods below.
func (c *Cache) apply(path string, r fetchedNode) {
	if old := c.nodes[path]; old != nil && (r.node == nil || old.Stat.Czxid != r.node.Stat.Czxid) {
		c.remove(path)
	}
	old := c.nodes[path]
	if r.node == nil || old != nil && sameNode(old, r.node) {
		return
	}
	if parent := messages.ParentPath(path); path != c.mirror.path {
		if c.nodes[parent] == nil {
			return // the parent may not be read, or it is new and its own event will load this node
		}
		if c.children[parent] == nil {
			c.children[parent] = map[string]struct{}{}
		}
		c.children[parent][path] = struct{}{}
	}
	c.nodes[path] = r.node
	for consumer := range c.consumers {
		consumer.note(path, old, r.node)
	}
}

// remove removes a cached node and its descendants.
func (c *Cache) remove(path string) {
	for child := range c.children[path] {
		c.remove(child)
	}
	for consumer := range c.consumers {
		consumer.note(path, c.nodes[path], nil)
	}
	delete(c.nodes, path)
	delete(c.children, path)
	delete(c.children[messages.ParentPath(path)], path)
}

// sameNode also compares the data, because an ensemble that was restored from a backup may use a zxid again.
func sameNode(a, b *Node) bool { return sameRevision(a.Stat, b.Stat) && bytes.Equal(a.Data, b.Data) }
