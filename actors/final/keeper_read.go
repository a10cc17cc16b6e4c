package final

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	// readWork is the budget of one request of Keeper's client, including all its parts. It allows visiting 16 million nodes.
	readWork = 16 << 20 * visitWork
	// visitWork is the work of visiting one node in a listing.
	visitWork = 32
	// maxSharedReply limits a reply that is only a child list which all clients share. The length of a frame must fit in an int32.
	maxSharedReply = 2<<30 - 1<<10
)

var errTooManyVisits = errors.New("the listing visits too many nodes; set a limit, or split the request")

// reading is one request that Keeper's extensions affect: one of Keeper's listings, a read that can show a virtual node, or a multiRead.
// Each of its reads checks everything that can fail before it appends to the reply or sets a watch.
type reading struct {
	budget
	reader *reader
	c      *connState
	r      *messages.Request
	start  int // offset of the reply in the frames
	limit  int // maximum size of the reply in bytes
	paced  int // the remaining work at the last call of pace
}

// pace passes the work that was charged to the budget, and this much more, to pacer.pace.
func (s *reading) pace(more int) {
	more, s.paced = more+(s.paced-s.work), s.work
	s.reader.pacer.pace(more)
}

func (rd *reader) beginReading(c *connState, r *messages.Request, limit int) reading {
	return reading{budget: rd.newBudget(r, readWork), reader: rd, c: c, r: r, start: rd.replies.ok(c, r), limit: limit, paced: readWork}
}

// end completes the reply and charges the work to the connection.
func (s *reading) end() {
	s.reader.replies.spend(s.c, (readWork-s.work)/workPerCost)
	s.reader.replies.end(s.c, s.r, s.start)
}

// keeperRead answers a request if Keeper's extensions affect it, and reports whether it did.
func (rd *reader) keeperRead(c *connState, r *messages.Request, d *jute.Decoder) bool {
	switch op := r.Op.Base(); {
	case op.IsKeeper() && op.IsRead():
		rd.singleRead(c, r, jute.DecodeListRequest(d, r.Op), d.Err())
	case op == messages.OpExists, op == messages.OpGetData, op == messages.OpGetChildren:
		if !involvesVirtual(r, jute.PeekPath(r.Body)) {
			return false
		}
		rd.singleRead(c, r, asListRequest(jute.DecodePathWatch(d)), d.Err())
	case op == messages.OpGetACL, op == messages.OpGetAllChildrenNumber:
		return rd.describeVirtual(c, r)
	default:
		return false
	}
	return true
}

// asListRequest converts the record of any read in a multiRead to the record that has the fields of all of them.
func asListRequest(record any) jute.ListRequest {
	if q, ok := record.(jute.PathWatch); ok {
		return jute.ListRequest{Path: q.Path, Watch: q.Watch}
	}
	return record.(jute.ListRequest)
}

func malformedCode(err error) messages.ErrCode {
	if errors.Is(err, jute.ErrListVersion) {
		return messages.ErrUnimplemented
	}
	return messages.ErrMarshalling
}

func (rd *reader) singleRead(c *connState, r *messages.Request, q jute.ListRequest, malformed error) {
	if malformed != nil {
		rd.replies.fail(c, r, malformedCode(malformed))
		return
	}
	s := rd.beginReading(c, r, rd.options.Conn.KeeperReplyLimit)
	if code := s.read(r.Op, &q); code != messages.ErrOK {
		if !rd.noteIfDenied(r, r.Op, q.Path, code) {
			rd.metrics.Errors.Count(code)
		}
		c.pending.Frames = jute.AppendInt(c.pending.Frames[:len(c.pending.Frames)-4], int32(code)) // the header ends with the error code
	}
	s.end()
}

// describeVirtual answers a getACL or getAllChildrenNumber if its node is virtual, and reports whether it did.
func (rd *reader) describeVirtual(c *connState, r *messages.Request) bool {
	e, found := rd.lookup(r, []byte(jute.PeekPath(r.Body)))
	if !found || e.virtual == nil {
		return false
	}
	if b := rd.newBudget(r, 0); !b.maySee(e) {
		rd.replies.fail(c, r, messages.ErrNoAuth)
		return true
	}
	start, stat := rd.replies.ok(c, r), e.stat()
	if r.Op == messages.OpGetACL {
		c.pending.Frames = jute.AppendStat(jute.AppendACL(c.pending.Frames, messages.WorldACL(messages.PermRead)), &stat)
	} else {
		c.pending.Frames = jute.AppendInt(c.pending.Frames, stat.NumChildren) // no virtual node has grandchildren
	}
	rd.replies.end(c, r, start)
	return true
}

