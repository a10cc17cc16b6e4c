//go:build unix

package replay

import (
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

const (
	sequenceDigits = 10
	unknownVersion = -2
)

// A node is a znode of the model. Sessions read only parent, name and assigned.
type node struct {
	parent   *node
	name     string   // as recorded
	assigned []string // for a sequential node, the name that the server chose in each copy
	created  *mark    // the step that creates the node; nil for the root

	path     string
	key      string // identifies the node's path on the server; a reused sequential name gets another key
	children map[string]*node
	owner    *session
	size     int32
	version  int32 // on the server
	aversion int32
	recorded int32 // the version in the recording, or unknownVersion

	// In the first pass, open is set while the node may have children that existed before the recording, and unsized while the size of
	// its original data is unknown.
	open, unsized bool
}

// A place is a path: the deepest node on it that exists in the model, and the remaining components.
type place struct {
	node *node
	rest string // empty, or starts with a slash
}

// literal returns the server's name for a node that is not created as a sequential node. A name that looks sequential gets a suffix,
// because the server's counter differs from the recorded one and could produce the same name.
func literal(name string) string {
	if i := len(name) - sequenceDigits; i >= 0 && name[i] == '0' && isNumber(name[i:]) {
		return name + "~"
	}
	return name
}

func isNumber(s string) bool { return strings.Trim(s, "0123456789") == "" }

func (n *node) nameIn(copyIndex int) string {
	if n.assigned != nil && n.assigned[copyIndex] != "" {
		return n.assigned[copyIndex]
	}
	return literal(n.name)
}

// in returns the path relative to the root of a copy. It is empty for the root.
func (p place) in(copyIndex int) string {
	path := p.rest
	for n := p.node; n.parent != nil; n = n.parent {
		path = "/" + n.nameIn(copyIndex) + path
	}
	return path
}

func (p place) key() string { return p.node.key + p.rest }

// locate finds a recorded path in the model.
func (p *planner) locate(path string) place {
	at := place{node: p.root}
	for name := range strings.SplitSeq(path, "/") {
		if name == "" {
			continue
		}
		if child := at.node.children[name]; child != nil && at.rest == "" {
			at.node = child
		} else {
			at.rest += "/" + literal(name)
		}
	}
	return at
}

func (p *planner) find(path string) *node {
	if at := p.locate(path); at.rest == "" {
		return at.node
	}
	return nil
}

func (n *node) attach() {
	if n.parent.children == nil {
		n.parent.children = map[string]*node{}
	}
	n.parent.children[n.name] = n
	if n.owner != nil {
		n.owner.ephemerals[n] = true
	}
}

func (n *node) detach() {
	delete(n.parent.children, n.name)
	if n.owner != nil {
		delete(n.owner.ephemerals, n)
	}
}

func (n *node) stat() *Stat {
	return &Stat{
		Version: n.version, ACLVersion: n.aversion, Size: n.size, Children: int32(len(n.children)), Ephemeral: n.owner != nil,
	}
}

// seed returns a number that differs between nodes and between versions of their data.
func (n *node) seed() uint32 { return crc32.ChecksumIEEE([]byte(n.path)) + uint32(n.version) }

func (n *node) descendants() (count int64) {
	for _, child := range n.children {
		count += 1 + child.descendants()
	}
	return count
}

// present returns a node that the recording shows to exist, and creates it first if the model lacks it.
func (p *planner) present(path string, size int32) *node {
	if n := p.find(path); n != nil {
		return n
	}
	parent := p.present(messages.ParentPath(path), 0)
	if parent.owner != nil { // an ephemeral node has no children, so it has been replaced
		p.absent(parent.path)
		parent = p.present(parent.path, 0)
	}
	p.adjust(&Op{Name: messages.OpCreate.String(), Path: path, Created: path, Size: int(size)})
	n := p.find(path)
	n.recorded = unknownVersion
	if _, known := p.survey.initial[path]; parent.open && !known {
		p.survey.initial[path], n.open, n.unsized = size, true, true
	}
	return n
}

// absent deletes a node that the recording shows not to exist. For an ephemeral node of a disconnected session, that is the evidence
// that the session has expired.
func (p *planner) absent(path string) {
	switch n := p.find(path); {
	case n == nil:
	case n.owner != nil && p.mayExpire(n.owner) && !p.tentative:
		p.expire(n.owner)
	default:
		p.adjust(&Op{Name: messages.OpDelete.String(), Path: path, Version: -1})
	}
}

// observe aligns a node's data with the stat of a recorded read.
func (p *planner) observe(n *node, stat *Stat) {
	if n.unsized {
		p.survey.initial[n.path], n.unsized = stat.Size, false
	}
	if n.size != stat.Size || n.recorded != unknownVersion && n.recorded != stat.Version {
		p.adjust(&Op{Name: messages.OpSetData.String(), Path: n.path, Version: -1, Size: int(stat.Size)})
	}
	n.recorded = stat.Version
}

// list aligns a node's children with a recorded list, and returns them.
func (p *planner) list(n *node, names []string) []*node {
	children := make([]*node, 0, len(names))
	for _, name := range names {
		child := n.children[name]
		if child == nil {
			child = p.present(messages.JoinPath(n.path, name), 0)
			n = child.parent
		}
		children = append(children, child)
	}
	if len(n.children) > len(children) {
		unlisted := maps.Clone(n.children)
		for _, name := range names {
			delete(unlisted, name)
		}
		for _, name := range slices.Sorted(maps.Keys(unlisted)) {
			p.absent(unlisted[name].path)
		}
	}
	n.open = false
	return children
}
