package custom

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A stage never receives one of ClickHouse Keeper's operations, because a rule that does not know the operation would let it pass. The
// stage receives the ZooKeeper request with the same effect instead, and the pipeline forwards the client's request.

// translation is the part of a Keeper request that the equivalent ZooKeeper request does not express.
type translation struct {
	sent *messages.Request
}

// sent returns the request as the client has sent it.
func (i *Item) sent() *messages.Request {
	if i.keeper != nil {
		return i.keeper.sent
	}
	return i.request
}

func isMulti(op messages.OpCode) bool { return op == messages.OpMulti || op == messages.OpMultiRead }

// keeperParts returns the operations of a request that only Keeper accepts. It returns nil for all other requests, including malformed
// ones, which the server does not execute.
func keeperParts(r *messages.Request) (parts []jute.MultiOp) {
	d := jute.NewDecoder(r.Body)
	switch {
	case r.Op == messages.OpMulti:
		parts = jute.DecodeMulti(&d, false)
	case r.Op == messages.OpMultiRead:
		parts = jute.DecodeKeeperMultiRead(&d)
	case !r.Op.IsKeeper():
		return nil
	case r.Op.IsWrite():
		parts = []jute.MultiOp{{Op: r.Op, Record: jute.DecodeKeeperWrite(&d, r.Op)}}
	default:
		parts = []jute.MultiOp{{Op: r.Op, Record: jute.DecodeListRequest(&d, r.Op)}}
	}
	if d.Err() != nil || !slices.ContainsFunc(parts, func(p jute.MultiOp) bool {
		return p.Op.IsKeeper() || p.Op == messages.OpExists || p.Op == messages.OpGetChildren2
	}) {
		return nil
	}
	return parts
}

// translate replaces the item's request by its equivalent, if the request uses Keeper's extensions.
func (i *Item) translate() {
	parts := keeperParts(i.request)
	if parts == nil {
		return
	}
	i.keeper = &translation{sent: i.request}
	if i.txn != nil && i.request.Op.IsWrite() {
		parts = executedParts(parts, i.txn.Body)
	}
	for k, p := range parts {
		parts[k] = equivalent(p)
	}
	shown := *i.request
	switch {
	case shown.Op == messages.OpMultiRead:
		shown.Body = jute.AppendMulti(nil, parts)
	case shown.Op == messages.OpMulti, parts[0].Op == messages.OpCheck, i.txn != nil && i.txn.Header.Op == messages.OpMulti:
		shown.Op, shown.Body = messages.OpMulti, jute.AppendMulti(nil, parts) // ZooKeeper executes a check only in a multi
	default:
		shown.Op = parts[0].Op
		switch q := parts[0].Record.(type) {
		case jute.CreateRequest:
			shown.Body = q.Append(nil, shown.Op)
		case jute.PathVersion:
			shown.Body = q.Append(nil)
		case jute.PathWatch:
			shown.Body = q.Append(nil)
		}
	}
	i.request = &shown
}

// equivalent returns the ZooKeeper operation with the same effect on the node that an operation names.
func equivalent(p jute.MultiOp) jute.MultiOp {
	if q, ok := p.Record.(jute.PathVersion); ok && p.Op == messages.OpCheckNotExists {
		p.Record = jute.PathVersion{Path: q.Path, Version: -1} // success does not show that the node has this version
	}
	p.Op = p.Op.Equivalent()
	switch q := p.Record.(type) {
	case jute.CreateRequest:
		if p.Op == messages.OpCreate && q.Flags == stage.FlagContainer {
			p.Op = messages.OpCreateContainer
		}
	case jute.RemoveRecursiveRequest:
		p.Record = jute.PathVersion{Path: q.Path, Version: -1}
	case jute.CheckStatRequest:
		p.Record = jute.PathVersion{Path: q.Path, Version: q.Version}
	case jute.ListRequest:
		p.Record = jute.PathWatch{Path: q.Path, Watch: q.Watch}
	case jute.PathWatch: // ZooKeeper's multiRead has only two kinds of operations
		if p.Op == messages.OpExists {
			p.Op = messages.OpGetData
		} else if p.Op == messages.OpGetChildren2 {
			p.Op = messages.OpGetChildren
		}
	}
	return p
}

