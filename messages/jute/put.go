package jute

import (
	"math"

	"github.com/troupekeeper/troupe/messages"
)

// PutMode specifies the expected state of the node before a put.
type PutMode int32

// The put modes. A put fails if the node is not in the state that its mode expects.
const (
	PutNew     PutMode = 0 // the node does not exist and is created
	PutChange  PutMode = 1 // the node exists and keeps its creation time, type and children; its create count can only rise
	PutReplace PutMode = 2 // the node exists without children and is atomically deleted and recreated
	// PutCreates raises the create count of an existing node and changes nothing else. It fails with ErrNodeExists if the count is already
	// high enough. A request for the root with a count of 0 fails with ErrNodeExists regardless of the caller's permissions. Earlier
	// releases return a different error, so clients can use that request to detect the release.
	PutCreates PutMode = 3
)

// PutRequest writes a node with the counters and timestamps that it had at another time or in another ensemble. It is a Troupe
// extension for the superuser and administrators. The zxids in the node's Stat are new, so that reconnecting clients notice the change.
// The counters in the request are minimums: the leader raises them above the counters of the existing node and of nodes previously
// deleted at the path.
//
// A put becomes one or two transactions of the ordinary types, with the node's timestamps in their headers.
type PutRequest struct {
	Path string
	Mode PutMode
	Data []byte         // nil is distinct from empty
	ACL  []messages.ACL // in its stored form
	// Owner is 0, or the marker of a container or TTL node. PutChange ignores it.
	Owner        messages.Owner
	Ctime, Mtime int64 // Unix milliseconds
	Version      int32 // data version
	Aversion     int32 // ACL version
	// Creates is the number of children ever created, which is also the next sequence number. If it is above 2³¹-1, the put fails with
	// ErrBadArguments unless every member has keeper.compatible.
	Creates int64
	// Counted indicates that the parent's create count already includes this node, because an earlier put gave the parent its original
	// count. Otherwise the count rises by one, as with any create. Setting Counted lowers the parent's cversion. The leader therefore
	// honors it only if the same session created the parent with a put, and no node was previously deleted at the parent's path.
	Counted bool
	// Stored indicates that Data comes from a snapshot or a transaction log, and not from a reply. Custom stages have already had the
	// opportunity to replace such a value, and cannot replace it again.
	Stored bool
}

// longCreates replaces a count of creates above 2³¹-1, which then follows as a long.
const longCreates = math.MinInt32

// Append appends the record.
func (r *PutRequest) Append(dst []byte) []byte {
	dst = AppendInt(AppendString(dst, r.Path), int32(r.Mode))
	dst = AppendACL(AppendBuffer(dst, r.Data), r.ACL)
	dst = AppendLong(AppendLong(AppendLong(dst, int64(r.Owner)), r.Ctime), r.Mtime)
	dst = AppendInt(AppendInt(dst, r.Version), r.Aversion)
	if r.Creates > math.MaxInt32 {
		dst = AppendLong(AppendBool(AppendInt(dst, longCreates), r.Counted), r.Creates)
	} else {
		dst = AppendBool(AppendInt(dst, int32(r.Creates)), r.Counted)
	}
	if r.Stored {
		dst = AppendBool(dst, true)
	}
	return dst
}

// DecodePutRequest reads the record.
func DecodePutRequest(d *Decoder) PutRequest {
	r := PutRequest{
		Path: d.String(), Mode: PutMode(d.Int()), Data: d.Buffer(), ACL: DecodeACL(d), Owner: messages.Owner(d.Long()),
		Ctime: d.Long(), Mtime: d.Long(), Version: d.Int(), Aversion: d.Int(), Creates: int64(d.Int()), Counted: d.Bool(),
	}
	if r.Creates == longCreates && len(d.Rest()) >= 8 {
		if count := d.Long(); count > math.MaxInt32 {
			r.Creates = count
		}
	}
	r.Stored = len(d.Rest()) > 0 && d.Bool()
	return r
}
