package recipes

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/server/client"
)

// A Cache is a copy of a subtree in memory, kept up to date across disconnects and sessions. Its methods are safe for concurrent use, and
// never contact a server.
//
// A Cache converges to the server's state, but is not a log or a snapshot: it may skip intermediate values, and may show only a part of a
// multi for a moment. It omits the nodes that the client may not read, and their descendants. Servers do not report changes of ACLs, so the
// cache also checks its root and 64 other nodes, in turn, once per session timeout and at least every 30 seconds.
type Cache struct {
	mirror   mirror
	unpolled []string // the paths that the next polls check; only poll uses it

	// The mirror's mutex guards these fields. Only the mirror's reader changes nodes and children.
	nodes     map[string]*Node
	children  map[string]map[string]struct{} // the paths of each node's children
	consumers map[*cacheConsumer]struct{}
}

// Node is a node in a Cache.
type Node struct {
	Path string
	Data []byte      // shared by all callers, which must not modify it
	Stat client.Stat // as of the last change of Data; the fields that describe children and the ACL are not kept up to date
}

// CacheEventType is the kind of a CacheEvent.
type CacheEventType int

// The kinds of events that Cache.Events reports.
const (
	NodeAdded     CacheEventType = iota + 1 // a node is new to this loop
	NodeUpdated                             // a node's data was set
	NodeRemoved                             // a node was deleted; if it has been recreated, NodeAdded follows
	CacheLoaded                             // the preceding events describe the complete subtree; reported exactly once
	CacheStale                              // the cache may be outdated, usually because the client is disconnected
	CacheResynced                           // follows CacheStale, after the events for all changes that were missed
)

// String returns the name of the constant.
func (t CacheEventType) String() string {
	if t < NodeAdded || t > CacheResynced {
		return "CacheEventType(" + strconv.Itoa(int(t)) + ")"
	}
	return [...]string{"NodeAdded", "NodeUpdated", "NodeRemoved", "CacheLoaded", "CacheStale", "CacheResynced"}[t-NodeAdded]
}

// CacheEvent is a difference between a Cache and the events that a loop has received so far, or a change of the cache's status.
type CacheEvent struct {
	Type CacheEventType
	Node Node // the new state; for NodeRemoved, the last state that was reported
	Old  Node // for NodeUpdated, the last state that was reported
}

// NewCache loads the subtree at path, and watches it until Close is called or conn is closed. It returns when the cache is complete. The
// context limits only this first load. The root need not exist, but it is an error if the client may not read it.
func NewCache(ctx context.Context, conn *client.Conn, path string, opts ...Option) (*Cache, error) {
	newSettings(conn, "Cache", path, opts)
	c := &Cache{nodes: map[string]*Node{}, children: map[string]map[string]struct{}{}, consumers: map[*cacheConsumer]struct{}{}}
	if err := c.mirror.start(ctx, conn, path, client.WatchOptions{Recursive: true}, c); err != nil {
		return nil, fmt.Errorf("cache %s: %w", path, err)
	}
	return c, nil
}

// Get returns the node with the given full path, and reports whether it is in the cache.
func (c *Cache) Get(path string) (Node, bool) {
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	if n := c.nodes[path]; n != nil {
		return *n, true
	}
	return Node{}, false
}

// Children returns the children of the node with the given full path, sorted by name. It returns nil if the node is not in the cache.
func (c *Cache) Children(path string) []Node {
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	var nodes []Node
	for _, child := range slices.Sorted(maps.Keys(c.children[path])) {
		nodes = append(nodes, *c.nodes[child])
	}
	return nodes
}

// Stale reports whether the cache may be outdated, because the client is disconnected or on a read-only server, or for the reason
// that Err returns.
func (c *Cache) Stale() bool {
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	return c.mirror.isStale()
}

// Err returns the error of the last read, which the cache is retrying, or the reason why the cache has stopped. A disconnect is not an
// error.
func (c *Cache) Err() error {
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	return c.mirror.err
}

// Close stops watching the subtree. The cache keeps its contents, and reports them as stale.
func (c *Cache) Close() { c.mirror.stop() }

// Events returns an iterator that yields NodeAdded for each node in the cache, then CacheLoaded, and then the differences as they arise.
// A parent is added before its children, and removed after them.
//
// A slow loop delays no other caller and never misses a difference, but receives several changes of one node as one. The iterator ends
// with an error when ctx ends or the Cache is closed.
func (c *Cache) Events(ctx context.Context) iter.Seq2[CacheEvent, error] {
	return func(yield func(CacheEvent, error) bool) {
		consumer := c.addConsumer()
		defer c.removeConsumer(consumer)
		var err error
		for err == nil {
			events, changed := c.takeEvents(consumer)
			for _, e := range events {
				if c.mirror.ended(ctx) != nil {
					break
				}
				if !yield(e, nil) {
					return
				}
			}
			err = c.mirror.wait(ctx, changed)
		}
		yield(CacheEvent{}, fmt.Errorf("cache %s: %w", c.mirror.path, err))
	}
}

// cacheConsumer is one loop over Events.
type cacheConsumer struct {
	// reported holds, for each path that has changed, the node that was last reported, or nil if there was none. Its size is therefore
	// limited by the size of the subtree then and now, however far the loop falls behind.
	reported map[string]*Node
	loaded   bool
	stale    bool
}

func (c *Cache) addConsumer() *cacheConsumer {
	c.mirror.mu.Lock()
	defer c.mirror.mu.Unlock()
	consumer := &cacheConsumer{reported: make(map[string]*Node, len(c.nodes))}
	for path := range c.nodes {
		consumer.reported[path] = nil
	}
	c.consumers[consumer] = struct{}{}
	return consumer
}

func (c *Cache) removeConsumer(consumer *cacheConsumer) {
	c.mirror.mu.Lock()
	defer c.mirror.mu.Unlock()
	delete(c.consumers, consumer)
}

// note records that the node at path changes from old to current. Either is nil if the node does not exist.
func (u *cacheConsumer) note(path string, old, current *Node) {
	reported, pending := u.reported[path]
	switch {
	case !pending:
		u.reported[path] = old
	case reported == nil && current == nil:
		delete(u.reported, path)
	}
}

// takeEvents returns the events that bring a consumer up to date, and a channel that is closed when there may be more.
func (c *Cache) takeEvents(u *cacheConsumer) ([]CacheEvent, <-chan struct{}) {
	c.mirror.mu.RLock() // sufficient, because only this goroutine and writers access u
	defer c.mirror.mu.RUnlock()
	var events, additions []CacheEvent
	for _, path := range slices.Sorted(maps.Keys(u.reported)) {
		old, current := u.reported[path], c.nodes[path]
		if old != nil && current != nil && old.Stat.Czxid == current.Stat.Czxid {
			if !sameNode(old, current) {
				additions = append(additions, CacheEvent{Type: NodeUpdated, Node: *current, Old: *old})
			}
			continue
		}
		if old != nil {
			events = append(events, CacheEvent{Type: NodeRemoved, Node: *old})
		}
		if current != nil {
			additions = append(additions, CacheEvent{Type: NodeAdded, Node: *current})
		}
	}
	slices.Reverse(events)
	events = append(events, additions...)
	if !u.loaded {
		events = append(events, CacheEvent{Type: CacheLoaded})
	}
	stale := c.mirror.isStale()
	if stale && !u.stale {
		events = append(events, CacheEvent{Type: CacheStale})
	} else if !stale && u.stale {
		events = append(events, CacheEvent{Type: CacheResynced})
	}
	u.reported, u.loaded, u.stale = map[string]*Node{}, true, stale
	return events, c.mirror.changed
}
