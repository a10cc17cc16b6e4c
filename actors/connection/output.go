package connection

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/keeperwire"
	"github.com/troupekeeper/troupe/messages"
)

// maxCoalesce is the size, in bytes, up to which output is merged into one buffer. A buffer above this size is not extended, because
// growing it would copy it again.
const maxCoalesce = 32 << 10

// Output queues frames produced by the stages.
func (c *Conn) Output(m *messages.Output) {
	if c.observer != nil && m.Replies > 0 {
		c.observer.Output(m.Frames, m.Pieces)
	}
	c.out.add(m)
	c.outstanding -= int64(m.Replies)
	c.input.replies(m.Replies)
	c.flight.answered(int(m.Replies), m.Last, c.lastInput)
	if c.outstanding == 0 && c.batch == nil && !c.backlogged() {
		c.flight.idle()
	}
	if m.Close {
		c.close(m.Why, "", true)
	}
	c.closeIfAnswered()
}

// TakeOutput removes and returns the oldest part of the pending output.
func (c *Conn) TakeOutput() (u Unwritten) {
	if c.stream != nil {
		return c.out.takeTranslated(c.stream)
	}
	return c.out.take()
}

// outputQueue holds the output that the socket has not taken yet.
type outputQueue struct {
	frames     []byte           // the newest output
	pieces     []messages.Piece // of frames, see messages.Output
	full       []Unwritten      // the output before it
	fullBytes  int              // length of full
	fullMemory int              // capacity of the buffers in full
	fullPieces int              // number of pieces in full
	newPieces  int              // number of pieces queued since the last backlog
	events     int              // bytes of outputs without a reply, since everything was last written
	report     bool             // the final stage waits until all of it is written
}

func (q *outputQueue) add(m *messages.Output) {
	if m.Replies == 0 {
		q.events += len(m.Frames) + dataLength(m.Pieces)
	}
	if len(q.frames) > 0 && (len(q.frames) >= maxCoalesce || len(m.Frames) > turnSize) && len(q.frames)+len(m.Frames) > cap(q.frames) {
		q.seal()
	}
	if len(q.frames) == 0 {
		q.frames, q.pieces = m.Frames, m.Pieces // common case: nothing else is pending, so nothing is copied
	} else {
		before := len(q.frames)
		q.frames = append(engine.ReserveBuffer(q.frames, len(m.Frames)), m.Frames...)
		engine.GiveBuffer(m.Frames)
		for _, p := range m.Pieces {
			q.pieces = append(q.pieces, messages.Piece{At: before + p.At, Data: p.Data, Own: p.Own})
		}
	}
	q.newPieces += len(m.Pieces)
	q.report = q.report || m.Report
}

// seal moves the newest output to the queue of buffers that are no longer extended.
func (q *outputQueue) seal() {
	q.full = append(q.full, q.newest())
	q.fullBytes += q.full[len(q.full)-1].Bytes
	q.fullMemory += cap(q.frames)
	q.fullPieces += len(q.pieces)
	q.frames, q.pieces = nil, nil
}

// translateSize is how many bytes of output are translated at a time. The rest stays in its plain form, in which large data is shared
// with other connections and the output budget counts it.
const translateSize = 128 << 10

// takeTranslated removes the oldest bytes of the pending output and returns them in the format of the client's stream.
func (q *outputQueue) takeTranslated(stream *keeperwire.Stream) Unwritten {
	if len(q.full) == 0 {
		q.seal()
	}
	oldest := &q.full[0]
	bytes, pieces := oldest.Bytes, oldest.pieces
	frames := engine.TakeBuffer()
	for left := translateSize; left > 0 && oldest.Bytes > 0; {
		part := oldest.Next()
		part = part[:min(len(part), left)]
		frames = stream.Write(frames, part)
		oldest.wrote(len(part))
		left -= len(part)
	}
	done := len(pieces) - len(oldest.pieces)
	clear(pieces[:done])
	q.fullBytes, q.fullPieces = q.fullBytes-(bytes-oldest.Bytes), q.fullPieces-done
	if oldest.Bytes == 0 {
		engine.GiveBuffer(q.take().frames)
	}
	return Unwritten{frames: frames, Bytes: len(frames)}
}

