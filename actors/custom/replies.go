package custom

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// replyCode and replyZxid read fields of a reply frame, which starts with its length and its xid.
func replyCode(frame []byte) messages.ErrCode {
	return messages.ErrCode(int32(binary.BigEndian.Uint32(frame[16:])))
}

func replyZxid(frame []byte) messages.Zxid { return messages.Zxid(binary.BigEndian.Uint64(frame[8:])) }

// Replies is low-level server plumbing. It collects the final stage's replies for the custom stages at BeforeReply, and decides which
// messages must pass their wrappers.
type Replies struct {
	Conns *engine.ConnTable
	Txn   *messages.Proposal // the transaction being answered, or nil
	// Values is told the values of the reply that is being encoded. It is empty unless a stage at BeforeReply has Spec.Values.
	Values replyvalues.Handle

	needed matchers // nil means every reply
	seen   *repliesSeen
	copies []replyCopy // preallocated storage for upcoming replies, in chunks of replyPiece elements

	selected map[messages.ConnID]bool // connections whose next output contains a collected reply
	last     messages.ConnID          // the most recent key of selected, or 0
}

// NewReplies is low-level server plumbing. It returns a Replies that collects only the replies that a stage at BeforeReply needs.
func NewReplies(conns *engine.ConnTable, stages []stage.Custom) *Replies {
	filters := func(values bool) matchers {
		return matchersOf(stages, func(s stage.Custom) bool {
			active, _ := s.(Active)
			return s.StagePlace() == stage.BeforeReply && active.Values == values
		})
	}
	w := &Replies{Conns: conns, needed: filters(false)}
	if replacing := filters(true); replacing != nil {
		w.needed = append(matchers{}, w.needed...) // not nil
		w.Values = replyvalues.HandleOf(&replyvalues.Collector{
			Selects: func(r *messages.Request) bool { return replacing.item(r, nil) },
			Contains: func(path string) bool {
				return !messages.HasPathPrefix(path, messages.SystemPath) &&
					slices.ContainsFunc(replacing, func(m matcher) bool { return m.contains(path) })
			},
		})
	}
	return w
}

// replyCopy is the memory that the Item of a reply refers to. A stage may retain the item, but the original request is reused.
type replyCopy struct {
	request messages.Request
	reply   replySeen
}

// repliesSeen is sent ahead of the frames that contain these replies. The wrapper that receives it copies the items and recycles it.
type repliesSeen struct{ items []Item }

var seenLists = sync.Pool{New: func() any { return new(repliesSeen) }}

// with appends an item to the list, which may be nil.
func (m *repliesSeen) with(item Item) *repliesSeen {
	if m == nil {
		m = seenLists.Get().(*repliesSeen)
	}
	m.items = append(m.items, item)
	return m
}

func (m *repliesSeen) recycle() {
	if cap(m.items) <= maxBatch {
		clear(m.items)
		m.items = m.items[:0]
		seenLists.Put(m)
	}
}

// replyPiece is the number of replies allocated together.
const replyPiece = 64

// replyHeaderSize is the size of a frame's length, xid, zxid and error code.
const replyHeaderSize = 4 + 4 + 8 + 4

// See is low-level server plumbing. It adds a reply to the collected replies if a stage needs it. The frame must include its length prefix.
func (w *Replies) See(r *messages.Request, frame []byte, nowUs int64) {
	var values *replyvalues.Reply
	if collector := replyvalues.CollectorOf(w.Values); collector != nil {
		values = collector.Take()
	}
	if r.Op == messages.OpPing || len(frame) < replyHeaderSize || values == nil && w.needed != nil && !w.needed.item(r, w.Txn) {
		return
	}
	latency := int64(0)
	if r.Received != 0 {
		latency = max(nowUs-r.Received, 0)
	}
	seen := replySeen{code: replyCode(frame), zxid: replyZxid(frame), latency: latency, size: int32(len(frame)), values: values}
	w.add(r, seen)
	seen.values, seen.size = nil, 0
	if r.Op.IsWrite() || seen.code != messages.ErrOK || !impliesReads(r.Op) {
		return
	}
	if !w.addImplied(r, seen, frame[replyHeaderSize:]) {
		w.seen.items[len(w.seen.items)-1].Reject(messages.ErrSystemError, "cannot determine which nodes the reply contains")
	}
}

// addImplied adds a reply for each plain read that a larger read includes. See impliedReads.
func (w *Replies) addImplied(r *messages.Request, seen replySeen, reply []byte) bool {
	implied := *r
	return impliedReads(r, reply, func(op messages.OpCode, path string) {
		implied.Op, implied.Body = op, (&jute.PathWatch{Path: []byte(path)}).Append(nil)
		if w.needed == nil || w.needed.item(&implied, nil) {
			w.add(&implied, seen)
			w.seen.items[len(w.seen.items)-1].part = &Access{Op: op, Path: path}
		}
	})
}

func (w *Replies) add(r *messages.Request, seen replySeen) {
	if len(w.copies) == 0 {
		w.copies = make([]replyCopy, replyPiece)
	}
	c := &w.copies[0]
	w.copies = w.copies[1:]
	c.request, c.reply = *r, seen
	w.seen = w.seen.with(Item{request: &c.request, txn: w.Txn, conns: w.Conns, reply: &c.reply})
	if r.Conn != w.last {
		if w.selected == nil {
			w.selected = map[messages.ConnID]bool{}
		}
		w.selected[r.Conn], w.last = true, r.Conn
	}
}

// Flush is low-level server plumbing. It inserts the collected replies ahead of the frames in out.
func (w *Replies) Flush(out messages.Outbox) messages.Outbox {
	if w.seen == nil {
		return out
	}
	out = append(out, messages.Send{})
	copy(out[1:], out)
	out[0] = messages.Send{Slot: messages.SlotReplies, Msg: w.seen}
	w.seen = nil
	return out
}

// Bypass is low-level server plumbing. It returns the connection to which a message of the final stage can be sent directly. It returns nil
// if the message is not for a connection, or must pass the wrappers: it contains a collected reply, or an earlier message for the same
// connection is still there. The caller must call Bypass once for each message, in the order of sending.
func (w *Replies) Bypass(s messages.Send) *actor.PID {
	if s.Slot != messages.SlotConn {
		return nil
	}
	id := stage.ConnOf(s.Msg)
	selected := w.selected[id]
	if _, frames := s.Msg.(*messages.Output); frames && selected {
		delete(w.selected, id)
		w.last = 0
	}
	conn := w.Conns.Entry(id)
	if conn.Stats == nil {
		return nil
	}
	if !selected && conn.Stats.InStages.Load() == 0 {
		return conn.PID
	}
	conn.Stats.InStages.Add(1)
	return nil
}

// ReplacesValue is low-level server plumbing. It reports whether one of the stages may replace the value of a node in replies. A page that
// shows values to ordinary users without reading them as a client must then omit the value.
func ReplacesValue(stages []Active, path string) bool {
	return !messages.HasPathPrefix(path, messages.SystemPath) && slices.ContainsFunc(stages, func(s Active) bool {
		return s.Values && s.Place == stage.BeforeReply && new(newMatcher(s.filter())).contains(path)
	})
}
