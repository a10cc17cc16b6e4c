package jute

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// RemoveRecursiveRequest is the record of Keeper's removeRecursive.
type RemoveRecursiveRequest struct {
	Path  string
	Limit uint32 // maximum number of nodes to delete, including the node at Path
}

// Append appends the record.
func (r *RemoveRecursiveRequest) Append(dst []byte) []byte {
	return AppendInt(AppendString(dst, r.Path), int32(r.Limit))
}

// CheckStatRequest is the record of Keeper's checkStat. The value -1, in Version or in a field of Stat, matches any value.
type CheckStatRequest struct {
	Path    string
	Version int32
	Stat    messages.Stat
}

// Append appends the record.
func (r *CheckStatRequest) Append(dst []byte) []byte {
	return AppendStat(AppendInt(AppendString(dst, r.Path), r.Version), &r.Stat)
}

// DecodeKeeperWrite reads the record of one of Keeper's write operations, which is the same inside and outside a multi. It returns a
// PathVersion for checkNotExists and tryRemove, a CreateRequest for createIfNotExists, a RemoveRecursiveRequest or a CheckStatRequest.
func DecodeKeeperWrite(d *Decoder, op messages.OpCode) any {
	switch op {
	case messages.OpCheckNotExists, messages.OpTryRemove:
		return DecodePathVersion(d)
	case messages.OpCreateIfNotExists:
		return DecodeCreateRequest(d, op)
	case messages.OpRemoveRecursive:
		return RemoveRecursiveRequest{Path: d.String(), Limit: uint32(d.Int())}
	case messages.OpCheckStat:
		return CheckStatRequest{Path: d.String(), Version: d.Int(), Stat: DecodeStat(d)}
	}
	d.fail("operation %v is not one of Keeper's writes", op)
	return nil
}

// HasKeeperOp reports whether a multi contains one of Keeper's operations.
func HasKeeperOp(ops []MultiOp) bool {
	return slices.ContainsFunc(ops, func(op MultiOp) bool { return op.Op.IsKeeper() })
}
