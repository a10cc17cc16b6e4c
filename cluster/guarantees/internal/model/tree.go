package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Settings are the parts of the configuration that change results.
type Settings struct {
	SkipACL      bool
	EnforceQuota bool
	NoTTL        bool          // extendedTypesEnabled=false
	SuperDigest  string        // user:hash
	NeverUsed    time.Duration // znode.container.maxNeverUsedIntervalMs
	ZooKeeper    bool          // the service is ZooKeeper 3.8

	Encode, Decode Transform // of a codec
}

// Transform converts a value to or from its stored form. Nil leaves it unchanged.
type Transform func(path string, data []byte) []byte

func (f Transform) apply(path string, data []byte) []byte {
	if f == nil {
		return data
	}
	return f(path, data)
}

// Node is the stored state of a node. The model derives the fields Cversion, EphemeralOwner, DataLength and NumChildren of Stat.
type Node struct {
	Path    string
	Data    []byte
	ACL     []messages.ACL
	Owner   messages.Owner
	Stat    messages.Stat
	Creates int64 // how many children were ever created
}

type node struct {
	Node
	children map[string]*node // by name
}

// Tree is the state of the service after a transaction.
type Tree struct {
	settings   Settings
	nodes      map[string]*node
	ephemerals map[messages.SessionID]map[string]bool
	open       map[messages.SessionID]bool // false for a session that has ended

	undo     []func() // reverts the changes of the current Write or Apply
	triggers []Trigger
}

// Trigger is a change that watches can observe.
type Trigger struct {
	Type messages.EventType
	Path string
	ACL  []messages.ACL // that decides which connections may receive the event
}

// New returns the tree of a new service.
func New(s Settings) *Tree {
	t := &Tree{settings: s, open: map[messages.SessionID]bool{}}
	open := messages.WorldACL(messages.PermAll)
	t.Replace([]Node{
		{Path: "/", Data: []byte{}, ACL: open},
		{Path: messages.SystemPath, Data: []byte{}, ACL: open},
		{Path: messages.ConfigPath, ACL: messages.WorldACL(messages.PermRead)},
		{Path: messages.QuotaPath, Data: []byte{}, ACL: open},
	})
	return t
}

// Replace ends all sessions and replaces all nodes.
func (t *Tree) Replace(nodes []Node) {
	t.nodes, t.ephemerals = map[string]*node{}, map[messages.SessionID]map[string]bool{}
	for id := range t.open {
		t.open[id] = false
	}
	for _, n := range slices.SortedFunc(slices.Values(nodes), func(a, b Node) int { return strings.Compare(a.Path, b.Path) }) {
		t.link(&node{Node: n, children: map[string]*node{}})
	}
}

// Global reports whether a transaction has opened the session.
func (t *Tree) Global(id messages.SessionID) bool {
	_, ok := t.open[id]
	return ok
}

// Ephemerals returns the paths of a session's ephemeral nodes in ascending order.
func (t *Tree) Ephemerals(id messages.SessionID) []string {
	return slices.Sorted(maps.Keys(t.ephemerals[id]))
}

// split returns the path of the parent and the name.
func split(path string) (parent, name string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, min(1, len(path)))], path[i+1:]
}

func (t *Tree) parent(path string) *node {
	parent, _ := split(path)
	return t.nodes[parent]
}

func (t *Tree) link(n *node) {
	t.nodes[n.Path] = n
	if _, name := split(n.Path); name != "" {
		t.parent(n.Path).children[name] = n
	}
	if id := n.Owner.Session(); id != 0 {
		if t.ephemerals[id] == nil {
			t.ephemerals[id] = map[string]bool{}
		}
		t.ephemerals[id][n.Path] = true
	}
}

func (t *Tree) unlink(n *node) {
	_, name := split(n.Path)
	delete(t.nodes, n.Path)
	delete(t.parent(n.Path).children, name)
	delete(t.ephemerals[n.Owner.Session()], n.Path)
}

// sortedChildren returns the children of a node by name.
func (n *node) sortedChildren() []*node {
	return slices.SortedFunc(maps.Values(n.children), func(a, b *node) int { return strings.Compare(a.Path, b.Path) })
}

// subtree returns a node and its descendants, breadth first.
func (n *node) subtree() []*node {
	nodes := []*node{n}
	for i := 0; i < len(nodes); i++ {
		nodes = append(nodes, nodes[i].sortedChildren()...)
	}
	return nodes
}

// stat returns the Stat that clients see.
func (t *Tree) stat(n *node) messages.Stat {
	s := n.Stat
	s.NumChildren, s.DataLength, s.EphemeralOwner = int32(len(n.children)), int32(len(t.data(n))), int64(n.Owner.Session())
	s.Cversion = int32(2*n.Creates) - s.NumChildren // each create counts, and so does each delete
	return s
}

// value returns the value that clients see, and makes the length in its Stat agree with it.
func (t *Tree) value(n *node, stat *messages.Stat) []byte {
	data := t.settings.Decode.apply(n.Path, t.data(n))
	stat.DataLength = int32(len(data))
	return data
}

