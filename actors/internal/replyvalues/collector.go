package replyvalues

import (
	"bytes"
	"encoding/binary"

	"github.com/troupekeeper/troupe/messages"
)

// Value is the value of a node in a reply.
type Value struct {
	Path     string
	Data     []byte // immutable; it may belong to the tree
	Replaced bool

	at, end int // the range in the output's frames, starting with the value's length
	piece   int // index of the output's piece that holds the value, or -1 if the frames hold it
	statAt  int // offset of the node's Stat in the frames, or NoStat
}

// NoStat is the offset of a Stat that the reply does not include.
const NoStat = -1

// Reply is a successful reply that contains values. It is immutable once a stage can see it.
type Reply struct {
	Values []Value
	Size   int // bytes of the whole frame, after the replacements so far
	// Unless Code is ErrOK, the client receives it in place of the reply. Rejection is the record that follows it, or nil.
	Code      messages.ErrCode
	Rejection []byte

	start, end int // the range in the output's frames
	endPiece   int // number of the output's pieces up to the end of the reply
}

// Changed reports whether the output must be rewritten for this reply.
func (r *Reply) Changed() bool {
	for i := range r.Values {
		if r.Values[i].Replaced {
			return true
		}
	}
	return r.Code != messages.ErrOK
}

// Collector gathers the values of the reply that the final stage is encoding.
type Collector struct {
	// Contains reports whether a stage may replace the value of a node, and Selects whether it may replace one in the reply to a request.
	Contains func(path string) bool
	Selects  func(*messages.Request) bool

	values []Value
	reply  *Reply
}

// Add notes the value that the caller has just appended to o. Its length is at the offset `at` of the frames.
func (c *Collector) Add(o *messages.Output, path string, at, statAt int) {
	if !c.Contains(path) {
		return
	}
	v := Value{Path: path, at: at, end: len(o.Frames), piece: -1, statAt: statAt}
	switch length, inline := int(int32(binary.BigEndian.Uint32(o.Frames[at:]))), o.Frames[at+4:]; {
	case length > len(inline):
		v.piece = len(o.Pieces) - 1
		v.Data = o.Pieces[v.piece].Data
	case length >= 0:
		v.Data = bytes.Clone(inline) // the buffer is reused
	}
	c.values = append(c.values, v)
}

// Begin forgets the values of a reply that was not completed.
func (c *Collector) Begin() { c.values, c.reply = nil, nil }

// End is called when the reply that starts at this offset of the frames is complete, including its length.
func (c *Collector) End(o *messages.Output, start int) {
	if len(c.values) > 0 {
		size := 4 + int(binary.BigEndian.Uint32(o.Frames[start:]))
		c.reply = &Reply{Values: c.values, Size: size, start: start, end: len(o.Frames), endPiece: len(o.Pieces)}
	}
}

// Take returns the completed reply, or nil if it has no value that a stage may replace.
func (c *Collector) Take() *Reply {
	r := c.reply
	c.Begin()
	return r
}

// Handle refers to a Collector from an exported field, without making the Collector's methods part of the public API.
type Handle struct{ collector *Collector }

// HandleOf returns the Handle of c.
func HandleOf(c *Collector) Handle { return Handle{c} }

// CollectorOf returns the Collector that h refers to, or nil for the zero Handle.
func CollectorOf(h Handle) *Collector { return h.collector }
