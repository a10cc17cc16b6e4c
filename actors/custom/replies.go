package custom

import (
	"encoding/binary"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// replyCode and replyZxid read fields of a reply frame, which starts with its length and its xid.
func replyCode(frame []byte) messages.ErrCode {
	return messages.ErrCode(int32(binary.BigEndian.Uint32(frame[16:])))
}

func replyZxid(frame []byte) messages.Zxid { return messages.Zxid(binary.BigEndian.Uint64(frame[8:])) }

// Replies collects the final stage's replies for the custom stages at BeforeReply.
type Replies struct {
	Conns *engine.ConnTable
	Txn   *messages.Proposal // the transaction being answered, or nil
	seen  []Item
	facts []replySeen // preallocated storage for upcoming replies, in chunks of replyPiece elements
	last  int         // size of the last batch
}

// replyPiece is the number of replies allocated together.
const replyPiece = 64

// replyHeaderSize is the size of a frame's length, xid, zxid and error code.
const replyHeaderSize = 4 + 4 + 8 + 4

// See adds a reply to the collected replies. The frame must include its length prefix.
func (w *Replies) See(r *messages.Request, frame []byte, nowUs int64) {
	if r.Op == messages.OpPing || len(frame) < replyHeaderSize {
		return
	}
	latency := int64(0)
	if r.Received != 0 {
		latency = max(nowUs-r.Received, 0)
	}
	if len(w.facts) == cap(w.facts) {
		w.facts = make([]replySeen, 0, replyPiece)
	}
	w.facts = append(w.facts, replySeen{code: replyCode(frame), zxid: replyZxid(frame), latency: latency})
	if w.seen == nil {
		w.seen = make([]Item, 0, engine.BatchCap(w.last, 8))
	}
	w.seen = append(w.seen, Item{request: r, txn: w.Txn, conns: w.Conns, reply: &w.facts[len(w.facts)-1]})
}

// Flush inserts the collected replies ahead of the frames in out.
func (w *Replies) Flush(out messages.Outbox) messages.Outbox {
	if len(w.seen) == 0 {
		return out
	}
	all := messages.Outbox{}.To(messages.SlotReplies, &repliesSeen{items: w.seen})
	w.seen, w.last = nil, len(w.seen)
	return append(all, out...)
}
