package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// appendKeeperMulti appends the results of a multi that contains Keeper's operations. The transaction has ZooKeeper's operations in their
// place, and several for a recursive removal, so the request determines the number and the types of the results.
func (ap *applier) appendKeeperMulti(dst []byte, r *messages.Request) []byte {
	d, done := jute.NewFrozenDecoder(r.Body), ap.result.Ops
	for op := range jute.MultiOps(&d) {
		res := jute.MultiResult{Op: op.Op}
		switch q := op.Record.(type) {
		case jute.RemoveRecursiveRequest:
			for done[0].Op == messages.OpDelete && done[0].Path != q.Path {
				done = done[1:]
			}
		case jute.CreateRequest:
			res.Path = q.Path
		}
		if !op.Op.IsKeeper() {
			res = multiResult(&done[0])
		}
		dst, done = res.Append(dst), done[1:]
	}
	return jute.AppendMultiEnd(dst)
}

// isKeeperMulti reports whether a request is a multi that contains one of Keeper's operations.
func isKeeperMulti(r *messages.Request) bool {
	return r.Keeper && r.Op == messages.OpMulti && jute.IsKeeperMulti(r.Body)
}

// lacksKeeper reports whether a write was rejected because not all members support Keeper's operations. As in Keeper, the connection is
// then closed. ClickHouse reads the feature flags again when it reconnects, and stops using the operation.
func lacksKeeper(r *messages.Request, code messages.ErrCode) bool {
	return code == messages.ErrUnimplemented && (r.Op.IsKeeper() || isKeeperMulti(r))
}