// Changes returns the changes of nodes in a transaction.
func Changes(body messages.TxnBody) (changes []messages.TxnBody) {
	switch b := body.(type) {
	case nil, *messages.CreateSessionTxn:
	case *messages.CloseSessionTxn:
		for _, path := range b.Paths {
			changes = append(changes, &messages.DeleteTxn{Path: path})
		}
	case *messages.MultiTxn:
		for _, op := range b.Ops {
			changes = append(changes, Changes(op.Body)...)
		}
	default:
		changes = append(changes, body)
	}
	return changes
}

// Apply executes a transaction and returns its triggers, which are valid until the next call of any method. It returns an error if no
// correct service can commit the transaction in this state, whatever its clients have requested.
func (t *Tree) Apply(h messages.TxnHeader, body messages.TxnBody) ([]Trigger, error) {
	t.undo, t.triggers = t.undo[:0], t.triggers[:0]
	switch b := body.(type) {
	case *messages.CreateSessionTxn:
		if t.Global(h.Session) {
			return nil, fmt.Errorf("it opens session %v again", h.Session)
		}
		t.open[h.Session] = true
	case *messages.CloseSessionTxn:
		for _, path := range b.Paths {
			if !t.ephemerals[h.Session][path] {
				return nil, fmt.Errorf("it closes session %v and deletes %s, which the session does not own", h.Session, path)
			}
		}
		t.open[h.Session] = false
	default:
		if t.Global(h.Session) && !t.open[h.Session] {
			return nil, fmt.Errorf("its session %v has ended", h.Session)
		}
	}
	for _, change := range Changes(body) {
		if c, ok := change.(*messages.CreateTxn); ok && c.Owner.IsEphemeral() && !t.open[c.Owner.Session()] {
			return nil, fmt.Errorf("it creates %s for session %v, which is not open", c.Path, c.Owner.Session())
		}
		if err := t.change(h, change); err != nil {
			return nil, err
		}
	}
	return t.triggers, nil
}

// change executes one change of a node.
func (t *Tree) change(h messages.TxnHeader, change messages.TxnBody) error {
	path := messages.TxnPath(change)
	n, parent := t.nodes[path], t.parent(path)
	if _, creates := change.(*messages.CreateTxn); parent == nil || creates != (n == nil) {
		return fmt.Errorf("%v of %s is impossible: the node exists: %v, its parent exists: %v", change.Kind(), path, n != nil, parent != nil)
	}
	switch c := change.(type) {
	case *messages.CreateTxn:
		stat := messages.Stat{Czxid: h.Zxid, Mzxid: h.Zxid, Pzxid: h.Zxid, Ctime: h.Time, Mtime: h.Time}
		n = &node{Node{Path: path, Data: c.Data, ACL: c.ACL, Owner: c.Owner, Stat: stat}, map[string]*node{}}
		t.link(n)
		t.undo = append(t.undo, func() { t.unlink(n) })
		t.triggers = append(t.triggers, Trigger{messages.EventNodeCreated, path, n.ACL})
		t.childrenChanged(parent, h.Zxid)
		parent.Creates = c.ParentCreates
	case *messages.DeleteTxn:
		if len(n.children) > 0 {
			return fmt.Errorf("it deletes %s, which has children", path)
		}
		t.unlink(n)
		t.undo = append(t.undo, func() { t.link(n) })
		t.triggers = append(t.triggers, Trigger{messages.EventNodeDeleted, path, n.ACL})
		t.childrenChanged(parent, h.Zxid)
	case *messages.SetDataTxn:
		t.save(n)
		n.Data, n.Stat.Version, n.Stat.Mzxid, n.Stat.Mtime = c.Data, c.Version, h.Zxid, h.Time
		t.triggers = append(t.triggers, Trigger{messages.EventNodeDataChanged, path, n.ACL})
	case *messages.SetACLTxn:
		t.save(n)
		n.ACL, n.Stat.Aversion = c.ACL, c.Version
	}
	return nil
}

func (t *Tree) childrenChanged(parent *node, z messages.Zxid) {
	t.save(parent)
	parent.Stat.Pzxid = z
	t.triggers = append(t.triggers, Trigger{messages.EventNodeChildrenChanged, parent.Path, parent.ACL})
}

// save records how to undo a change of a node's own fields.
func (t *Tree) save(n *node) {
	old := n.Node
	t.undo = append(t.undo, func() { n.Node = old })
}

// CheckSweep returns an error unless the service may delete a node by itself at a time, in Unix milliseconds.
func (t *Tree) CheckSweep(path string, now int64) error {
	n := t.nodes[path]
	if n == nil {
		return fmt.Errorf("%s does not exist", path)
	}
	age, neverUsed := now-n.Stat.Mtime, t.settings.NeverUsed.Milliseconds()
	switch ttl := n.Owner.TTL(); {
	case ttl > 0 && age <= ttl:
		return fmt.Errorf("%s has a TTL of %d ms, and was written %d ms earlier by %v", path, ttl, age, n.Stat.Mzxid)
	case ttl == 0 && !n.Owner.IsContainer():
		return fmt.Errorf("%s, which %v created, is neither a container nor a TTL node", path, n.Stat.Czxid)
	case ttl == 0 && n.Creates == 0 && (neverUsed == 0 || age <= neverUsed):
		return fmt.Errorf("the container %s, which %v created, has never had a child", path, n.Stat.Czxid)
	}
	return nil
}
