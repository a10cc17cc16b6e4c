package custom

import (
	"bytes"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// ReplaceData replaces the value that a write will store for Changes()[change], which must be a create or a setData. It copies data; nil
// is distinct from empty. Later stages, quotas and the log get the new value, whereas this item's Changes and Request stay as they are.
// Set Spec.Values if a write must never be stored without the replacement.
//
// ReplaceData panics unless the stage is at BeforeRequest or BeforePrep. When the item is released, the write fails with ErrSystemError
// if the change has no value, and with ErrBadArguments if the value has grown beyond jute.maxbuffer. The call has no effect on nodes below
// /zookeeper, which the server interprets, or on an undelete or a restore from a backup, whose values have been replaced before.
//
// The exact limit is jute.maxbuffer less 88 bytes, so that a reply can carry the value, and twice jute.maxbuffer for the whole write. If
// clients then read another value than they wrote, the shell's move finds that its copy differs, and keeps the source.
func (i *Item) ReplaceData(change int, data []byte) {
	if i.request == nil || i.txn != nil || i.reply != nil {
		panic("Item.ReplaceData needs a request that has not been validated yet: use the hook point BeforePrep or BeforeRequest")
	}
	i.replace(change, data)
}

// Value is the value of a node in a reply.
type Value struct {
	Path string
	Data []byte // a copy; nil is distinct from empty
}

// Values returns the values in a reply that belong to the subtrees of the stage's Filter, in the order of the reply, as the previous stage
// has released them. It covers getData, multiRead, walks and Keeper's listings, and omits the nodes below /zookeeper. Each call copies the
// values. Values panics unless the stage is at BeforeReply and has Spec.Values.
func (i *Item) Values() []Value {
	i.needValues("Values")
	list := make([]Value, len(i.reply.shown))
	for k, at := range i.reply.shown {
		v := &i.reply.values.Values[at]
		list[k] = Value{Path: v.Path, Data: bytes.Clone(v.Data)}
	}
	return list
}

// ReplaceValue replaces Values()[index] in this client's reply, and sets dataLength in the Stat that accompanies it. It copies data. Later
// stages get the new value, whereas this item's Values stay as they are.
//
// ReplaceValue panics unless the stage is at BeforeReply and has Spec.Values. When the item is released, the read fails with
// ErrSystemError if the index is out of range, and with ErrBadArguments if the value has grown beyond jute.maxbuffer.
//
// The whole reply may grow to 64 MiB. A Stat without a value, as from exists, keeps the stored length, and so do du, find and Keeper's
// checkStat. Every read in a session passes the stage, including those of the shell and the console. The console's lists of changes and
// locks omit such values. Consumers, the change feed, the history, backups and Env have the stored form; the history undoes only a Codec.
func (i *Item) ReplaceValue(index int, data []byte) {
	i.needValues("ReplaceValue")
	i.replace(index, data)
}

func (i *Item) needValues(method string) {
	if i.reply == nil || i.reply.shown == nil {
		panic("Item." + method + " needs a reply with values: use the hook point BeforeReply and set Spec.Values")
	}
}

// replacement is an element of an immutable list, newest first, so that copies of an item do not affect each other.
type replacement struct {
	index   int
	data    []byte
	earlier *replacement
	// sealed marks the head of a list that the wrapper has adopted. If the stage receives the item again after a panic, it starts a new list.
	sealed bool
}

func (i *Item) replace(index int, data []byte) {
	i.replaced = &replacement{index: index, data: bytes.Clone(data), earlier: i.replaced.unsealed()}
	i.calls.note(calledReplace, true)
}

// unsealed returns the replacements that the stage has made since it last received the item.
func (r *replacement) unsealed() *replacement {
	if r == nil || r.sealed {
		return nil
	}
	return r
}

func (r *replacement) seal() *replacement {
	if r = r.unsealed(); r == nil {
		return nil
	}
	return &replacement{index: r.index, data: r.data, earlier: r.earlier, sealed: true}
}

// latest returns the last replacement for each of n indexes, or nil for those that have none.
func (r *replacement) latest(n int) ([]*replacement, error) {
	list := make([]*replacement, n)
	for ; r != nil; r = r.earlier {
		if r.index < 0 || r.index >= n {
			return nil, fmt.Errorf("the stage replaced the value at index %d, but the item has %d elements", r.index, n)
		}
		if list[r.index] == nil {
			list[r.index] = r
		}
	}
	return list, nil
}

func hasValue(c *Change) bool { return c.Op == messages.OpCreate || c.Op == messages.OpSetData }

// writesBelow reports whether a change is certain to write a node in the subtree at root. A sequence number extends the last component.
func writesBelow(c *Change, root string) bool {
	if c.Sequential {
		return messages.HasPathPrefix(c.Path+"-", root)
	}
	return messages.HasPathPrefix(c.Path, root)
}
