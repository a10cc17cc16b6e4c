package connection

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The weight of a request approximates its work, as a number of small requests.
const (
	bytesPerWeight      = 4 << 10
	operationsPerWeight = 2 // in a multi
	// The operations of a multi are counted only from the size scanFrom. Otherwise each is assumed to have operationBytes.
	scanFrom, operationBytes = 2 << 10, 128
	smallBody                = operationsPerWeight * operationBytes // below this size, any request has the weight 1
)

// weightOf is short enough to be inlined.
func weightOf(r *messages.Request) int {
	if len(r.Body) < smallBody {
		return 1
	}
	return largeWeight(r)
}

func largeWeight(r *messages.Request) int {
	size, operations := len(r.Body), 0
	switch {
	case r.Op == messages.OpMulti && size >= scanFrom:
		d := jute.NewDecoder(r.Body)
		jute.ScanMulti(&d, func(messages.OpCode, int32) { operations++ })
	case r.Op == messages.OpMulti, r.Op == messages.OpMultiRead, r.Op == messages.OpSetWatches, r.Op == messages.OpSetWatches2:
		operations = size / operationBytes
	}
	return 1 + size/bytesPerWeight + operations/operationsPerWeight
}

// flight tracks a connection's requests in the pipeline.
type flight struct {
	requests []forwarded
	weight   int64
	replies  int64 // expected bytes
	writes   int
	finished int64 // total weight of the answered requests
	// untracked counts pings and direct reads. Replies count for these first, because pings overtake other requests.
	untracked int
	probeDone int64 // the value of finished at which the last probe that has overtaken is answered

	soleWriter  bool          // all recent transactions of the ensemble were this connection's
	zxid        messages.Zxid // of the last reply; 0 if the connection has been idle since
	sharedUntil int64         // until when soleWriter stays false, in monotonic microseconds
}

type forwarded struct {
	weight, reply int32
	write         bool
}

// soleWriterAfterUs is the time without other clients' transactions after which a connection is the only writer again.
const soleWriterAfterUs = 5_000_000

func (f *flight) add(r forwarded) {
	f.requests = append(f.requests, r)
	f.weight += int64(r.weight)
	f.replies += int64(r.reply)
	if r.write {
		f.writes++
	}
}

// admit adds a request if the gate admits it, and reports whether it did. The other arguments are for expectedReply.
func (f *flight) admit(r *messages.Request, g gate, sizer replySizer, exact bool) bool {
	next := forwarded{write: r.Op.IsWrite()}
	if !g.admits(next.write, f.weight, f.replies) {
		return false
	}
	next.weight = int32(weightOf(r))
	if !next.write {
		next.reply = int32(f.expectedReply(r, sizer, exact))
	}
	f.add(next)
	return true
}

// overtake adds a request that may pass those which the gate holds, and reports whether it is one. A lease has one probe at a time.
func (f *flight) overtake(op messages.OpCode, probe bool) bool {
	switch {
	case op == messages.OpPing:
		f.untracked++
	case probe && f.finished >= f.probeDone:
		f.add(forwarded{weight: 1})
		f.probeDone = f.finished + f.weight
	default:
		return false
	}
	return true
}

// addOrdinary adds the small writes and getData requests at the start of items, as far as they clearly fit, and returns their number.
// It is a shortcut for admit, whose calls would double the cost.
func (f *flight) addOrdinary(items []messages.Request, room int64) (n int) {
	items = items[:max(min(int64(len(items)), room-f.weight), 0)]
	before, replies := len(f.requests), f.replies
	f.requests = slices.Grow(f.requests, len(items))
	added := f.requests[before:][:len(items)]
	for ; n < len(items) && len(items[n].Body) < smallBody && replies < replyRoom/2; n++ {
		op := items[n].Op
		if op == messages.OpGetData {
			added[n] = forwarded{weight: 1, reply: assumedValue}
			replies += assumedValue
			continue
		}
		if !op.IsWrite() {
			break
		}
		added[n] = forwarded{weight: 1, write: true}
		f.writes++
	}
	f.requests, f.replies = f.requests[:before+n], replies
	f.weight += int64(n)
	return n
}

// answered removes the requests of n replies, of which the last has this zxid. The zxid reveals the writers on other members too.
func (f *flight) answered(n int, zxid messages.Zxid, nowUs int64) {
	if n <= f.untracked {
		f.untracked -= n
	} else {
		f.answeredTracked(n, zxid, nowUs)
	}
}

// answeredTracked is separate, so that answered is inlined.
func (f *flight) answeredTracked(n int, zxid messages.Zxid, nowUs int64) {
	n = min(n-f.untracked, len(f.requests))
	f.untracked = 0
	writes, before := 0, f.weight
	for _, r := range f.requests[:n] {
		f.weight -= int64(r.weight)
		f.replies -= int64(r.reply)
		if r.write {
			writes++
		}
	}
	f.requests = f.requests[:copy(f.requests, f.requests[n:])]
	f.writes -= writes
	f.finished += before - f.weight
	switch {
	case f.zxid == 0:
	case zxid != f.zxid+messages.Zxid(writes):
		f.soleWriter, f.sharedUntil = false, nowUs+soleWriterAfterUs
	case writes > 0:
		f.soleWriter = nowUs >= f.sharedUntil
	}
	f.zxid = zxid
}

// idle notes that no request is unanswered. The connection then no longer sees who else writes.
func (f *flight) idle() {
	f.zxid, f.soleWriter = 0, false
	if cap(f.requests) > keptRequests {
		f.requests = nil
	}
}

// keptRequests is the capacity that an idle connection may keep.
const keptRequests = 4096

// replySizer predicts the bytes of a read's reply from the current tree. It returns at most limit.
type replySizer interface {
	ReplySize(r *messages.Request, limit int) int
}

// assumedValue is the most that final copies for a getData. It only refers to a larger value.
const assumedValue = 16 << 10

// expectedReply returns the bytes to reserve for the reply to a read. Unless exact is set, it looks up a value only if assuming its size
// could interrupt a series of writes.
func (f *flight) expectedReply(r *messages.Request, sizer replySizer, exact bool) int {
	switch {
	case r.Op == messages.OpGetData && !exact && (f.replies < replyRoom/2 || f.writes == 0):
		return assumedValue
	case r.Op == messages.OpExists, !r.Op.IsRead():
		return 0
	case sizer == nil:
		return replyRoom
	}
	return sizer.ReplySize(r, replyRoom)
}
