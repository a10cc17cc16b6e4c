package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// lendAbove is the size from which a reply references a value or a child list instead of copying it. Copying fewer bytes costs no more
// than tracking the reference and passing it to the kernel.
const lendAbove = 16 << 10

// `data` appends a node's data and stat to the current reply.
func (rd *reader) data(c *connState, path []byte, n tree.Node) {
	stat, data := n.Stat(), n.Data()
	count(&rd.nsReads, path, len(data)+jute.StatSize)
	rd.replies.valueAndStat(c, path, n, data, &stat)
}

func (enc *encoder) valueAndStat(c *connState, path []byte, n tree.Node, data []byte, stat *messages.Stat) {
	o := &c.pending
	at := len(o.Frames)
	if string(path) == messages.ConfigPath && len(data) > 0 {
		data = enc.shownConfig(c, data)
		stat.DataLength = int32(len(data))
		o.Frames = jute.AppendBuffer(o.Frames, data)
	} else {
		enc.value(c, n, data)
	}
	if enc.values != nil {
		enc.values.Add(o, string(orRoot(path)), at, len(o.Frames))
	}
	o.Frames = jute.AppendStat(o.Frames, stat)
}

// `value` appends the node's data, or nil, to the current reply and reserves space for a stat after it.
func (enc *encoder) value(c *connState, n tree.Node, data []byte) {
	if len(data) >= lendAbove {
		if lent, ok := n.LendData(); ok {
			c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(len(lent)))
			enc.lend(c, lent, false)
			return
		}
	}
	c.pending.Frames = jute.AppendBuffer(engine.ReserveBuffer(c.pending.Frames, len(data)+jute.StatSize+4), data)
}

// `children` appends a node's list of children to the current reply.
func (rd *reader) children(c *connState, path []byte, n tree.Node) {
	list, _ := rd.childList(c, n)
	rd.appendChildList(c, path, n, list)
}

// childList returns a node's encoded list of children, and reports whether this call encoded it. A long list is encoded once per version,
// and all replies share it. A short one is valid until the next call.
func (rd *reader) childList(c *connState, n tree.Node) (list []byte, encoded bool) {
	if list = rd.lists.find(n); list != nil {
		return list, false
	}
	size := int(n.ListReplySize()) - tree.ReplyOverhead + 4
	if size < cacheAbove {
		rd.pacer.pace(size) // other reads use the scratch buffer during a pause
		rd.scratch = jute.AppendInt(rd.scratch[:0], int32(n.NumChildren()))
		n.EachChild(func(name []byte) { rd.scratch = jute.AppendBuffer(rd.scratch, name) })
		return rd.scratch, true
	}
	list = rd.encodeChildren(n, size)
	if len(list) >= lendAbove { // a shorter list is charged as part of the frames
		rd.replies.spend(c, len(list))
	}
	return list, true
}

func (rd *reader) appendChildList(c *connState, path []byte, n tree.Node, list []byte) {
	if len(list) >= lendAbove {
		rd.replies.lend(c, list, true)
	} else {
		c.pending.Frames = append(engine.ReserveBuffer(c.pending.Frames, len(list)), list...)
	}
	lengths := 4 + 4*n.NumChildren() // the metric counts the names' bytes without their length prefixes
	count(&rd.nsReads, path, len(list)-lengths+jute.StatSize)
}

// shownFrame returns the current reply for the stages at BeforeReply. They read only its header, except in walks and Keeper's listings, so
// only those replies include the data that was lent.
func (enc *encoder) shownFrame(o *messages.Output, r *messages.Request, start int) []byte {
	needsData := r.Op.IsKeeper() || r.Op == messages.OpWalk || (r.Op == messages.OpMultiRead && enc.keeper.Enabled())
	if enc.lent == 0 || !needsData {
		return o.Frames[start:]
	}
	frame, at := allocate(len(o.Frames)-start+enc.lent), start
	for _, p := range o.Pieces {
		if p.At > start {
			frame, at = enc.pacer.appendPaced(enc.pacer.appendPaced(frame, o.Frames[at:p.At]), p.Data), p.At
		}
	}
	return enc.pacer.appendPaced(frame, o.Frames[at:])
}

// encodeChildren encodes and caches a node's list of children, which has this many bytes. If another read caches the list during a pause,
// it returns that one.
func (rd *reader) encodeChildren(n tree.Node, size int) []byte {
	rd.pacer.pace(size) // a read that needs much memory waits here until it is the oldest
	if cached := rd.lists.find(n); cached != nil {
		return cached
	}
	list := jute.AppendInt(allocate(size), int32(n.NumChildren()))
	n.EachChild(func(name []byte) {
		list = append(jute.AppendInt(list, int32(len(name))), name...)
		rd.pacer.pace(4 + len(name))
	})
	if cached := rd.lists.find(n); cached != nil {
		return cached
	}
	rd.lists.keep(n, list)
	return list
}
