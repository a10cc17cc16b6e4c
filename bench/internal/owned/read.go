package owned

import (
	"context"
	"slices"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// readOps is the number of gets in one multiRead. It is small because the sizes of foreign values are unknown.
const readOps = 16

// read returns the replies to getData requests, of which NoNode and NoAuth are not errors. It combines them into multiReads, which keeps
// them apart from a load's gets in the statistics of servers and proxies. A server that does not support that, such as ZooKeeper before
// 3.6, gets them one by one.
func (c *Conn) read(ctx context.Context, gets []request) ([]reply, error) {
	if !c.singleReads {
		var batch []request
		for chunk := range slices.Chunk(gets, readOps) {
			batch = append(batch, combine(messages.OpMultiRead, chunk))
		}
		combined, err := c.exchange(ctx, batch...)
		if err != nil && !wire.ClosedByConnLimit(err) {
			return nil, err
		}
		var replies []reply
		for _, r := range combined {
			replies = append(replies, splitReads(r.record)...)
		}
		if len(replies) == len(gets) {
			return replies, nil
		}
		c.singleReads = true
	}
	return c.send(ctx, gets, wire.CodeNoNode, codeNoAuth)
}

// splitReads returns the results in the reply to a multiRead, up to the first that is malformed or an unexpected error.
func splitReads(record []byte) (replies []reply) {
	const headerBytes = 9
	for len(record) >= headerBytes+4 {
		op, body := messages.OpCode(be.Uint32(record)), record[headerBytes:]
		first := int32(be.Uint32(body)) // an error code, or the length of the data, which is -1 if there is none
		switch size := 4 + max(0, int(first)) + wire.StatBytes; {
		case op == messages.OpGetData && size <= len(body):
			replies, record = append(replies, reply{record: body[:size]}), body[size:]
		case op == messages.OpError && (first == wire.CodeNoNode || first == codeNoAuth):
			replies, record = append(replies, reply{code: first}), body[4:]
		default:
			return replies
		}
	}
	return replies
}
