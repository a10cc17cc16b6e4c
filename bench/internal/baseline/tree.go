//go:build unix

package baseline

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// This file serves workloads. It keeps only the state that their checks can observe: values, ACLs, change counts, child names,
// one-shot watches and the owners of ephemeral nodes. A multi is not atomic, and sessions never expire.

// bareNode is a node that a client has created.
type bareNode struct {
	path       string
	value      []byte
	acl        []byte // encoded; never enforced
	czxid      uint64
	parent     *bareNode // nil for the root and for a deleted node
	index      int       // in parent.children
	children   []*bareNode
	names      []byte // the encoded names of the first listed children; only appended to, because unsent replies share it
	listed     int
	data, list watchable
}

// watchable is the value or the child list of a node.
type watchable struct {
	version  uint32
	zxid     uint64
	watchers []*bareConn // may contain duplicates and closed connections
}

// fields decodes a request. After the end of the request, it returns zero values and sets truncated.
type fields struct {
	rest      []byte
	truncated bool
}

func (f *fields) number(size int) (n uint64) {
	if len(f.rest) < size {
		f.truncated = true
		return 0
	}
	for _, digit := range f.rest[:size] {
		n = n<<8 | uint64(digit)
	}
	f.rest = f.rest[size:]
	return n
}

func (f *fields) buffer() []byte {
	buffer, rest, ok := cutBuffer(f.rest)
	f.rest, f.truncated = rest, f.truncated || !ok
	return buffer
}

func (f *fields) acl() []byte {
	start := f.rest
	for entries := f.number(4); entries > 0 && !f.truncated; entries-- {
		_, _, _ = f.number(4), f.buffer(), f.buffer()
	}
	return start[:len(start)-len(f.rest)]
}

// answerFromTree appends the reply to a request of a workload.
func (b *BareServer) answerFromTree(c *bareConn, xid uint32, op messages.OpCode, record []byte) error {
	f, code := &fields{rest: record}, int32(wire.CodeOK)
	b.result = b.result[:0]
	switch op {
	case messages.OpGetData, messages.OpExists, messages.OpGetChildren, messages.OpGetChildren2, messages.OpGetACL:
		if n := b.nodes[string(f.buffer())]; n != nil {
			b.read(c, xid, op, n, f.number(1) != 0)
			return nil
		}
		code = wire.CodeNoNode
	case messages.OpMultiRead: // only a cleanup sends it, and then falls back to single gets
		code = int32(messages.ErrBadArguments)
	case messages.OpSync:
		b.result = append(b.result, record...)
	case messages.OpSetWatches:
		b.restoreWatches(c, f)
	default:
		b.log(c, record)
		code = b.write(c, op, f)
	}
	if f.truncated || code == codeUnimplemented {
		return fmt.Errorf("%w: code %d with %d bytes", errBareRequest, op, len(record))
	}
	if code != wire.CodeOK {
		b.result = b.result[:0]
	}
	c.out = b.appendReply(c.out, xid, len(b.result))
	be.PutUint32(c.out[len(c.out)-4:], uint32(code))
	c.out = append(c.out, b.result...)
	return nil
}

// log starts a transaction, whose reply waits for the disk.
func (b *BareServer) log(c *bareConn, record []byte) {
	b.zxid++
	b.disk.add(record)
	c.waits = true
}

func (b *BareServer) read(c *bareConn, xid uint32, op messages.OpCode, n *bareNode, watch bool) {
	watched, count, payload := &n.data, len(n.value), n.value
	statBytes := wire.StatBytes
	switch op {
	case messages.OpGetChildren:
		statBytes = 0
		fallthrough
	case messages.OpGetChildren2:
		for ; n.listed < len(n.children); n.listed++ {
			n.names = wire.AppendString(n.names, n.children[n.listed].path[len(n.path)+1:])
		}
		watched, count, payload = &n.list, n.listed, n.names
		fallthrough
	case messages.OpGetData:
		c.out = be.AppendUint32(b.appendReply(c.out, xid, 4+len(payload)+statBytes), uint32(count))
		c.share(payload)
	case messages.OpGetACL:
		c.out = b.appendReply(c.out, xid, len(n.acl)+statBytes)
		c.share(n.acl)
	default:
		c.out = b.appendReply(c.out, xid, statBytes)
	}
	if statBytes > 0 {
		c.out = n.appendStat(c.out)
	}
	if watch {
		watched.watchers = append(watched.watchers, c)
	}
}

const (
	codeUnimplemented = -6
	codeNotEmpty      = -111
)

