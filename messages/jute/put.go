package jute

import "github.com/troupekeeper/troupe/messages"

// PutMode says what there is of the node before a put.
type PutMode int32

// The modes. Each one fails where the node isn't as it says.
const (
	PutNew     PutMode = 0 // there is none: it is created
	PutChange  PutMode = 1 // it exists, and keeps its creation, kind and children; its count of creates only rises
	PutReplace PutMode = 2 // it exists without children: it is deleted and created in one
	// PutCreates raises the count of creates of a node that exists, and changes nothing else. It fails with ErrNodeExists if the count is
	// high enough, and for the root with the count 0 it does so for every caller. Earlier releases reject it with another error.
	PutCreates PutMode = 3
)

// PutRequest asks for a node with the counters and times that it had at another time or elsewhere. It is Troupe's own operation, for
// those who may do everything. The zxids in the node's Stat are new, so that clients which come back find out that it has changed.
// The counters are minimums: the leader raises them above those of the node that is at the path, and of nodes that were deleted there.
//
// It becomes one or two transactions of the kinds that there are, with the node's times in their headers.
type PutRequest struct {
	Path string
	Mode PutMode
	Data []byte         // nil is kept apart from empty
	ACL  []messages.ACL // as it is stored
	// Owner is 0, or the marker of a container or TTL node. With PutChange it isn't looked at.
	Owner        messages.Owner
	Ctime, Mtime int64 // milliseconds since 1970
	Version      int32 // of the data
	Aversion     int32 // of the ACL
	Creates      int32 // children ever created: the number in the name of the next sequential one
	// Counted tells that the parent's count of creates has this node already, because the parent was put with the count that it had when
	// the node was there. Otherwise the count rises by one, as with each create. The leader honours it only for a parent that the same
	// session has put at a path without a history, because it lowers the parent's cversion.
	Counted bool
}

// Append appends the record.
func (r *PutRequest) Append(dst []byte) []byte {
	dst = AppendInt(AppendString(dst, r.Path), int32(r.Mode))
	dst = AppendACL(AppendBuffer(dst, r.Data), r.ACL)
	dst = AppendLong(AppendLong(AppendLong(dst, int64(r.Owner)), r.Ctime), r.Mtime)
	dst = AppendInt(AppendInt(AppendInt(dst, r.Version), r.Aversion), r.Creates)
	return AppendBool(dst, r.Counted)
}

// DecodePutRequest reads the record.
func DecodePutRequest(d *Decoder) PutRequest {
	return PutRequest{
		Path: d.String(), Mode: PutMode(d.Int()), Data: d.Buffer(), ACL: DecodeACL(d), Owner: messages.Owner(d.Long()),
		Ctime: d.Long(), Mtime: d.Long(), Version: d.Int(), Aversion: d.Int(), Creates: d.Int(), Counted: d.Bool(),
	}
}
