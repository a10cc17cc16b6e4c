package recipes

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// ErrNoInstances means that a service has no enabled instance.
var ErrNoInstances = errors.New("the service has no instances")

// A Service follows the instances of one service and balances calls among them. Its methods are safe for concurrent use and never contact
// a server, so they keep working with the last known instances while the client is disconnected.
type Service struct {
	cache *Cache
	parse func(name string, data []byte) (Instance, error)

	mu       sync.Mutex
	changed  <-chan struct{} // closed when the cache has changed since the last refresh
	entries  map[string]*serviceEntry
	sorted   []*serviceEntry
	stale    bool
	revision int  // counts the changes of entries and stale
	turn     uint // position of the round robin

	candidates []*Instance // the instances that pick chooses from; nil if they must be selected again
	reselectAt time.Time   // when the first skipped instance becomes a candidate again; zero if none is skipped
}

// serviceEntry is one node of a service.
type serviceEntry struct {
	name      string
	node      *Node
	instance  *Instance // the last valid data of this node; nil if it never had any
	err       error     // why the current data is invalid
	skipUntil time.Time
}

// InstanceList is the state of a Service at one moment. All callers share the payloads and URLs, and must not modify them.
type InstanceList struct {
	// Instances is sorted by id. It is empty if no instance is registered.
	Instances []Instance
	// Stale is set if the list may be outdated, usually because the client is disconnected.
	Stale bool
	// Invalid holds the error for each node that cannot be parsed, by id. If the node was valid before, Instances has its last valid data.
	Invalid map[string]error
}

// NewService loads the instances at base/name, and follows them until Close is called or conn is closed. The context limits only the
// first load. The service need not exist yet. Kazoo has no service discovery, so WithKazooLayout has no effect.
func NewService(ctx context.Context, conn *client.Conn, base, name string, opts ...Option) (*Service, error) {
	newSettings(conn, "Service", base, opts)
	if err := validateName("service name", name); err != nil {
		return nil, describe("discover a service under", base, err)
	}
	return newService(ctx, conn, below(base, name), parseInstance)
}

// NewDubboProviders is NewService for the providers that Dubbo registers by interface, at root/iface/providers. The root is the
// registry's group, with or without a leading slash; "" means "/dubbo". Pass iface as Java prints it, such as "a.GreeterGrpc$IGreeter";
// it is encoded as Dubbo encodes it. Use NewService for the instances that Dubbo 3 registers by application.
//
// The list has the providers of all versions, groups and protocols; Instance.URL distinguishes them. Dubbo's routing rules and
// configuration overrides are not applied.
func NewDubboProviders(ctx context.Context, conn *client.Conn, root, iface string, opts ...Option) (*Service, error) {
	newSettings(conn, "Service", root, opts)
	dir, err := dubboProvidersPath(root, iface)
	if err != nil {
		return nil, describe("discover a service under", root, err)
	}
	parse := func(name string, _ []byte) (Instance, error) { return parseDubboProvider(iface, name) }
	return newService(ctx, conn, dir, parse)
}

func newService(ctx context.Context, conn *client.Conn, dir string, parse func(string, []byte) (Instance, error)) (*Service, error) {
	if err := validatePath(dir); err != nil {
		return nil, describe("discover", dir, err)
	}
	cache, err := NewCache(ctx, conn, dir)
	if err != nil {
		return nil, describe("discover", dir, err)
	}
	s := &Service{cache: cache, parse: parse, turn: uint(rand.Uint32())} // clients that start together must not all pick the same instance
	s.reload()
	return s, nil
}

// Close stops following the service. The last instances remain available, and are reported as stale.
func (s *Service) Close() { s.cache.Close() }

// List returns the current instances.
func (s *Service) List() InstanceList {
	list, _, _ := s.list()
	return list
}

// Changes returns an iterator that yields the list immediately and after each change, also when it becomes empty or stale. A slow loop
// receives only the latest list. The iterator ends with an error when ctx ends or the Service is closed.
func (s *Service) Changes(ctx context.Context) iter.Seq2[InstanceList, error] {
	return func(yield func(InstanceList, error) bool) {
		err := s.cache.mirror.ended(ctx)
		for last := -1; err == nil; {
			list, revision, changed := s.list()
			if revision != last && !yield(list, nil) {
				return
			}
			last, err = revision, s.cache.mirror.wait(ctx, changed)
		}
		yield(InstanceList{}, describe("discover", s.cache.mirror.path, err))
	}
}