// write applies an operation, appends its result to b.result and returns its error code.
func (b *BareServer) write(c *bareConn, op messages.OpCode, f *fields) int32 {
	switch op {
	case messages.OpMulti:
		for {
			part, done, _ := int32(f.number(4)), f.number(1) != 0, f.number(4)
			if b.result = wire.AppendMultiHeader(b.result, part, done); done {
				return wire.CodeOK
			}
			if code := b.write(c, messages.OpCode(part), f); code != wire.CodeOK {
				return code
			}
		}
	case messages.OpCreate:
		return b.create(c, f)
	case messages.OpSetData, messages.OpSetACL, messages.OpDelete:
		switch n := b.nodes[string(f.buffer())]; {
		case n == nil:
			return wire.CodeNoNode
		case op == messages.OpSetData:
			n.value = replaceValue(n.value, f.buffer())
			b.changed(&n.data, wire.EventDataChanged, n.path)
			b.result = n.appendStat(b.result)
		case op == messages.OpSetACL:
			n.acl, b.result = bytes.Clone(f.acl()), n.appendStat(b.result)
		case len(n.children) > 0:
			return codeNotEmpty
		default:
			b.remove(n)
		}
		f.number(4) // the expected version
		return wire.CodeOK
	}
	return codeUnimplemented
}

func (b *BareServer) create(c *bareConn, f *fields) int32 {
	path, value, acl := f.buffer(), f.buffer(), f.acl()
	kind, parent := wire.CreateKind(f.number(4)), b.nodes[string(path[:max(0, bytes.LastIndexByte(path, '/'))])]
	switch {
	case parent == nil:
		return wire.CodeNoNode
	case kind.Numbered():
		path = fmt.Appendf(slices.Clip(path), "%0*d", wire.NumberDigits, parent.list.version)
	case b.nodes[string(path)] != nil:
		return wire.CodeNodeExists
	}
	n := &bareNode{path: string(path), value: bytes.Clone(value), acl: parent.acl, czxid: b.zxid, parent: parent, index: len(parent.children)}
	if !bytes.Equal(acl, n.acl) {
		n.acl = bytes.Clone(acl)
	}
	b.nodes[n.path], parent.children = n, append(parent.children, n)
	if kind&wire.Ephemeral != 0 {
		b.ephemerals[c.session] = append(b.ephemerals[c.session], n)
	}
	b.changed(&parent.list, wire.EventChildrenChanged, parent.path)
	b.result = wire.AppendString(b.result, n.path)
	return wire.CodeOK
}

// remove deletes a node unless it is already deleted. Workloads do not watch the nodes that they delete.
func (b *BareServer) remove(n *bareNode) {
	parent := n.parent
	if parent == nil {
		return
	}
	last := parent.children[len(parent.children)-1]
	parent.children[n.index], last.index = last, n.index
	parent.children, parent.names, parent.listed = parent.children[:len(parent.children)-1], nil, 0
	delete(b.nodes, n.path)
	*n = bareNode{}
	b.changed(&parent.list, wire.EventChildrenChanged, parent.path)
}

// changed counts a change and sends one event to each watcher.
func (b *BareServer) changed(w *watchable, event uint32, path string) {
	w.version++
	w.zxid = b.zxid
	b.changes++
	for _, c := range w.watchers {
		if c.notified != b.changes {
			c.notified = b.changes
			b.notify(c, event, path)
		}
	}
	w.watchers = w.watchers[:0]
}

// restoreWatches sets a client's watches on its new connection, or sends the events that it has missed.
func (b *BareServer) restoreWatches(c *bareConn, f *fields) {
	seen := f.number(8)
	for _, event := range []uint32{wire.EventDataChanged, wire.EventCreated, wire.EventChildrenChanged} {
		for count := f.number(4); count > 0 && !f.truncated; count-- {
			n := b.nodes[string(f.buffer())]
			if n == nil {
				continue
			}
			w := &n.data
			if event == wire.EventChildrenChanged {
				w = &n.list
			}
			if w.zxid > seen {
				b.notify(c, event, n.path)
			} else {
				w.watchers = append(w.watchers, c)
			}
		}
	}
}

func (n *bareNode) appendStat(out []byte) []byte {
	const versionOffset, cversionOffset = 32, 36
	out = appendBareStat(out, len(n.value))
	stat := out[len(out)-wire.StatBytes:]
	be.PutUint64(stat, n.czxid)
	be.PutUint32(stat[versionOffset:], n.data.version)
	be.PutUint32(stat[cversionOffset:], n.list.version)
	be.PutUint32(stat[wire.StatChildrenOffset:], uint32(len(n.children)))
	return out
}
