package clientcode

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// AppendFailure appends the results that report the failure of a whole multi, and nothing for any other request. op and record are those
// of the request, and record may be incomplete. If there are results, the reply's header must have no error code.
//
// ZooKeeper sends either a code in the header or results, and aiozk loses its connection if it gets both. The C client's zoo_multi ends the
// process if there are no results, so the first operation gets the code. The code stays in the header for a connection that cannot be the
// C client's, for a multi without operations, and, as in ZooKeeper, for a malformed request.
func (c Client) AppendFailure(dst []byte, op messages.OpCode, record []byte, code messages.ErrCode) []byte {
	if op != messages.OpMulti || code == messages.ErrOK || code == messages.ErrMarshalling || c.Own || c.ClickHouse || c.Keeper {
		return dst
	}
	result := jute.MultiResult{Op: messages.OpError, Err: code}
	add := func(messages.OpCode, int32) {
		dst = result.Append(dst)
		result.Err = messages.ErrRuntimeInconsistency
	}
	d, before := jute.NewDecoder(record), len(dst)
	jute.ScanMulti(&d, add)
	if len(dst) == before {
		if d.Err() == nil {
			return dst
		}
		add(op, 0) // the record of an oversized request has been discarded
	}
	return jute.AppendMultiEnd(dst)
}
