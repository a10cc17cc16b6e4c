package final

import (
	"bytes"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// keeperAPIVersion is the version that Keeper has reported since it introduced feature flags. It implies filteredList and multiRead.
const keeperAPIVersion = "2"

// entry is a node as one client sees it: a node of the tree, or one of the virtual nodes at /keeper.
type entry struct {
	// Node is the node of the tree. For a virtual node it is the node whose ACL protects it, or zero if every client may read it.
	tree.Node
	virtual *virtualNode
	// keeper is set on the root for Keeper's clients, which see /keeper as one more child.
	keeper *virtualNode
}

// virtualNode is a node that is computed for each read.
type virtualNode struct {
	name     string
	data     []byte
	children []entry // sorted by name
}

// stored reports whether the tree alone describes the entry and its children.
func (e entry) stored() bool { return e.virtual == nil && e.keeper == nil }

// public reports whether no ACL protects the entry.
func (e entry) public() bool { return e.Node == tree.Node{} }

func (e entry) name() []byte {
	if e.virtual != nil {
		return []byte(e.virtual.name)
	}
	return e.Name()
}

func (e entry) data() []byte {
	if e.virtual != nil {
		return e.virtual.data
	}
	return e.Data()
}

func (e entry) ephemeral() bool { return e.virtual == nil && e.Owner().IsEphemeral() }

func (e entry) numChildren() int {
	switch {
	case e.virtual != nil:
		return len(e.virtual.children)
	case e.keeper != nil:
		return e.NumChildren() + 1
	}
	return e.NumChildren()
}

func (e entry) stat() messages.Stat {
	var stat messages.Stat
	if e.virtual != nil {
		stat.DataLength = int32(len(e.virtual.data))
	} else {
		stat = e.Stat()
	}
	stat.NumChildren = int32(e.numChildren())
	return stat
}

// children iterates over the entry's children in no particular order.
func (e entry) children(yield func(entry) bool) {
	if e.virtual != nil {
		for _, child := range e.virtual.children {
			if !yield(child) {
				return
			}
		}
	} else if e.keeper == nil || yield(entry{virtual: e.keeper}) {
		e.Children(func(n tree.Node) bool { return yield(entry{Node: n}) })
	}
}

// involvesVirtual reports whether a read of the path can show a virtual node, provided that the server has the setting.
func involvesVirtual(r *messages.Request, path string) bool {
	return messages.HasPathPrefix(path, messages.KeeperPath) || r.Keeper && len(path) <= 1
}

// lookup finds the node that a client sees at a path. If the tree has a node at the path of a virtual one, ZooKeeper's clients keep
// seeing the stored node. Keeper's clients never do, because flags that were copied from another service would mislead them.
func (rd *reader) lookup(r *messages.Request, path []byte) (entry, bool) {
	rd.pacer.willRead(path)
	n, found := rd.tree.LookupHinted(path, rd.hint)
	if !rd.keeper.Enabled() || (found && !r.Keeper) || !involvesVirtual(r, string(path)) {
		return entry{Node: n}, found
	}
	if len(path) <= 1 {
		if _, taken := rd.tree.LookupString(messages.KeeperPath); taken || !found {
			return entry{Node: n}, found
		}
		return entry{Node: n, keeper: rd.keeperNode()}, true
	}
	top := rd.keeperNode()
	if string(path) == messages.KeeperPath {
		return entry{virtual: top}, true
	}
	for _, child := range top.children {
		if child.virtual.name == string(path[len(messages.KeeperPath)+1:]) {
			return child, true
		}
	}
	return entry{Node: n}, found && string(path) != messages.KeeperFlagsPath && string(path) != messages.KeeperAPIVersionPath
}

// keeperNode computes /keeper. The flags and the API version both announce features, so they exist only while all members have them.
func (rd *reader) keeperNode() *virtualNode {
	top := &virtualNode{name: messages.BaseName(messages.KeeperPath), data: []byte{}}
	add := func(name string, data []byte, guard tree.Node) {
		top.children = append(top.children, entry{Node: guard, virtual: &virtualNode{name: name, data: data}})
	}
	ready := rd.keeper.Ready()
	if ready {
		add(messages.BaseName(messages.KeeperAPIVersionPath), []byte(keeperAPIVersion), tree.Node{})
	}
	if rd.options.KeeperZone != "" {
		add("availability_zone", []byte(rd.options.KeeperZone), tree.Node{})
	}
	if config, ok := rd.tree.LookupString(messages.ConfigPath); ok {
		add("config", memberLines(config.Data()), config)
	}
	if ready {
		add(messages.BaseName(messages.KeeperFlagsPath), rd.options.KeeperFlags(), tree.Node{})
	}
	add("max_request_size", strconv.AppendInt(nil, int64(rd.options.Conn.KeeperFrameLimit()), 10), tree.Node{})
	return top
}

// memberLines returns the lines of /zookeeper/config that describe members, without a final newline.
func memberLines(config []byte) []byte {
	lines := []byte{}
	for line := range bytes.Lines(config) {
		if bytes.HasPrefix(line, []byte("server.")) {
			lines = append(lines, line...)
		}
	}
	return bytes.TrimSuffix(lines, []byte("\n"))
}

// appendVirtual appends the result of a getData or getChildren of a virtual node.
func appendVirtual(dst []byte, op messages.OpCode, e entry) []byte {
	if op == messages.OpGetData {
		stat := e.stat()
		return jute.AppendStat(jute.AppendBuffer(dst, e.data()), &stat)
	}
	dst = jute.AppendInt(dst, int32(e.numChildren()))
	for child := range e.children {
		dst = jute.AppendBuffer(dst, child.name())
	}
	return dst
}
