package trace

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	// maxPending exceeds the number of requests that flow control lets a connection hold. keptPending is the capacity that an idle one keeps.
	maxPending, keptPending = 1 << 18, 1024
	// maxTextBytes limits each path and user name in a record.
	maxTextBytes = 1024
	// replyHeaderSize includes the frame's length.
	replyHeaderSize = 4 + 4 + 8 + 4
	// errConnectionLoss is the result that a client reports for a request without a reply.
	errConnectionLoss messages.ErrCode = -4
	connectionLoss                     = "connection loss"
)

// follower matches one connection's replies with its requests, and offers the finished requests to the traces.
type follower struct {
	mu       sync.Mutex // lets a poll read the unanswered requests
	recorder *recorder
	stats    *engine.ConnStats
	pending  []pending
	next     int // the index of the oldest unanswered request
	lastXid  int32
	// settled is false while the connection may not have published its session or a login yet.
	settled bool

	// These fields cache the traces that select the client. They are valid while the first three are current.
	all        *[]*subscription
	identities *[]messages.Identity
	session    messages.SessionID
	client     Event
	traces     []*subscription
}

type pending struct {
	xid        int32
	op         messages.OpCode
	receivedUs int64
	body       []byte
	failed     int // the position of the first failed operation of a multi or multiRead, counted from 1; otherwise 0
}

func (r *recorder) newFollower(stats *engine.ConnStats) engine.ConnObserver {
	return &follower{recorder: r, stats: stats}
}

// Request implements engine.ConnObserver. It skips a request that no trace can select, unless the client does not number its requests
// consecutively. The reply could then be mistaken for that of another request.
func (f *follower) Request(xid int32, op messages.OpCode, body []byte, receivedUs int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	consecutive := xid == f.lastXid+1
	f.lastXid = xid
	if consecutive && f.settled && f.all == f.recorder.traces.Load() && !f.maySelect(op, body) {
		return
	}
	f.refresh()
	if len(f.pending)-f.next < maxPending {
		f.pending = append(f.pending, pending{xid: xid, op: op, receivedUs: receivedUs, body: body})
	}
}

// maySelect checks the client, and the path of an operation whose record starts with its only one.
func (f *follower) maySelect(op messages.OpCode, body []byte) bool {
	onePath := (op >= messages.OpCreate && op <= messages.OpGetChildren2) || op == messages.OpCreate2
	for _, s := range f.traces {
		if !onePath || s.filter.Path == "" || messages.HasPathPrefix(jute.PeekPath(body), s.filter.Path) {
			return true
		}
	}
	return false
}

// Output implements engine.ConnObserver. A piece belongs to the frame that it interrupts or ends, or else consists of watch events.
func (f *follower) Output(frames []byte, pieces []messages.Piece) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pending) == 0 {
		return
	}
	f.refresh()
	f.settled = true
	now := f.recorder.rt.Clock.MonoUs()
	for at := 0; at+replyHeaderSize <= len(frames) && f.next < len(f.pending); {
		frame := frames[at:]
		if p := &f.pending[f.next]; p.xid == int32(binary.BigEndian.Uint32(frame[4:])) {
			f.next++
			code := messages.ErrCode(binary.BigEndian.Uint32(frame[16:]))
			hasParts := p.op == messages.OpMulti || p.op == messages.OpMultiRead
			if hasParts && code == messages.ErrOK && f.wanted(p, now) {
				code, p.failed = firstFailure(frames, pieces, at+replyHeaderSize)
			}
			f.finish(p, code, messages.Zxid(binary.BigEndian.Uint64(frame[8:])), now)
		}
		start, left := at, 4+int(binary.BigEndian.Uint32(frame))
		for ; len(pieces) > 0 && pieces[0].At-at < left; pieces = pieces[1:] {
			if pieces[0].At > start {
				left -= pieces[0].At - at + len(pieces[0].Data)
				at = pieces[0].At
			}
		}
		at += left
	}
	f.compact()
}

// wanted reports whether a trace selects a request, depending at most on its result.
func (f *follower) wanted(p *pending, nowUs int64) bool {
	return slices.ContainsFunc(f.traces, func(s *subscription) bool { return p.matches(s, nowUs) })
}

// matches reports whether the request has the duration and the path that a trace selects.
func (p *pending) matches(s *subscription, nowUs int64) bool {
	if nowUs-p.receivedUs < s.filter.Slower.Microseconds() {
		return false
	}
	if s.filter.Path == "" || s.filter.Path == messages.RootPath {
		return true
	}
	_, found, _ := p.shownPath(s.filter.Path)
	return found
}