// executedParts returns one operation for each operation of the transaction that a write has become; see messages.TxnHeader. A recursive
// removal becomes its deletes, and an operation without an effect becomes a check.
func executedParts(parts []jute.MultiOp, body messages.TxnBody) (list []jute.MultiOp) {
	m, ok := body.(*messages.MultiTxn)
	if !ok {
		return parts
	}
	named := func(op messages.OpCode, path string) jute.MultiOp {
		return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: -1}}
	}
	for _, done := range m.Ops {
		if len(parts) == 0 {
			break
		}
		p := parts[0]
		path := p.Target().Path
		switch {
		case done.Body == nil && p.Op.Equivalent() != messages.OpCheck:
			p = named(messages.OpCheck, path)
		case p.Op == messages.OpRemoveRecursive:
			deleted := messages.TxnPath(done.Body)
			if p = named(messages.OpDelete, deleted); deleted != path {
				list = append(list, p)
				continue
			}
		}
		list, parts = append(list, p), parts[1:]
	}
	return append(list, parts...)
}

// descends reports whether an operation extends to descendants of the node that it names.
func descends(t *jute.Target) bool {
	return t.Reach == jute.ReachChildren || t.Reach == jute.ReachSubtree
}

// reaches reports whether one of Keeper's operations may have a selected effect on a descendant of the node that it names.
func (m *matcher) reaches(t *jute.Target) bool {
	if !descends(t) {
		return false
	}
	ops := bit(messages.OpMultiRead) // a filter that selects multis selects all of their parts
	if t.Op.IsWrite() {
		ops = bit(messages.OpMulti)
	}
	if t.Reach == jute.ReachSubtree {
		ops |= bit(t.Op)
	}
	if t.Stats {
		ops |= bit(messages.OpExists)
	}
	if t.Values {
		ops |= bit(messages.OpGetData)
	}
	return m.ops&ops != 0 && m.covers(t)
}

// confine limits the recursive removals that reach the filter's nodes to the node that they name. It returns the new body of the request,
// or nil if no removal is affected. A limited removal fails with ErrNotEmpty if the node has children.
func (m *matcher) confine(op messages.OpCode, parts []jute.MultiOp) (body []byte) {
	var last *jute.RemoveRecursiveRequest
	for i, p := range parts {
		if q, ok := p.Record.(jute.RemoveRecursiveRequest); ok && m.reaches(new(p.Target())) {
			q.Limit = 1
			parts[i].Record, last = q, &q
		}
	}
	switch {
	case last == nil:
		return nil
	case op == messages.OpMulti:
		return jute.AppendMulti(nil, parts)
	}
	return last.Append(nil)
}

// listedReads calls read for each plain read whose result is contained in the reply to Keeper's listings, apart from the listings
// themselves. It returns false if the reply is malformed.
func listedReads(r *messages.Request, reply []byte, read func(op messages.OpCode, path string)) bool {
	parts := keeperParts(r)
	if !slices.ContainsFunc(parts, func(p jute.MultiOp) bool { return descends(new(p.Target())) }) {
		return true
	}
	d := jute.NewDecoder(reply)
	var results []jute.KeeperReadResult
	if r.Op == messages.OpMultiRead {
		results = jute.DecodeKeeperReadResults(&d)
	} else {
		results = []jute.KeeperReadResult{{ListReply: jute.DecodeListReply(&d, r.Op)}}
	}
	if d.Err() != nil || len(results) != len(parts) {
		return false
	}
	for i, p := range parts {
		q, ok := p.Record.(jute.ListRequest)
		if !ok {
			continue
		}
		root := nodePath(string(q.Path))
		listed := map[string]bool{root: true}
		for _, path := range results[i].Names {
			if p.Op != messages.OpListRecursive {
				path = messages.JoinPath(root, path)
			}
			if parent := messages.ParentPath(path); !listed[parent] {
				listed[parent] = true
				read(messages.OpGetChildren, parent)
			}
			if q.WithStat {
				read(messages.OpExists, path)
			}
			if q.WithData {
				read(messages.OpGetData, path)
			}
		}
	}
	return true
}
