package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// opCounts collects the number of answered requests per operation, so that a batch updates each shared counter only once.
type opCounts struct {
	counts [len(engine.OpCounters{})]int32
	used   []uint8 // the indexes of the counts that are not zero
}

// answered counts a request if ZooKeeper does: it counts reads and multis with any result, but other writes only if they succeed.
func (c *opCounts) answered(op messages.OpCode, code messages.ErrCode) {
	if op = op.Equivalent(); op < messages.OpCloseSession || op > messages.OpWhoAmI {
		return
	}
	if code != messages.ErrOK && (op.IsWrite() && op != messages.OpMulti || !executed(code)) {
		return
	}
	i := uint8(op - messages.OpCloseSession)
	if c.counts[i]++; c.counts[i] == 1 {
		c.used = append(c.used, i)
	}
}

// executed reports whether an error is the result of a request, as opposed to a refusal to execute the request.
func executed(code messages.ErrCode) bool {
	return code != messages.ErrThrottledOp && code != messages.ErrSessionExpired && code != messages.ErrUnimplemented &&
		code != messages.ErrNotReadOnly
}

func (c *opCounts) flush(to *engine.OpCounters) {
	for _, i := range c.used {
		to.Of(messages.OpCode(i) + messages.OpCloseSession).Add(int64(c.counts[i]))
		c.counts[i] = 0
	}
	c.used = c.used[:0]
}
