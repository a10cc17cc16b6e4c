package final

import (
	"unsafe"
	"weak"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// lendAbove is the data size from which a reply references the data instead of copying it. For smaller data, copying costs no more than
// the extra system call that a reference needs.
const lendAbove = 64 << 10

// `data` appends a node's data and stat to the current reply.
func (f *Processor) data(c *connState, path []byte, n tree.Node) {
	stat, data := n.Stat(), n.Data()
	count(&f.nsReads, path, len(data)+jute.StatSize)
	f.value(c, n, data)
	c.pending.Frames = jute.AppendStat(c.pending.Frames, &stat)
}

// `value` appends the node's data, or nil, to the current reply and reserves space for a stat after it.
func (f *Processor) value(c *connState, n tree.Node, data []byte) {
	if len(data) >= lendAbove {
		if lent, ok := n.LendData(); ok {
			c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(len(lent)))
			f.lend(c, lent, false)
			return
		}
	}
	c.pending.Frames = jute.AppendBuffer(engine.ReserveBuffer(c.pending.Frames, len(data)+jute.StatSize+4), data)
}

// usualName estimates the encoded size of a child name in a list. Names of sequential nodes end with ten digits.
const usualName = 24

// `children` appends a node's list of children to the current reply. Clients that request the same long list share one copy.
func (f *Processor) children(c *connState, path []byte, n tree.Node) {
	lengths := 4 + 4*n.NumChildren() // the metric counts the names' bytes without their length prefixes
	if n.NumChildren()*usualName < lendAbove {
		dst := engine.ReserveBuffer(c.pending.Frames, n.NumChildren()*usualName)
		c.pending.Frames = encodeChildren(dst, n)
		count(&f.nsReads, path, len(c.pending.Frames)-len(dst)-lengths+jute.StatSize)
		return
	}
	list := f.lists.find(path, n.Pzxid())
	own := list == nil
	if own {
		list = encodeChildren(make([]byte, 0, n.NumChildren()*usualName), n)
		f.lists.keep(path, n.Pzxid(), list)
	}
	f.lend(c, list, own)
	count(&f.nsReads, path, len(list)-lengths+jute.StatSize)
	// Charge the cost of building the list even if it was cached, so that flow control does not depend on the garbage collector.
	f.spend(c, len(list))
}

func encodeChildren(dst []byte, n tree.Node) []byte {
	dst = jute.AppendInt(dst, int32(n.NumChildren()))
	n.EachChild(func(name []byte) { dst = append(jute.AppendInt(dst, int32(len(name))), name...) })
	return dst
}

// `lists` caches the most recent long child lists. It holds only weak pointers, so a list stays cached only while a reply
// references it.
type lists struct {
	recent [8]list
	next   int
}

// list is the encoded child list of the node at path, as of the transaction pzxid.
type list struct {
	path  string
	pzxid messages.Zxid
	first weak.Pointer[byte]
	size  int
}

func (l *lists) find(path []byte, pzxid messages.Zxid) []byte {
	for i := range l.recent {
		if e := &l.recent[i]; e.pzxid == pzxid && e.path == string(path) {
			if first := e.first.Value(); first != nil {
				return unsafe.Slice(first, e.size)
			}
		}
	}
	return nil
}

func (l *lists) keep(path []byte, pzxid messages.Zxid, data []byte) {
	l.recent[l.next] = list{string(path), pzxid, weak.Make(&data[0]), len(data)}
	l.next = (l.next + 1) % len(l.recent)
}
