package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A reply's item carries its values from one wrapper to the next, each time in a new replySeen, because a stage may retain the item. The
// last wrapper writes the result into the connection's next output, which is the one that contains the reply.

// maxReplacedReply is the size in bytes up to which replacements may enlarge a reply. It is the limit of a multiRead.
const maxReplacedReply = 64 << 20

// selects reports whether the stage receives a reply, and prepares the item for it.
func (p *replyPlace) selects(item *Item) bool {
	if !p.a.stage.Values {
		return p.filter.item(item.sent(), item.txn)
	}
	reply := item.reply.values
	if reply == nil || reply.Code != messages.ErrOK || !p.filter.item(item.sent(), nil) {
		return false
	}
	seen := *item.reply
	for k := range reply.Values {
		if p.filter.contains(reply.Values[k].Path) {
			seen.shown = append(seen.shown, k)
		}
	}
	item.reply = &seen
	return seen.shown != nil
}

// settleValues applies the result of a stage with Spec.Values to a reply that leaves its wrapper. A rejection becomes an error reply.
func (p *replyPlace) settleValues(item *Item) {
	seen := *item.reply
	if seen.shown = nil; item.verdict != messages.ErrOK {
		reply := *seen.values
		reply.Values, reply.Code = nil, item.verdict
		if p.a.env.Conns.WantsReasons(item.request.Conn) {
			reply.Rejection = jute.AppendRejection(nil, messages.NewRejection(p.a.stage.ID, item.reason))
		}
		seen.values, seen.code = &reply, item.verdict
		item.Reject(messages.ErrOK, "")
	}
	item.reply = &seen
}

// replaceInReply gives an item the new values, or rejects it.
func (a *wrapperActor) replaceInReply(item *Item, replaced *replacement) {
	seen := *item.reply
	byValue, err := replaced.latest(len(seen.shown))
	if err != nil {
		item.Reject(messages.ErrSystemError, err.Error())
		return
	}
	reply := *seen.values
	reply.Values = slices.Clone(reply.Values)
	limit := max(a.env.Options.Conn.MaxFrame, a.env.Options.Conn.KeeperFrameLimit())
	for k, r := range byValue {
		if r == nil {
			continue
		}
		v := &reply.Values[seen.shown[k]]
		if len(r.data) > max(len(v.Data), limit) {
			item.Reject(messages.ErrBadArguments, tooLarge("value", len(r.data), limit, "jute.maxbuffer"))
			return
		}
		reply.Size += len(r.data) - len(v.Data)
		v.Data, v.Replaced = r.data, true
	}
	if reply.Size > max(seen.values.Size, maxReplacedReply) {
		item.Reject(messages.ErrBadArguments, tooLarge("reply", reply.Size, maxReplacedReply, "the server"))
		return
	}
	seen.values = &reply
	item.reply = &seen
}

// changed reports whether a stage has replaced the reply or one of its values.
func (i *Item) changed() bool { return i.reply.values != nil && i.reply.values.Changed() }

// noteChanges keeps a reply that leaves the last wrapper until its output arrives, if the reply has changed.
func (p *replyPlace) noteChanges(item *Item) {
	if !item.changed() {
		return
	}
	if p.changes == nil {
		p.changes = map[messages.ConnID][]*replyvalues.Reply{}
	}
	p.changes[item.request.Conn] = append(p.changes[item.request.Conn], item.reply.values)
}

// keepOwn ends the replacements in a reply to the stage's own session, whose output this wrapper consumes. The stage therefore reads the
// values as the earlier stages have left them.
func (p *replyPlace) keepOwn(item *Item) {
	p.noteChanges(item)
	seen := *item.reply
	seen.values = nil
	item.reply = &seen
}

// rewrite applies the changes of the replies that an output contains.
func (p *replyPlace) rewrite(o *messages.Output) {
	if replies := p.changes[o.Conn]; replies != nil {
		delete(p.changes, o.Conn)
		engine.GiveBuffer(replyvalues.Rewrite(o, replies, engine.TakeBuffer()))
	}
}
