package guarantees

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// state is what a reply reveals about a node after the transaction with the zxid `at`.
type state struct {
	by     *request
	at     messages.Zxid
	exists bool
	stat   *messages.Stat // nil if it is unknown
	value  *uint64        // hash of the data; nil if it is unknown
	result bool           // an acknowledged write produced this state
}

// String describes the state for a report.
func (s *state) String() string {
	switch {
	case !s.exists:
		return fmt.Sprintf("absent at %v according to %v", s.at, s.by)
	case s.stat == nil:
		return fmt.Sprintf("present at %v according to %v", s.at, s.by)
	}
	return fmt.Sprintf("version %d (czxid %v, mzxid %v) at %v according to %v", s.stat.Version, s.stat.Czxid, s.stat.Mzxid, s.at, s.by)
}

// node is everything that the history reveals about one path.
type node struct {
	path      string
	states    []*state             // by zxid
	changes   []*change            // all that were not rejected
	uncertain []*change            // the changes that may or may not have happened
	byValue   map[uint64][]*change // the creates and sets
	listings  []*request           // of this node's children, by zxid

	// The intervals in which the node or its list of children is known to have changed.
	dataChanges, childChanges intervals
}

// sequenceDigits is the length of the suffix of a sequential node.
const sequenceDigits = 10

func (c *checker) node(path string) *node {
	n := c.nodes[path]
	if n == nil {
		n = &node{path: path, byValue: map[uint64][]*change{}}
		c.nodes[path] = n
	}
	return n
}

// sortedNodes returns the nodes by path.
func (c *checker) sortedNodes() []*node {
	return slices.SortedFunc(maps.Values(c.nodes), func(a, b *node) int { return strings.Compare(a.path, b.path) })
}

// collectNodes sorts the contents of all requests and replies by node.
func (c *checker) collectNodes() {
	c.nodes = map[string]*node{}
	for _, r := range c.requests {
		if r.committed = 0; r.outcome == succeeded && r.isWrite() {
			r.committed = r.zxid
		}
		if r.outcome != rejected {
			c.collectChanges(r)
		}
		if r.shown == nil {
			continue
		}
		n := c.node(r.path)
		if n.states = append(n.states, r.shown); r.isListing() {
			n.listings = append(n.listings, r)
		}
		for _, name := range r.names {
			child := c.node(messages.JoinPath(r.path, name))
			child.states = append(child.states, &state{by: r, at: r.zxid, exists: true})
		}
	}
	nodes := c.sortedNodes()
	for _, n := range nodes {
		slices.SortStableFunc(n.listings, func(a, b *request) int { return cmp.Compare(a.zxid, b.zxid) })
	}
	for _, n := range nodes {
		c.addAbsences(n)
		slices.SortStableFunc(n.states, compareStates)
		c.indexChanges(n)
	}
}

// compareStates orders by zxid. The result of a write precedes the reads that show it.
func compareStates(a, b *state) int {
	switch {
	case a.at != b.at || a.result == b.result:
		return cmp.Compare(a.at, b.at)
	case a.result:
		return -1
	}
	return 1
}

// collectChanges adds a write to its nodes. An acknowledged write also reveals their states just before and after it.
func (c *checker) collectChanges(r *request) {
	var results map[*node]*state
	for i := range r.changes {
		change := &r.changes[i]
		n := c.node(change.path)
		if n.changes = append(n.changes, change); !change.certain() {
			continue
		}
		if results[n] == nil {
			if results == nil {
				results = map[*node]*state{}
			}
			results[n] = &state{}
			n.states = append(n.states, &state{by: r, at: r.zxid - 1, exists: change.kind != creates}, results[n])
		}
		*results[n] = change.resultState()
	}
}

// certain reports whether the client knows that the change has happened.
func (c *change) certain() bool { return c.by.outcome == succeeded && !c.optional }

func (c *change) resultState() state {
	s := state{by: c.by, at: c.by.zxid, result: true, exists: c.kind != deletes, stat: c.stat}
	if c.kind == creates {
		s.stat = &messages.Stat{Czxid: s.at, Mzxid: s.at}
		if c.ephemeral {
			s.stat.EphemeralOwner = int64(c.by.conn.session)
		}
	}
	return s
}

// addAbsences adds the listings of the parent that lack a node. One listing after each state in which the node exists is enough, and
// keeps the cost linear.
func (c *checker) addAbsences(n *node) {
	parent := c.nodes[messages.ParentPath(n.path)]
	if parent == nil || n.path == messages.RootPath {
		return
	}
	name := messages.BaseName(n.path)
	for _, s := range n.states {
		if !s.exists {
			continue
		}
		first := s.at
		if s.by.isListing() {
			first++
		}
		i, _ := slices.BinarySearchFunc(parent.listings, first, func(r *request, z messages.Zxid) int { return cmp.Compare(r.zxid, z) })
		if i == len(parent.listings) {
			continue
		}
		if _, listed := slices.BinarySearch(parent.listings[i].names, name); !listed {
			n.states = append(n.states, &state{by: parent.listings[i], at: parent.listings[i].zxid})
		}
	}
}

// indexChanges finds the changes that may affect a node, including sequential creates and recursive removals of other paths.
func (c *checker) indexChanges(n *node) {
	add := func(path string, affects func(*change) bool) {
		if c.nodes[path] == nil {
			return
		}
		for _, change := range c.nodes[path].changes {
			if !affects(change) {
				continue
			}
			if change.kind != deletes {
				n.byValue[change.value] = append(n.byValue[change.value], change)
			}
			if !change.certain() {
				n.uncertain = append(n.uncertain, change)
			}
		}
	}
	add(n.path, func(c *change) bool { return !c.sequential })
	if cut := len(n.path) - sequenceDigits; cut > 0 && strings.Trim(n.path[cut:], "0123456789") == "" {
		add(n.path[:cut], func(c *change) bool { return c.sequential })
	}
	for path := n.path; len(path) > 1; {
		path = messages.ParentPath(path)
		add(path, func(c *change) bool { return c.recursive })
	}
}

// written reports whether a recorded client may have written the node. Other nodes, such as /zookeeper/config, are not checked.
func (n *node) written() bool { return len(n.byValue) > 0 }

// possible returns how many uncertain changes of a kind can have happened between two states.
func (n *node) possible(kind changeKind, from, to *state) (count int) {
	for _, c := range n.uncertain {
		z := c.by.committed
		if c.kind == kind && from.at < to.at && c.by.sent.before(to.by.answered) && (z == 0 || from.at < z && z <= to.at) {
			count++
		}
	}
	return count
}
