package custom

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A write is replaced exactly once. The wrapper builds a new request when the item leaves it, and never changes the original. After a
// change of leader, the commit processor resubmits its own copy: that copy has passed BeforeRequest, and has not passed BeforePrep.

// getDataOverhead is the size of a reply to getData apart from the value: the header, the value's length and the Stat.
const getDataOverhead = 4 + 8 + 4 + 4 + jute.StatSize

// replacedCounter is the stage's counter of the items in which it has replaced values.
const replacedCounter = "items_replaced"

// replace carries out the replacements of an item that leaves the wrapper, or rejects the item.
func (a *wrapperActor) replace(e *entry) {
	replaced := e.item.replaced
	if e.item.replaced = nil; e.item.verdict != messages.ErrOK {
		return
	}
	a.stats.counter(replacedCounter).Inc()
	if e.item.reply != nil {
		a.replaceInReply(&e.item, replaced)
	} else if r := replaceInWrite(&e.item, replaced, a.env.Options); r != nil {
		a.recordCodec(&e.item)
		e.from, e.index = &messages.Requests{Items: []messages.Request{*r}, Sent: e.from.Sent}, 0
	}
	if e.item.verdict == messages.ErrSystemError { // the index was wrong
		a.reportMistake(errors.New(e.item.reason))
	}
}

// replaceInWrite returns a copy of the item's request with the new values. It returns nil if it has rejected the item, or if the request
// stays as it is.
func replaceInWrite(item *Item, replaced *replacement, o *stage.Options) *messages.Request {
	changes, r := item.Changes(), *item.sent()
	byChange, err := replaced.latest(len(changes))
	if err != nil {
		item.Reject(messages.ErrSystemError, err.Error())
		return nil
	}
	if restoresStored(&r) {
		return nil
	}
	limit, setting := o.Conn.MaxFrame, "jute.maxbuffer"
	if o.Conn.KeeperFrameLimit() > limit && (r.Keeper || len(r.Body) > limit) { // the leader is not told who a learner's client is
		limit, setting = o.Conn.KeeperFrameLimit(), "keeper.maxRequestSize"
	}
	var values []*replacement
	size := len(r.Body)
	for k, v := range byChange {
		switch c := &changes[k]; {
		case !hasValue(c) && v != nil:
			item.Reject(messages.ErrSystemError, fmt.Sprintf("the stage replaced the value of a %v, which has none", c.Op))
			return nil
		case !hasValue(c):
		case v == nil || writesBelow(c, messages.SystemPath):
			values = append(values, nil)
		case len(v.data) > max(len(c.Data), limit-getDataOverhead):
			item.Reject(messages.ErrBadArguments, tooLarge("value", len(v.data), limit-getDataOverhead, setting))
			return nil
		default:
			values, size = append(values, v), size+len(v.data)-len(c.Data)
		}
	}
	// A multi that was within the limit may outgrow it, as a transaction may in ZooKeeper (jute.maxbuffer.extrasize).
	if limit = min(2*limit, o.Prep.TxnLimit()); size > max(len(r.Body), limit) {
		item.Reject(messages.ErrBadArguments, tooLarge("request", size, limit, setting))
		return nil
	}
	r.Body = spliceValues(&r, values, size)
	return &r
}

func tooLarge(what string, size, limit int, setting string) string {
	return fmt.Sprintf("after the replacement the %s has %d bytes, but %s allows only %d", what, size, setting, limit)
}

// restoresStored reports whether a request writes a value that comes from a backup or from the history.
func restoresStored(r *messages.Request) bool {
	if r.Op != messages.OpPut {
		return false
	}
	d := jute.NewFrozenDecoder(r.Body)
	return jute.DecodePutRequest(&d).Stored
}

// spliceValues returns the body of a well-formed write with new values, one for each value in the write; nil keeps a value. All other
// bytes are copied, including extensions that follow the record.
func spliceValues(r *messages.Request, values []*replacement, size int) []byte {
	body, copied := make([]byte, 0, size), 0
	for k, at := range valueOffsets(r) {
		if values[k] == nil {
			continue
		}
		d := jute.NewDecoder(r.Body[at:])
		d.View()
		body = jute.AppendBuffer(append(body, r.Body[copied:at]...), values[k].data)
		copied = len(r.Body) - len(d.Rest())
	}
	return append(body, r.Body[copied:]...)
}

// valueOffsets returns the offset of each value's length in the body of a well-formed write.
func valueOffsets(r *messages.Request) (offsets []int) {
	d := jute.NewFrozenDecoder(r.Body)
	note := func(op messages.OpCode, record jute.Decoder) {
		if op = op.Equivalent().Base(); op != messages.OpCreate && op != messages.OpSetData && op != messages.OpPut {
			return
		}
		if record.View(); op == messages.OpPut { // the value follows the path, and the mode of a put
			record.Int()
		}
		offsets = append(offsets, len(r.Body)-len(record.Rest()))
	}
	if r.Op != messages.OpMulti {
		note(r.Op, d)
		return offsets
	}
	for h := jute.DecodeMultiHeader(&d); !h.Done && d.Err() == nil; h = jute.DecodeMultiHeader(&d) {
		note(h.Op, d)
		switch {
		case h.Op.IsKeeper():
			jute.DecodeKeeperWrite(&d, h.Op)
		case h.Op.Base() == messages.OpCreate:
			jute.DecodeCreateRequest(&d, h.Op)
		case h.Op == messages.OpSetData:
			jute.DecodeSetDataRequest(&d)
		default:
			jute.DecodeCheckRequest(&d) // a delete has the same record
		}
	}
	return offsets
}
