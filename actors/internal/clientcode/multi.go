package clientcode

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// AppendFailure appends what must follow an error code in a reply header. op and record are those of the request, and record may be
// incomplete.
//
// That is nothing, except for a multi: the C client's zoo_multi ignores the header's code and decodes results, and ends the process if
// there are none. The first operation gets the code. Other libraries read only the header, so Kazoo still raises the error. A connection
// that cannot be the C client's gets nothing: Troupe's own client expects the reason of a rejection here, and ClickHouse ends its session
// if a reply has further bytes. A malformed request gets the same reply as from ZooKeeper.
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
	if len(dst) == before && d.Err() != nil { // the record of an oversized request has been discarded
		add(op, 0)
	}
	return jute.AppendMultiEnd(dst)
}
