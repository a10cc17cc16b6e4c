package recipes

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// nodesPerPoll is the number of unchanged nodes after which a poll stops, so that a large cache costs the servers no more than a small
// one. The next poll continues there.
const nodesPerPoll = 64

// poll implements mirrorSource.
func (c *Cache) poll(ctx context.Context, session *client.Client) (changed []string) {
	// If the root has become unreadable, the cache must report that and keep its nodes, instead of omitting them one by one.
	root := c.mirror.path
	if differs, _ := c.compare(ctx, session, root); differs {
		changed = append(changed, root)
	}
	if len(c.unpolled) == 0 {
		c.mirror.mu.RLock()
		c.unpolled = slices.Collect(maps.Keys(c.nodes))
		c.mirror.mu.RUnlock()
	}
	for unchanged := 0; unchanged < nodesPerPoll && len(c.unpolled) > 0 && ctx.Err() == nil; {
		path := c.unpolled[0]
		c.unpolled = c.unpolled[1:]
		differs, childrenDiffer := c.compare(ctx, session, path)
		if differs {
			changed = append(changed, path)
		} else {
			unchanged++
		}
		if childrenDiffer {
			c.unpolled = append(c.unpolled, c.uncachedChildren(ctx, session, path)...)
		}
	}
	return changed
}

// compare reports whether the node at path, and its number of children, differ from the cache.
func (c *Cache) compare(ctx context.Context, session *client.Client, path string) (differs, childrenDiffer bool) {
	c.mirror.mu.RLock()
	node, children := c.nodes[path], len(c.children[path])
	c.mirror.mu.RUnlock()
	if node == nil {
		_, _, err := session.Get(ctx, path)
		return err == nil || path == c.mirror.path && errors.Is(err, client.ErrNoAuth), false
	}
	stat, differs := pollNode(ctx, session, path, node.Stat)
	return differs, stat.NumChildren > 0 && int(stat.NumChildren) != children
}

func (c *Cache) uncachedChildren(ctx context.Context, session *client.Client, path string) (paths []string) {
	names, _, _ := session.Children(ctx, path) // after an error, a later poll tries again
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	for _, name := range names {
		if child := messages.JoinPath(path, name); c.nodes[child] == nil {
			paths = append(paths, child)
		}
	}
	return paths
}