// Pick returns the next instance in round-robin order. It skips disabled instances and those reported with ReportFailure. If all enabled
// instances have been reported, it picks among them, because the fault may have been the caller's. If there is no enabled instance, the
// error wraps ErrNoInstances.
func (s *Service) Pick() (Instance, error) {
	return s.pick(func(n uint) uint {
		s.turn++
		return s.turn % n
	})
}

// PickRandom is like Pick, but chooses at random.
func (s *Service) PickRandom() (Instance, error) { return s.pick(rand.UintN) }

// ReportFailure makes Pick and PickRandom skip an instance for the given duration, or until it registers again. A duration of 0 ends the
// skipping. Other clients are not affected.
func (s *Service) ReportFailure(instance Instance, skipFor time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[instance.ID]; e != nil {
		e.skipUntil = time.Now().Add(skipFor)
		s.candidates = nil
	}
}

func (s *Service) pick(choose func(n uint) uint) (Instance, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refresh()
	if s.candidates == nil || (!s.reselectAt.IsZero() && !s.reselectAt.After(time.Now())) {
		s.selectCandidates(time.Now())
	}
	if len(s.candidates) == 0 {
		return Instance{}, describe("pick an instance of", s.cache.mirror.path, ErrNoInstances)
	}
	return *s.candidates[choose(uint(len(s.candidates)))], nil
}

// selectCandidates selects the enabled instances that are not skipped, or else those that are. The caller must hold s.mu.
func (s *Service) selectCandidates(now time.Time) {
	var skipped []*Instance
	s.candidates = make([]*Instance, 0, len(s.sorted))
	s.reselectAt = time.Time{}
	for _, e := range s.sorted {
		switch {
		case e.instance == nil || e.instance.Disabled:
		case e.skipUntil.After(now):
			skipped = append(skipped, e.instance)
			if s.reselectAt.IsZero() || e.skipUntil.Before(s.reselectAt) {
				s.reselectAt = e.skipUntil
			}
		default:
			s.candidates = append(s.candidates, e.instance)
		}
	}
	if len(s.candidates) == 0 {
		s.candidates = append(s.candidates, skipped...)
	}
}

func (s *Service) list() (list InstanceList, revision int, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refresh(); s.stale != s.cache.Stale() { // the session's deadline can pass before the cache is notified
		s.reload()
	}
	list.Stale = s.stale
	for _, e := range s.sorted {
		if e.instance != nil {
			list.Instances = append(list.Instances, *e.instance)
		}
		if e.err != nil {
			if list.Invalid == nil {
				list.Invalid = map[string]error{}
			}
			list.Invalid[e.name] = e.err
		}
	}
	return list, s.revision, s.changed
}

// refresh updates the entries if the cache has changed. The caller must hold s.mu.
func (s *Service) refresh() {
	select {
	case <-s.changed:
		s.reload()
	default:
	}
}

// reload parses the nodes that are new or have changed.
func (s *Service) reload() {
	nodes, stale, changed := s.cache.rootChildren()
	differs := stale != s.stale || len(nodes) != len(s.entries)
	entries := make(map[string]*serviceEntry, len(nodes))
	for _, node := range nodes {
		name := path.Base(node.Path)
		e := s.entries[name]
		if e == nil || e.node.Stat.Czxid != node.Stat.Czxid {
			e = &serviceEntry{name: name}
		}
		if entries[name] = e; e.node == node {
			continue
		}
		instance, err := s.parse(name, node.Data)
		if e.node, e.err, differs = node, err, true; err == nil {
			e.instance = &instance
		} else {
			s.cache.mirror.conn.Logger().Warn("ignoring the invalid data of a service instance", "path", node.Path, "error", err)
		}
	}
	s.entries, s.stale, s.changed = entries, stale, changed
	s.sorted = slices.SortedFunc(maps.Values(entries), func(a, b *serviceEntry) int { return cmp.Compare(a.name, b.name) })
	s.candidates = nil
	if differs {
		s.revision++
	}
}

// rootChildren returns a consistent view of the root's children in no order, and a channel that is closed when the view may have changed.
// The cache replaces a Node when it changes, so equal pointers mean equal nodes.
func (c *Cache) rootChildren() (nodes []*Node, stale bool, changed <-chan struct{}) {
	c.mirror.mu.RLock()
	defer c.mirror.mu.RUnlock()
	for child := range c.children[c.mirror.path] {
		nodes = append(nodes, c.nodes[child])
	}
	return nodes, c.mirror.isStale(), c.mirror.changed
}