// multiRead gives each operation its own result.
func (rd *reader) multiRead(c *connState, r *messages.Request) {
	if code := rd.validateParts(r); code != messages.ErrOK {
		rd.replies.fail(c, r, code)
		return
	}
	if !r.Keeper {
		rd.plainMultiRead(c, r)
		return
	}
	s := rd.beginReading(c, r, rd.options.Conn.KeeperReplyLimit)
	p := readPartsOf(r)
	denied := false
	for p.next() {
		rd.replies.beginPart(c, p.q.Path)
		h, at := jute.MultiHeader{Op: p.op}, len(c.pending.Frames)
		if h.Op == messages.OpFilteredList {
			h.Op = messages.OpGetChildren2
		}
		c.pending.Frames = jute.AppendMultiHeader(c.pending.Frames, h)
		if h.Err = s.read(p.op, &p.q); h.Err != messages.ErrOK {
			denied = denied || rd.noteIfDenied(r, p.op, p.q.Path, h.Err)
			c.pending.Frames = jute.AppendMultiHeader(c.pending.Frames[:at], h)
		}
		rd.replies.endPart(c, s.start)
		s.pace(0)
	}
	c.pending.Frames = jute.AppendMultiEnd(c.pending.Frames)
	s.end()
}

// read appends the result of one read and sets its watch. If it returns an error, it has appended nothing.
func (s *reading) read(op messages.OpCode, q *jute.ListRequest) messages.ErrCode {
	if q.Filter > jute.ListEphemeral || q.Recursive && q.Watch || q.Version == jute.ListOrdered && (q.Recursive || q.Shuffle) ||
		op == messages.OpExists && bytes.IndexByte(q.Path, 0) >= 0 {
		return messages.ErrBadArguments
	}
	e, found := s.reader.lookup(s.r, q.Path)
	switch {
	case !found && op != messages.OpExists:
		return messages.ErrNoNode
	case found && !s.maySee(e):
		return messages.ErrNoAuth
	case q.Watch && !s.reader.watches.hasWatchRoom(s.c, s.r, oneWatch(len(q.Path))):
		return messages.ErrBadArguments
	}
	code, watch := messages.ErrNoNode, s.reader.watches.table.AddData
	switch {
	case !found:
	case op == messages.OpExists:
		count(&s.reader.nsReads, q.Path, jute.StatSize)
		code = messages.ErrOK
		s.appendStat(e)
	case op == messages.OpGetData:
		code = s.getData(q.Path, e)
	default:
		code, watch = s.list(op, q, e), s.reader.watches.table.AddChild
	}
	if q.Watch && (code == messages.ErrOK || !found) { // exists also watches a missing node
		watch(s.c.id, string(q.Path))
	}
	return code
}

func (s *reading) getData(path []byte, e entry) messages.ErrCode {
	size := len(e.data()) + jute.StatSize
	if !s.fits(4 + size) {
		return s.tooLarge()
	}
	count(&s.reader.nsReads, path, size)
	if stat := e.stat(); e.virtual != nil {
		s.c.pending.Frames = jute.AppendStat(jute.AppendBuffer(s.c.pending.Frames, e.data()), &stat)
	} else {
		s.reader.replies.valueAndStat(s.c, path, e.Node, e.data(), &stat)
	}
	return messages.ErrOK
}

func (s *reading) appendStat(e entry) {
	stat := e.stat()
	s.c.pending.Frames = jute.AppendStat(s.c.pending.Frames, &stat)
}

// fits reports whether the reply stays within its limit if it grows by this many bytes.
func (s *reading) fits(more int) bool {
	return s.reader.replies.size(s.c, s.start)+more <= s.limit
}

func (s *reading) tooLarge() messages.ErrCode {
	return s.refuse(fmt.Errorf("the reply would exceed %s; read fewer nodes in one request", text.FormatSize(int64(s.limit))))
}

// refuse logs why a read is refused and returns its error code. A marshalling error would make ClickHouse drop its session and repeat
// the request without end.
func (s *reading) refuse(why error) messages.ErrCode {
	s.reader.overLimit(s.r, why)
	return messages.ErrBadArguments
}
