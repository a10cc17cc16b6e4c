package final

import (
	"container/list"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	// cacheAbove is the encoded size from which a child list is cached. A shorter list is encoded about as fast as it is cached.
	cacheAbove = 1 << 10
	// defaultListBytes is the capacity of the cache until the final stage sets it from the output budget.
	defaultListBytes = 32 << 20
)

// listCache holds the encoded child lists of recently listed nodes, one version per node. The final stage and the direct readers of a
// pipeline share it. It belongs to one tree: a restore, a snapshot sync or a truncation starts a new pipeline, and so a new cache.
//
// The cache holds no permissions, so the caller checks the ACL for each reader. Cached bytes never change, because replies reference them.
type listCache struct {
	mu       sync.Mutex
	byNode   map[tree.Node]*list.Element
	recent   list.List    // of *cachedList, most recently used first
	size     atomic.Int64 // bytes of all lists; written under mu
	capacity int64        // only a single list may exceed it
}

// listVersion identifies the children of a node between two transactions. A node that reuses the handle of a deleted node has another
// czxid, and each transaction that creates or deletes a child changes pzxid. The counters cover imported and restored nodes, whose
// zxids come from another history.
type listVersion struct {
	czxid, pzxid messages.Zxid
	creates      int64
	children     int
}

func versionOf(n tree.Node) listVersion {
	return listVersion{n.Czxid(), n.Pzxid(), n.Creates(), n.NumChildren()}
}

type cachedList struct {
	node    tree.Node
	version listVersion
	data    []byte
	used    bool // since the last call of dropUnused
}

func newListCache() *listCache {
	return &listCache{byNode: map[tree.Node]*list.Element{}, capacity: defaultListBytes}
}

func (c *listCache) setCapacity(bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.capacity = bytes
}

func (c *listCache) empty() bool { return c.size.Load() == 0 }

// find returns the encoded list of the node's current children, or nil if it is not cached.
func (c *listCache) find(n tree.Node) []byte {
	if c.empty() || n.NumChildren() == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.byNode[n]
	if e == nil {
		return nil
	}
	l := e.Value.(*cachedList)
	if l.version != versionOf(n) {
		c.remove(e)
		return nil
	}
	l.used = true
	c.recent.MoveToFront(e)
	return l.data
}

// keep caches the encoded list of the node's current children, and evicts the least recently used lists that no longer fit.
func (c *listCache) keep(n tree.Node, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.byNode[n]; e != nil { // another reader has encoded the list at the same time
		c.remove(e)
	}
	c.byNode[n] = c.recent.PushFront(&cachedList{node: n, version: versionOf(n), data: data, used: true})
	c.size.Add(int64(cap(data)))
	for c.size.Load() > c.capacity && c.recent.Len() > 1 {
		c.remove(c.recent.Back())
	}
}

// dropUnused evicts the lists that no client has requested since the previous call.
func (c *listCache) dropUnused() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for e := c.recent.Front(); e != nil; {
		l, next := e.Value.(*cachedList), e.Next()
		if !l.used {
			c.remove(e)
		}
		l.used, e = false, next
	}
}

func (c *listCache) remove(e *list.Element) {
	l := c.recent.Remove(e).(*cachedList)
	delete(c.byNode, l.node)
	c.size.Add(-int64(cap(l.data)))
}
