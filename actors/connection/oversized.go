package connection

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// headSize is how many bytes of an oversized request are kept, to find its header and its path.
const headSize = 512

// oversized is a request above the size limit. It is also the notice that reports the request.
type oversized struct {
	size, limit int
	setting     string // the key that sets the limit
	head        []byte
	left        int  // bytes that are still to come
	reported    bool // the notice has been sent
	answered    bool // the request gets an error, and the connection stays open
}

// take consumes the bytes of chunk that belong to the request and returns the others.
func (o *oversized) take(chunk []byte) (rest []byte) {
	n := min(o.left, len(chunk))
	o.head = append(o.head, chunk[:min(n, headSize-len(o.head))]...)
	o.left -= n
	return chunk[n:]
}

// describe decodes the head. ok is false if the header has not arrived. The path is that of the first operation of a multi. It is
// truncated to the bytes that the head holds, and empty if the operation has none.
func (o *oversized) describe() (h jute.RequestHeader, path string, ok bool) {
	d := jute.NewDecoder(o.head)
	if h = jute.DecodeRequestHeader(&d); d.Err() != nil {
		return h, "", false
	}
	op := h.Op
	if op == messages.OpMulti || op == messages.OpMultiRead {
		op = jute.DecodeMultiHeader(&d).Op
	}
	if op == messages.OpListWithOptions {
		d.Int() // the version of the record
	}
	length := int(d.Int())
	if rest := d.Rest(); d.Err() == nil && op != messages.OpAuth && op != messages.OpSASL && length > 0 && len(rest) > 0 && rest[0] == '/' {
		path = string(rest[:min(length, len(rest))])
	}
	return h, path, true
}

// startDiscarding handles the length that the splitter has rejected.
func (c *Conn) startDiscarding(out *messages.Outbox) {
	in := &c.intake
	size := int(binary.BigEndian.Uint32(in.stalled))
	o := &oversized{size: size, left: size, limit: c.split.Limit, setting: "jute.maxbuffer"}
	if in.keeper && c.opts.KeeperMaxFrame != 0 {
		o.setting = "keeper.maxRequestSize"
	}
	if errors.Is(in.cause, jute.ErrFrameNegative) {
		c.closeOversized(o)
		return
	}
	in.discarding, in.stalled = o, in.stalled[4:]
	if !c.opts.RejectOversized { // the server does not wait for the rest of the head
		o.take(in.stalled)
		*out = out.To(slotNotice, o)
		c.closeOversized(o)
		return
	}
	c.feedStalled()
}

func (c *Conn) closeOversized(o *oversized) {
	c.close(messages.EndLimit, fmt.Sprintf("%v (limit %d bytes, %s)", c.intake.cause, o.limit, o.setting), false)
}

// discard reports the oversized request once its head has arrived, and queues the error once all of it has. Clients do not expect a
// reply to a request that they are still sending. The result is false if more bytes are needed.
func (c *Conn) discard(out *messages.Outbox, nowUs int64) bool {
	o := c.intake.discarding
	if o.left > 0 && (o.reported || len(o.head) < headSize) {
		return false
	}
	h, _, ok := o.describe()
	if !o.reported {
		o.reported, o.answered = true, ok && c.allowed() && c.canReject(h.Op)
		*out = out.To(slotNotice, o)
	}
	switch {
	case !o.answered:
		c.closeOversized(o)
	case o.left == 0:
		c.intake.discarding = nil
		if c.observer != nil {
			c.observeRequest(h, nil, nowUs)
		}
		rejected, body := placeholder(h, messages.ErrBadArguments)
		c.submit(rejected, body, 0, nowUs)
		c.feedStalled()
	}
	return true
}

// canReject reports whether clients pass an error of this operation to their caller. They ignore one of setWatches, for example, and
// would then wait for watches that do not exist.
func (c *Conn) canReject(op messages.OpCode) bool {
	switch op {
	case messages.OpAuth, messages.OpSASL, messages.OpPing, messages.OpCloseSession, messages.OpSetWatches, messages.OpSetWatches2:
		return false
	}
	return c.opts.Keeper.Knows(op)
}
