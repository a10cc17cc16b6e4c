package clientcode

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// AtLimit marks the completion of a multi in which an operation has exceeded a limit that ZooKeeper does not have. Its code alone looks
// like an ordinary failure. The mark is not passed on to the client.
var AtLimit = messages.Rejection{Stage: "prep (limit)", Reason: "an operation exceeds a limit; see the leader's log"}

// RefuseMulti returns the header's code and the body of the reply to a refused multi. The request's record may be incomplete. results has
// a code for each operation, and is nil if the multi was refused as a whole.
//
// A refusal is any failure except the node errors that ZooKeeper reports for one operation, such as NodeExists. No form suits every
// library, so a client gets both the code and the results unless its connection shows that it needs another form:
//
//   - Kazoo raises only the header's code. Its context manager and its recipes discard the results.
//   - The C client's zoo_multi reads only the results, and ends the process if there are none.
//   - aiozk and ClickHouse lose their connection if results follow a code, and Troupe's client expects a reason there.
func (c Client) RefuseMulti(record []byte, code messages.ErrCode, results []messages.ErrCode) (header messages.ErrCode, body []byte) {
	header = c.For(messages.OpMulti, code)
	attributed, complete := results != nil, false
	if !attributed {
		results, complete = failFirst(record, code)
	}
	switch {
	case code == messages.ErrMarshalling: // as in ZooKeeper
		return header, nil
	case c.Own, c.ClickHouse, c.Keeper:
		if attributed || (!c.Own && complete && clickHouseNeedsResults(header)) {
			return messages.ErrOK, c.AppendResults(nil, results)
		}
		return header, nil
	case c.ResultsOnly && len(results) > 0:
		return messages.ErrOK, c.AppendResults(nil, results)
	case c.ResultsOnly, c.Aiozk:
		return header, nil
	}
	return header, c.AppendResults(nil, results)
}

// clickHouseNeedsResults reports whether a code is that of a limit or a rule, for which ClickHouse raises a logical error unless an
// operation has failed. A code that describes a node stays in the header, because ClickHouse would draw conclusions about the first node.
func clickHouseNeedsResults(code messages.ErrCode) bool {
	return code == messages.ErrSystemError || code == messages.ErrBadArguments || code == messages.ErrNoAuth
}

// failFirst returns the results of a multi whose first operation has failed, and reports whether the multi has operations and each of them
// has a result.
func failFirst(record []byte, code messages.ErrCode) (results []messages.ErrCode, complete bool) {
	d, ops := jute.NewDecoder(record), 0
	jute.ScanMulti(&d, func(messages.OpCode, int32) { ops++ })
	if ops == 0 && d.Err() == nil {
		return nil, false
	}
	results = slices.Repeat([]messages.ErrCode{messages.ErrRuntimeInconsistency}, max(ops, 1)) // an oversized request has no record
	results[0] = code
	return results, d.Err() == nil
}

// AppendResults appends the results of a failed multi, with the codes that the client knows.
func (c Client) AppendResults(dst []byte, results []messages.ErrCode) []byte {
	const resultSize = 9 + 4
	dst = slices.Grow(dst, (len(results)+1)*resultSize)
	for _, code := range results {
		result := jute.MultiResult{Op: messages.OpError, Err: c.For(messages.OpMulti, code)}
		dst = result.Append(dst)
	}
	return jute.AppendMultiEnd(dst)
}
