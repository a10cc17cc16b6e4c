package prep

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// This file validates ClickHouse Keeper's writes. messages.TxnHeader describes the transactions that they become.

// keeperWrite validates one of Keeper's writes outside a multi. A request that changes nothing still becomes a transaction. Otherwise a
// leader that has lost its quorum could confirm, for example, that a node is gone although the new leader has it.
func (p *Processor) keeperWrite(r *messages.Request, d *jute.Decoder) (messages.TxnBody, messages.ErrCode) {
	if !p.opts.Keeper.Ready() {
		return nil, messages.ErrUnimplemented
	}
	op := jute.MultiOp{Op: r.Op, Record: jute.DecodeKeeperWrite(d, r.Op)}
	if d.Err() != nil {
		return nil, messages.ErrMarshalling
	}
	ops, code := p.keeperOp(r, &op, nil)
	switch {
	case code != messages.ErrOK:
		return nil, code
	case r.Op != messages.OpRemoveRecursive && ops[0].Body != nil:
		return ops[0].Body, messages.ErrOK
	}
	return &messages.MultiTxn{Ops: ops}, messages.ErrOK
}

// admitKeeperMulti decides whether a multi may contain Keeper's operations. Without the setting, such a multi is malformed.
func (p *Processor) admitKeeperMulti() messages.ErrCode {
	switch {
	case !p.opts.Keeper.Enabled():
		return messages.ErrMarshalling
	case !p.opts.Keeper.Ready():
		return messages.ErrUnimplemented
	}
	return messages.ErrOK
}

// keeperOp validates one of Keeper's writes and appends the equivalent ZooKeeper operations to dst. On success there is at least one.
func (p *Processor) keeperOp(r *messages.Request, op *jute.MultiOp, dst []messages.MultiOp) ([]messages.MultiOp, messages.ErrCode) {
	var body messages.TxnBody
	code := messages.ErrMarshalling
	switch q := op.Record.(type) {
	case jute.RemoveRecursiveRequest:
		return p.removeRecursive(r, &q, dst)
	case jute.CreateRequest:
		body, code = p.createIfNotExists(r, &q)
	case jute.CheckStatRequest:
		code = p.checkStat(r, &q)
	case jute.PathVersion:
		if op.Op == messages.OpTryRemove {
			body, code = p.tryRemove(r, &q)
		} else {
			code = p.checkNotExists(r, &q)
		}
	}
	return append(dst, messages.MultiOp{Op: equivalentOp(body), Body: body}), code
}

// equivalentOp returns the ZooKeeper operation under which the result of one of Keeper's writes is recorded.
func equivalentOp(body messages.TxnBody) messages.OpCode {
	switch t := body.(type) {
	case *messages.CreateTxn:
		if t.Owner == messages.ContainerOwner {
			return messages.OpCreateContainer
		}
		return messages.OpCreate
	case *messages.DeleteTxn:
		return messages.OpDelete
	case *messages.MultiTxn:
		return messages.OpMulti
	}
	return messages.OpCheck
}

// checkNotExists succeeds unless the node exists with the given version (-1 matches any).
func (p *Processor) checkNotExists(r *messages.Request, q *jute.PathVersion) messages.ErrCode {
	switch code := p.check(r, q); code {
	case messages.ErrOK:
		return messages.ErrNodeExists
	case messages.ErrNoNode, messages.ErrBadVersion:
		return messages.ErrOK
	default:
		return code
	}
}

// createIfNotExists returns no body if the node exists.
func (p *Processor) createIfNotExists(r *messages.Request, q *jute.CreateRequest) (messages.TxnBody, messages.ErrCode) {
	if stage.IsSequentialFlag(q.Flags) || stage.IsTTLFlag(q.Flags) {
		return nil, messages.ErrBadArguments
	}
	op := messages.OpCreate
	if q.Flags == stage.FlagContainer {
		op = messages.OpCreateContainer
	}
	if len(q.ACL) == 0 { // as in Keeper
		q.ACL = messages.WorldACL(messages.PermAll)
	}
	body, code := p.create(r, op, q)
	if code == messages.ErrNodeExists {
		return nil, messages.ErrOK
	}
	return body, code
}

// tryRemove returns no body if the node is missing, has another version or has children.
func (p *Processor) tryRemove(r *messages.Request, q *jute.PathVersion) (messages.TxnBody, messages.ErrCode) {
	body, code := p.delete(r, q)
	switch {
	case code != messages.ErrNoNode && code != messages.ErrBadVersion && code != messages.ErrNotEmpty:
		return body, code
	case !messages.ValidPath(q.Path): // success would hide a mistake such as a trailing slash
		return nil, messages.ErrBadArguments
	}
	return nil, messages.ErrOK
}

// checkStat compares the request with the Stat that the node has once all proposals are applied.
func (p *Processor) checkStat(r *messages.Request, q *jute.CheckStatRequest) messages.ErrCode {
	node, code := p.writable(r, q.Path, messages.PermRead)
	if code != messages.ErrOK {
		return code
	}
	want, is := &q.Stat, node.stat()
	if _, stored := p.pending.get(messages.KeeperPath); q.Path == messages.RootPath && !stored {
		is.NumChildren++ // Keeper's clients see /keeper as a child
	}
	if matches(q.Version, is.Version) && matches(want.Version, is.Version) && matches(want.Cversion, is.Cversion) &&
		matches(want.Aversion, is.Aversion) && matches(want.DataLength, is.DataLength) && matches(want.NumChildren, is.NumChildren) &&
		matches(want.Ctime, is.Ctime) && matches(want.Mtime, is.Mtime) && matches(want.EphemeralOwner, is.EphemeralOwner) &&
		matches(int64(want.Czxid), int64(is.Czxid)) && matches(int64(want.Mzxid), int64(is.Mzxid)) &&
		matches(int64(want.Pzxid), int64(is.Pzxid)) {
		return messages.ErrOK
	}
	return messages.ErrBadVersion
}

// matches compares a value with the expected one, where -1 matches any value.
func matches[T int32 | int64](want, is T) bool { return want == -1 || want == is }

var errReserved = errors.New("cannot write to /keeper: keeper.compatible reserves this path; use another path")

// checkReserved rejects writes and checks at or below /keeper. If the tree has a real node /keeper from before the setting was enabled,
// that subtree stays writable until the node is deleted.
//
// For another server's client, the rule applies only if all members have the setting, because the leader does not know which ones do.
func (p *Processor) checkReserved(r *messages.Request, path string) messages.ErrCode {
	if k := p.opts.Keeper; !k.Enabled() || !messages.HasPathPrefix(path, messages.KeeperPath) || r.Origin != 0 && !k.Ready() {
		return messages.ErrOK
	}
	if _, stored := p.pending.get(messages.KeeperPath); stored {
		return messages.ErrOK
	}
	if p.overLimit != nil && !fromServer(r) {
		p.overLimit(r, errReserved)
	}
	return messages.ErrBadArguments
}
