package custom

import (
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Path is low-level: use Accesses to get the paths of an item. It is the path that a request names, for a multi or multiRead the first one;
// "" if there is none.
func (i *Item) Path() string {
	if i.txn != nil {
		if list := i.changes(); len(list) > 0 {
			return list[0].Path
		}
		return ""
	}
	op := i.request.Op
	if !op.Known() || op == messages.OpReconfig || op.Base() == messages.OpSetWatches {
		return ""
	}
	var first jute.Target
	d := jute.NewDecoder(i.request.Body)
	for t := range jute.Targets(&d, op) {
		if first.Op == 0 {
			first = t
		}
	}
	if d.Err() != nil && op.IsWrite() {
		return ""
	}
	return strings.Clone(first.Path)
}

// Change describes a write to one node: the requested change for a request, and the resulting change for a transaction.
type Change struct {
	Op      messages.OpCode // create, delete, setData, setACL or check
	Path    string
	Data    []byte         // of create and setData
	ACL     []messages.ACL // of create and setACL
	Version int32          // for a request the expected version, for a transaction the new one
	// Ephemeral is set for a create of an ephemeral node, and for a delete in the transaction that ends a session. For any other change,
	// including a client's delete, false means unknown, because neither requests nor transactions record it: use View.Node.
	Ephemeral bool
	Container bool // like Ephemeral, for a create, and for the server's request to delete a container or a TTL node
	// Sequential is set for a request that appends a sequence number to Path.
	Sequential bool
	// TTL is the time to live of the node that a create makes, or 0 if the node has none.
	TTL time.Duration
}

// Changes returns one Change for each node that the item writes, in order. It returns nil for a read, and for a malformed request,
// which prep rejects. The changes are copies, so modifying them has no effect; use ReplaceData.
func (i *Item) Changes() []Change {
	switch {
	case i.txn == nil || !i.needsCopies():
		return i.changes()
	case i.pending == nil:
		return copyData(i.changes())
	case i.calls.changes.Load() == nil: // before the commit, an edit is an attempt to change the write; see edited
		i.calls.changes.CompareAndSwap(nil, new(copyData(i.changes())))
	}
	return slices.Clone(*i.calls.changes.Load())
}

// changes is like Changes, but shares the memory of a transaction.
func (i *Item) changes() []Change {
	if i.txn == nil {
		return requestChanges(i.request)
	}
	return TxnChanges(i.txn)
}

// TxnChanges is low-level: use Item.Changes. It lists the nodes that a transaction changes. It returns nil for a change of the stored
// users. The changes share the memory of p.
func TxnChanges(p *messages.Proposal) []Change {
	if writesUsers(p.Body) {
		return nil
	}
	if m, ok := p.Body.(*messages.MultiTxn); ok && p.Header.Op == messages.OpPut {
		return txnChanges(nil, &messages.MultiTxn{Ops: messages.PutOps(m)})
	}
	return txnChanges(nil, p.Body)
}

// RequestChanges is low-level: use Item.Changes. It lists what the request of an item asks for, even if there is a transaction by now. It
// is nil if the item has no request.
func RequestChanges(i *Item) []Change {
	if i.request == nil {
		return nil
	}
	return requestChanges(i.request)
}

func txnChanges(list []Change, body messages.TxnBody) []Change {
	switch t := body.(type) {
	case *messages.CreateTxn:
		return append(list, Change{
			Op: messages.OpCreate, Path: t.Path, Data: t.Data, ACL: t.ACL, Ephemeral: t.Owner.IsEphemeral(),
			Container: t.Owner.IsContainer(), TTL: ttl(t.Owner.TTL()),
		})
	case *messages.DeleteTxn:
		return append(list, Change{Op: messages.OpDelete, Path: t.Path})
	case *messages.SetDataTxn:
		return append(list, Change{Op: messages.OpSetData, Path: t.Path, Data: t.Data, Version: t.Version})
	case *messages.SetACLTxn:
		return append(list, Change{Op: messages.OpSetACL, Path: t.Path, ACL: t.ACL, Version: t.Version})
	case *messages.CloseSessionTxn:
		for _, path := range t.Paths {
			list = append(list, Change{Op: messages.OpDelete, Path: path, Ephemeral: true})
		}
	case *messages.MultiTxn:
		for _, op := range t.Ops {
			list = txnChanges(list, op.Body)
		}
	}
	return list
}

func requestChanges(r *messages.Request) []Change {
	d := jute.NewDecoder(r.Body)
	var list []Change
	switch r.Op.Base() {
	case messages.OpCreate:
		list = recordChange(nil, r.Op, jute.DecodeCreateRequest(&d, r.Op))
	case messages.OpDelete:
		list = recordChange(nil, r.Op, jute.DecodePathVersion(&d))
	case messages.OpDeleteContainer:
		list = []Change{{Op: messages.OpDelete, Path: d.String(), Version: -1, Container: true}}
	case messages.OpCheck:
		list = recordChange(nil, r.Op, jute.DecodeCheckRequest(&d))
	case messages.OpSetData:
		list = recordChange(nil, r.Op, jute.DecodeSetDataRequest(&d))
	case messages.OpSetACL:
		q := jute.DecodeSetACLRequest(&d)
		list = []Change{{Op: messages.OpSetACL, Path: q.Path, ACL: q.ACL, Version: q.Version}}
	case messages.OpPut:
		q := jute.DecodePutRequest(&d)
		c := Change{Op: messages.OpCreate, Path: q.Path, Data: q.Data, ACL: q.ACL, Container: q.Owner.IsContainer(), TTL: ttl(q.Owner.TTL())}
		if q.Mode == jute.PutChange {
			c = Change{Op: messages.OpSetData, Path: q.Path, Data: q.Data, Version: -1}
		}
		list = []Change{c}
	case messages.OpMulti:
		ops := jute.DecodeMulti(&d, false)
		stage.NameCreates(ops) // in a multi, the flags determine the type of a node
		for _, op := range ops {
			list = recordChange(list, op.Op, op.Record)
		}
	}
	if d.Err() != nil {
		return nil
	}
	return list
}

func recordChange(list []Change, op messages.OpCode, record any) []Change {
	switch q := record.(type) {
	case jute.CreateRequest:
		if !stage.IsTTLFlag(q.Flags) {
			q.TTL = 0
		}
		return append(list, Change{
			Op: messages.OpCreate, Path: q.Path, Data: q.Data, ACL: q.ACL, Ephemeral: stage.MakesEphemeral(op, q.Flags),
			Container: op == messages.OpCreateContainer, Sequential: stage.IsSequentialFlag(q.Flags), TTL: ttl(q.TTL),
		})
	case jute.PathVersion:
		return append(list, Change{Op: op, Path: q.Path, Version: q.Version})
	case jute.SetDataRequest:
		return append(list, Change{Op: op, Path: q.Path, Data: q.Data, Version: q.Version})
	}
	return list
}

// ttl converts a TTL in milliseconds. It does not overflow for values that prep rejects.
func ttl(ms int64) time.Duration {
	return time.Duration(min(max(ms, 0), messages.MaxTTL+1)) * time.Millisecond
}
