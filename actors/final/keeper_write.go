package final

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// appendKeeperMulti appends the results of a multi that contains Keeper's operations. The transaction has ZooKeeper's operations in their
// place, and several for a recursive removal, so the request determines the number and the types of the results.
func appendKeeperMulti(dst []byte, asked []jute.MultiOp, done []tree.OpResult) []byte {
	for _, op := range asked {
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

// keeperMulti returns the operations of a multi request if it contains one of Keeper's, and nil otherwise.
func keeperMulti(r *messages.Request) []jute.MultiOp {
	if !r.Keeper {
		return nil
	}
	return stage.KeeperMulti(r)
}

// lacksKeeper reports whether a write was rejected because not all members support Keeper's operations. As in Keeper, the connection is
// then closed. ClickHouse reads the feature flags again when it reconnects, and stops using the operation.
func lacksKeeper(r *messages.Request, code messages.ErrCode) bool {
	return code == messages.ErrUnimplemented && (r.Op.IsKeeper() || keeperMulti(r) != nil)
}