// Reply implements engine.ConnObserver.
func (f *follower) Reply(xid int32, code messages.ErrCode) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refresh()
	f.settled = false
	now := f.recorder.rt.Clock.MonoUs()
	if xid == messages.XidAuth {
		f.finish(&pending{xid: xid, op: messages.OpAuth, receivedUs: now}, code, 0, now)
	} else if len(f.pending) > 0 && f.pending[f.next].xid == xid {
		f.finish(&f.pending[f.next], code, 0, now)
		f.next++
		f.compact()
	}
}

// Closed implements engine.ConnObserver.
func (f *follower) Closed() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refresh()
	now := f.recorder.rt.Clock.MonoUs()
	for i := f.next; i < len(f.pending); i++ {
		f.finish(&f.pending[i], errConnectionLoss, 0, now)
	}
	f.pending, f.next = nil, 0
	for _, s := range *f.all {
		s.followers.Delete(f)
	}
}

// compact removes the answered requests once they are the majority.
func (f *follower) compact() {
	if 2*f.next >= len(f.pending) {
		f.pending, f.next = slices.Delete(f.pending, 0, f.next), 0
	}
	if len(f.pending) == 0 && cap(f.pending) > keptPending {
		f.pending = nil
	}
}

// refresh determines the traces that select the client, if they or the client have changed.
func (f *follower) refresh() {
	all, identities, session := f.recorder.traces.Load(), f.stats.Identities.Load(), messages.SessionID(f.stats.Session.Load())
	if all == f.all && identities == f.identities && session == f.session {
		return
	}
	f.all, f.identities, f.session = all, identities, session
	f.client = Event{Type: Request, Member: f.recorder.self, Session: session.String(), Address: text.Host(f.stats.Remote)}
	if identities != nil {
		for _, id := range *identities {
			if id.Scheme != messages.SchemeIP {
				f.client.Users = append(f.client.Users, shorten(id.Scheme+":"+auth.ReportedName(id)))
			}
		}
	}
	for _, s := range *all {
		s.followers.Store(f, nil)
	}
	f.traces = slices.DeleteFunc(slices.Clone(*all), func(s *subscription) bool { return !s.filter.MatchesClient(&f.client) })
}

// finish offers a request to the traces whose filters it meets.
func (f *follower) finish(p *pending, code messages.ErrCode, zxid messages.Zxid, nowUs int64) {
	for _, s := range f.traces {
		if (s.filter.Errors && code == messages.ErrOK) || !p.matches(s, nowUs) || !s.reserve() {
			continue
		}
		path, found, paths := p.shownPath(s.filter.Path)
		r := f.record(p, code, zxid, nowUs)
		// The body of an unknown operation or an invalid path may be anything, even a value. A sequential node's path may end in a slash.
		if found && (p.op.Known() || p.op.IsKeeper()) && messages.ValidPath(path+"0") {
			r.Event.Path = shorten(path)
			r.Event.OtherPaths = paths - 1
		}
		s.add(r)
	}
}

// shownPath returns the path that names a request, if any is below root, which may be empty, and the number of all its paths. A multi is
// named by the operation that has failed, or else by its first write, because a leading check is usually the same in every request.
func (p *pending) shownPath(root string) (path string, found bool, paths int) {
	best := 0
	d := jute.NewDecoder(p.body)
	for t := range jute.Targets(&d, p.op) {
		paths++
		rank := 1
		if paths == p.failed {
			rank = 3
		} else if t.Op.IsWrite() && t.Op.Equivalent() != messages.OpCheck {
			rank = 2
		}
		if rank > best && (root == "" || messages.HasPathPrefix(t.Path, root)) {
			best = rank
			path = t.Path
		}
	}
	return path, best > 0, paths
}

func (f *follower) record(p *pending, code messages.ErrCode, zxid messages.Zxid, nowUs int64) record {
	e := f.client
	e.Operation, e.Result, e.DurationUs = p.op.String(), code.Error(), nowUs-p.receivedUs
	e.Time = f.recorder.rt.Clock.WallMs() - e.DurationUs/1000
	if code == errConnectionLoss {
		e.Result = connectionLoss
	}
	k := key{Session: f.session, Xid: p.xid, ReceivedUs: p.receivedUs, RepliedUs: nowUs}
	if code == messages.ErrOK && p.op.IsWrite() && p.op != messages.OpCheck && zxid != 0 {
		k.Zxid, e.Zxid = zxid, zxid.String()
	}
	return record{e, k}
}

// shorten returns a copy of text that has at most maxTextBytes and an ellipsis.
func shorten(s string) string {
	return strings.Clone(text.Shorten(s, maxTextBytes))
}