func (q *outputQueue) take() (u Unwritten) {
	if len(q.full) > 0 {
		u, q.full[0] = q.full[0], u
		q.full = q.full[1:]
		q.fullBytes -= u.Bytes
		q.fullMemory -= cap(u.frames)
		q.fullPieces -= len(u.pieces)
		return u
	}
	u = q.newest()
	q.frames, q.pieces = nil, nil
	return u
}

func (q *outputQueue) newest() Unwritten {
	return Unwritten{frames: q.frames, pieces: q.pieces, Bytes: len(q.frames) + dataLength(q.pieces)}
}

// isEmpty reports whether there is nothing to write or to report.
func (q *outputQueue) isEmpty() bool {
	return len(q.frames) == 0 && len(q.full) == 0 && len(q.pieces) == 0 && !q.report
}

// size returns the number of bytes still to be written.
func (q *outputQueue) size() int { return q.fullBytes + len(q.frames) + dataLength(q.pieces) }

// `backlog` describes the pending output, which starts with the output in hand. If `all` is true, it lists every piece as added.
func (q *outputQueue) backlog(inHand *Unwritten, all bool) backlog {
	b := backlog{private: int64(cap(inHand.frames) + q.fullMemory + cap(q.frames)), pieces: len(inHand.pieces) + q.fullPieces + len(q.pieces)}
	missing := min(q.newPieces, b.pieces)
	q.newPieces = 0
	if all {
		missing = b.pieces
	}
	b.added = make([]messages.Piece, missing)
	prepend := func(pieces []messages.Piece) {
		n := min(missing, len(pieces))
		missing -= n
		copy(b.added[missing:], pieces[len(pieces)-n:])
	}
	prepend(q.pieces)
	for i := len(q.full) - 1; i >= 0 && missing > 0; i-- {
		prepend(q.full[i].pieces)
	}
	prepend(inHand.pieces)
	return b
}

func dataLength(pieces []messages.Piece) (n int) {
	for i := range pieces {
		n += len(pieces[i].Data)
	}
	return n
}

// Unwritten is output that has not been written to the socket yet.
type Unwritten struct {
	Bytes  int // bytes left to write
	frames []byte
	pieces []messages.Piece // pieces that are not completely written
	at     int              // bytes of frames already written
	in     int              // bytes of the first piece already written
}

// Next returns the next contiguous run of bytes.
func (u *Unwritten) Next() []byte {
	switch {
	case len(u.pieces) == 0:
		return u.frames[u.at:]
	case u.pieces[0].At > u.at:
		return u.frames[u.at:u.pieces[0].At]
	}
	return u.pieces[0].Data[u.in:]
}

// wrote records that n bytes have been written.
func (u *Unwritten) wrote(n int) {
	u.Bytes -= n
	for {
		if len(u.pieces) > 0 && u.pieces[0].At == u.at {
			part := min(n, len(u.pieces[0].Data)-u.in)
			if u.in, n = u.in+part, n-part; u.in < len(u.pieces[0].Data) {
				return
			}
			u.pieces, u.in = u.pieces[1:], 0
			continue
		}
		if n == 0 {
			return
		}
		part := min(n, len(u.Next()))
		u.at, n = u.at+part, n-part
	}
}

// maxParts is the maximum number of buffers passed to one system call. Each piece counts as a buffer, and so does each run of frame
// bytes between two pieces.
const maxParts = 32

// parts returns the next buffers to write, up to limit bytes, and their total size.
func (u *Unwritten) parts(limit int) (parts [][]byte, size int) {
	parts = make([][]byte, 0, min(2*len(u.pieces)+1, maxParts))
	for next := *u; next.Bytes > 0 && size < limit && len(parts) < maxParts; {
		part := next.Next()
		part = part[:min(len(part), limit-size)]
		parts, size = append(parts, part), size+len(part)
		next.wrote(len(part))
	}
	return parts, size
}
