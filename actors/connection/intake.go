package connection

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// intake is the state of the path from the client's bytes to the splitter.
//
// A length that the splitter rejects is handled only after all earlier requests, because those can raise the client's limit.
type intake struct {
	stalled     []byte     // the input from a rejected length on, or after a discarded request; nil if there is none
	cause       error      // why the splitter rejected that length
	discarding  *oversized // the request whose bytes are being skipped, or nil
	translated  int        // bytes taken from the stream in this turn
	interrupted bool       // the turn has ended after decodeTurn frames
	keeper      bool       // the limit for ClickHouse is in effect
}

// decodeTurn is about how many frames are decoded before flow control applies again. One read can contain thousands.
const decodeTurn = 256

// translateTurn is how many bytes of a stream are translated before flow control applies again. A few bytes of compressed input can
// expand to any number of requests.
const translateTurn = 256 << 10

// receivingRequests is how many requests of the maximum size ClickHouse's connections may be receiving at the same time. Their total
// may always reach minReceivingBudget bytes.
const (
	receivingRequests  = 16
	minReceivingBudget = 64 << 20
)

// feed passes bytes of plain frames to the splitter.
func (c *Conn) feed(chunk []byte) {
	in := &c.intake
	if in.discarding != nil {
		chunk = in.discarding.take(chunk)
	}
	if in.stalled != nil || in.discarding != nil {
		in.stalled = append(in.stalled, chunk...)
	} else if err := c.split.Feed(chunk); err != nil {
		in.stalled, in.cause = c.split.Recover(), err
	}
}

// refill is called when all complete frames have been handled. It reports whether it has made progress.
func (c *Conn) refill(out *messages.Outbox, nowUs int64) bool {
	in := &c.intake
	switch {
	case c.keeper && !in.keeper && c.allowed():
		c.split.Limit += c.opts.KeeperFrameLimit() - c.opts.MaxFrame
		in.keeper = true
		c.feedStalled()
		return true
	case in.discarding != nil && c.discard(out, nowUs):
		return true
	case in.discarding == nil && in.stalled != nil:
		c.startDiscarding(out)
		return true
	case c.stream == nil || in.translated >= translateTurn:
		return false
	}
	return c.translate()
}

func (c *Conn) feedStalled() {
	stalled := c.intake.stalled
	c.intake.stalled = nil
	c.feed(stalled)
}

// translate passes the next part of the stream to the splitter, and reports whether there was one.
func (c *Conn) translate() bool {
	part, ok, err := c.stream.Read(c.split.Limit)
	if err != nil {
		c.close(messages.EndProtocol, err.Error(), false)
		return false
	}
	c.intake.translated += max(len(part), 1<<10) // even a part without requests takes time
	// A part may share its memory with the next one, so the splitter must not release it.
	c.split.Release = nil
	c.feed(part)
	return ok
}

// backlogged reports whether the last turn may have left input that needs no further bytes from the client.
func (c *Conn) backlogged() bool {
	return c.phase == phaseServing && (c.intake.interrupted || c.intake.translated >= translateTurn)
}

// receiving returns the size of the incomplete input if it is more than ZooKeeper's clients can make the server hold, and otherwise 0.
func (c *Conn) receiving() int {
	if !c.intake.keeper {
		return 0
	}
	n := c.split.Pending()
	if c.stream != nil {
		n += c.stream.Held()
	}
	if n <= max(c.opts.MaxFrame, jute.DefaultFrameLimit)+readAhead {
		return 0
	}
	return n
}

func (c *Conn) receivingBudget() int64 {
	return max(receivingRequests*int64(c.opts.KeeperFrameLimit()), minReceivingBudget)
}

// dropInput frees the incomplete input of a connection that has ended.
func (c *Conn) dropInput() { c.split, c.intake, c.stream = jute.Splitter{}, intake{}, nil }
