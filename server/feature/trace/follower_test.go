package trace

import (
	"fmt"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// rig is a member with one connection, of session 0xab at 10.0.0.7.
type rig struct {
	*recorder
	t     *testing.T
	clock *actortest.Clock
	conn  engine.ConnObserver
}

func newRig(t *testing.T) *rig {
	t.Helper()
	clock := actortest.NewClock()
	r := &rig{recorder: newRecorder(engine.NewRuntime(engine.World{Clock: clock}), 1), t: t, clock: clock}
	stats := &engine.ConnStats{Remote: "10.0.0.7:5000"}
	stats.Session.Store(0xab)
	stats.Identities.Store(&[]messages.Identity{
		{Scheme: messages.SchemeIP, ID: "10.0.0.7"}, {Scheme: auth.SchemeSASL, ID: "ann"}, {Scheme: messages.SchemeDigest, ID: "bob:hash"},
	})
	r.conn = r.newFollower(stats)
	return r
}

func (r *rig) start(query string) *subscription {
	r.t.Helper()
	values, _ := url.ParseQuery(query)
	s, err := r.subscribe(arguments{Query: values, Reader: "10.0.0.1"})
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

func (r *rig) request(xid int32, op messages.OpCode, body []byte) {
	r.conn.Request(xid, op, body, r.clock.MonoUs())
}

func (r *rig) reply(xid int32, code messages.ErrCode, record []byte) {
	r.conn.Output(replyFrame(xid, code, record), nil)
}

func replyFrame(xid int32, code messages.ErrCode, record []byte) []byte {
	frame, start := jute.BeginFrame(nil)
	return jute.EndFrame(append(jute.AppendReplyHeader(frame, jute.ReplyHeader{Xid: xid, Zxid: 9, Err: code}), record...), start)
}

func pathRecord(path string) []byte { return jute.AppendString(nil, path) }

func summary(s *subscription) string {
	var lines []string
	for _, r := range s.harvest(poll{}, 0).Records {
		lines = append(lines, strings.Join(strings.Fields(r.Event.Operation+" "+r.Event.Path+" "+r.Event.Result), " "))
	}
	return strings.Join(lines, "; ")
}

func TestFilters(t *testing.T) {
	const get, multi, set = "getData /a/b ok", "multi /a bad version", "setData /ab connection loss"
	all := get + "; " + multi + "; " + set
	for query, want := range map[string]string{
		"": all, "path=/": all, "path=/a": get + "; " + multi, "path=/a/b/c": "",
		"errors=true": multi + "; " + set, "slower=1s": set, "slower=1s&path=/a": "",
		"session=AB": all, "session=0xac": "", "address=10.0.0.7": all, "address=10.0.0.0/24": all, "address=10.0.0.8": "",
		"user=ann": all, "user=digest:bob": all, "user=digest:ann": "", "user=digest:bob:hash": "", "user=anonymous": "",
	} {
		r := newRig(t)
		s := r.start(query)
		r.request(1, messages.OpGetData, pathRecord("/a/b"))
		r.request(2, messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/m"}}, {Op: messages.OpCheck, Record: jute.PathVersion{Path: "/a"}},
		}))
		r.request(3, messages.OpSetData, pathRecord("/ab"))
		r.reply(1, messages.ErrOK, nil)
		var results []byte
		for _, code := range []messages.ErrCode{messages.ErrOK, messages.ErrBadVersion} {
			results = jute.AppendInt(jute.AppendInt(append(jute.AppendInt(results, int32(messages.OpError)), 0), int32(code)), int32(code))
		}
		r.reply(2, messages.ErrOK, results)
		r.clock.Advance(time.Second, func() {})
		r.conn.Closed()
		if got := summary(s); got != want {
			t.Errorf("%q: got %q, want %q", query, got, want)
		}
	}
}

// Final refers to large values, lists and bursts of events instead of copying them. Replies must be found wherever those pieces are.
func TestRepliesAreFoundBetweenPieces(t *testing.T) {
	event := replyFrame(messages.XidWatchEvent, messages.ErrOK, make([]byte, 12))
	for _, cut := range [][2]int{{20, 60}, {24, 40}, {24, 60}} {
		r := newRig(t)
		s := r.start("")
		var out messages.Output
		for xid := range int32(3) {
			r.request(xid, messages.OpGetData, pathRecord(fmt.Sprint("/", xid)))
			out.Pieces = append(out.Pieces, messages.Piece{At: len(out.Frames), Data: event})
			frame := replyFrame(xid, messages.ErrOK, make([]byte, 40))
			out.Pieces = append(out.Pieces, messages.Piece{At: len(out.Frames) + cut[0], Data: frame[cut[0]:cut[1]]})
			out.Frames = slices.Concat(out.Frames, frame[:cut[0]], frame[cut[1]:])
			if xid == 0 {
				out.Frames = append(out.Frames, event...)
			}
		}
		r.conn.Output(out.Frames, out.Pieces)
		if got := summary(s); got != "getData /0 ok; getData /1 ok; getData /2 ok" {
			t.Errorf("piece %v: got %q", cut, got)
		}
	}
}

func TestMultiReadShowsItsFirstFailedPart(t *testing.T) {
	value := make([]byte, 100)
	read := (&jute.MultiResult{Op: messages.OpGetData, Data: value}).Append(nil)
	plain := (&jute.MultiResult{Op: messages.OpError, Err: messages.ErrNoAuth}).Append(nil)
	keeper := jute.AppendMultiHeader(nil, jute.MultiHeader{Op: messages.OpGetData, Err: messages.ErrNoNode})
	var ops []jute.MultiOp
	for _, path := range []string{"/a", "/b", "/c"} {
		ops = append(ops, jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}})
	}
	for want, results := range map[string][]byte{
		"/a ok":                            slices.Concat(read, read, read),
		"/b " + messages.ErrNoAuth.Error(): slices.Concat(read, plain, plain),
		"/c " + messages.ErrNoNode.Error(): slices.Concat(read, read, keeper),
	} {
		const valueAt = replyHeaderSize + 9 + 4
		frame := replyFrame(1, messages.ErrOK, jute.AppendMultiEnd(results))
		for _, out := range []messages.Output{
			{Frames: frame},
			{Frames: slices.Concat(frame[:valueAt], frame[valueAt+len(value):]), Pieces: []messages.Piece{{At: valueAt, Data: value}}},
		} {
			r := newRig(t)
			s := r.start("")
			r.request(1, messages.OpMultiRead, jute.AppendMulti(nil, ops))
			r.conn.Output(out.Frames, out.Pieces)
			if got := summary(s); got != "multiRead "+want {
				t.Errorf("with %d pieces: got %q, want %q", len(out.Pieces), got, want)
			}
		}
	}
}

func TestEveryKindOfReadResultIsSkipped(t *testing.T) {
	stat := make([]byte, jute.StatSize)
	value := jute.AppendBuffer(nil, []byte("value"))
	names := slices.Concat(jute.AppendInt(nil, 2), value, value)
	details := slices.Concat(names, stat, jute.AppendInt(nil, 2), stat, stat, jute.AppendInt(nil, 2), jute.AppendInt(nil, -1), value)
	for op, body := range map[messages.OpCode][]byte{
		messages.OpExists: stat, messages.OpGetData: slices.Concat(value, stat), messages.OpGetChildren: names,
		messages.OpGetChildren2: slices.Concat(names, stat), messages.OpFilteredList: slices.Concat(names, stat),
		messages.OpListRecursive: names, messages.OpFilteredListWithStats: details, messages.OpListWithOptions: slices.Concat(details, []byte{1}),
	} {
		before := jute.AppendMultiHeader(nil, jute.MultiHeader{Op: op})
		after := jute.AppendMultiEnd(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: op, Err: messages.ErrNoNode}))
		d := jute.NewDecoder(slices.Concat(before, body, after))
		if results := jute.DecodeKeeperReadResults(&d); len(results) != 2 || d.Err() != nil {
			t.Fatalf("%v: the test's reply is invalid: %v", op, d.Err())
		}
		frame := replyFrame(1, messages.ErrOK, slices.Concat(before, body, after))
		at := replyHeaderSize + len(before)
		r := newRig(t)
		s := r.start("errors=true")
		r.request(1, messages.OpMultiRead, nil)
		event := replyFrame(messages.XidWatchEvent, messages.ErrOK, nil)
		r.conn.Output(slices.Concat(frame[:at], after), []messages.Piece{{Data: event}, {At: at, Data: body}})
		if got := summary(s); got != "multiRead "+messages.ErrNoNode.Error() {
			t.Errorf("%v: got %q", op, got)
		}
	}
}

func TestMultiReadIsNotCopied(t *testing.T) {
	value := make([]byte, 8<<20)
	frame := replyFrame(1, messages.ErrOK, jute.AppendMultiEnd((&jute.MultiResult{Op: messages.OpGetData, Data: value}).Append(nil)))
	for query, want := range map[string]string{"": "multiRead /a ok", "path=/b": "", "slower=1s": ""} {
		r := newRig(t)
		s := r.start(query)
		get := jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/a")}}
		r.request(1, messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{get}))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r.conn.Output(frame, nil)
		runtime.ReadMemStats(&after)
		allocated := int(after.TotalAlloc - before.TotalAlloc)
		if got := summary(s); got != want || allocated > len(value)/2 {
			t.Errorf("%q: got %q, and allocated %d bytes", query, got, allocated)
		}
	}
}

func TestRecordsContainNoSecret(t *testing.T) {
	r := newRig(t)
	s := r.start("")
	r.request(1, 777, pathRecord("/secret"))
	r.request(2, messages.OpGetData, pathRecord("secret"))
	r.conn.Reply(messages.XidAuth, messages.ErrAuthFailed)
	r.conn.Reply(1, messages.ErrUnimplemented)
	r.reply(2, messages.ErrBadArguments, nil)
	records := s.harvest(poll{}, 0).Records
	if text := fmt.Sprint(records); len(records) != 3 || strings.Contains(text, "secret") || strings.Contains(text, "hash") {
		t.Errorf("got %s", text)
	}
}

func TestUnreadRecordsAreDroppedAndCounted(t *testing.T) {
	r := newRig(t)
	s := r.start("")
	for _, sent := range []int32{maxRecords + 7, 1} {
		for xid := range sent {
			r.request(xid, messages.OpExists, pathRecord("/"))
			r.reply(xid, messages.ErrOK, nil)
		}
		if h := s.harvest(poll{}, 0); len(h.Records) != min(int(sent), maxRecords) || len(h.Records)+h.Dropped != int(sent) {
			t.Errorf("of %d requests, %d were kept and %d dropped", sent, len(h.Records), h.Dropped)
		}
	}
}

func TestNumberOfTracesIsLimited(t *testing.T) {
	r := newRig(t)
	for range maxTraces - adminTraces {
		r.start("")
	}
	if _, err := r.subscribe(arguments{}); err == nil || !strings.Contains(err.Error(), "from 10.0.0.1") {
		t.Errorf("a further viewer got %v", err)
	}
	for i := range adminTraces + 1 {
		if _, err := r.subscribe(arguments{Admin: true, Actors: true}); (err == nil) != (i < adminTraces) {
			t.Errorf("admin %d got %v", i, err)
		}
	}
	for _, s := range *r.traces.Load() {
		r.unsubscribe(s)
	}
	if m := r.rt.Metrics; m.NewConnObserver.Load() != nil || m.StepObserver.Load() != nil || r.log != nil {
		t.Error("the actors are still observed")
	}
}

// Requests that no trace selects are not kept. That must lose none after a login, a new trace or a repeated xid.
func TestSkippedRequestsHideNoOthers(t *testing.T) {
	r := newRig(t)
	byPath, byUser := r.start("path=/a"), r.start("user=eve")
	call := func(xid int32, path string) {
		r.request(xid, messages.OpExists, pathRecord(path))
		r.reply(xid, messages.ErrOK, nil)
	}
	call(1, "/first")
	r.request(2, messages.OpExists, pathRecord("/skipped"))
	if n := len(r.conn.(*follower).pending); n > 0 {
		t.Errorf("%d requests are kept", n)
	}
	r.reply(2, messages.ErrOK, nil)
	r.request(2, messages.OpExists, pathRecord("/b"))
	r.request(2, messages.OpCreate, pathRecord("/a/"))
	r.reply(2, messages.ErrNoNode, nil)
	r.reply(2, messages.ErrOK, nil)
	r.conn.Reply(0, messages.ErrOK) // the end of a SASL exchange, before the connection publishes the user
	r.request(3, messages.OpExists, pathRecord("/login"))
	r.conn.(*follower).stats.Identities.Store(&[]messages.Identity{{Scheme: auth.SchemeSASL, ID: "eve"}})
	r.reply(3, messages.ErrOK, nil)
	r.unsubscribe(byUser)
	call(4, "/b")
	late := r.start("path=/late")
	call(5, "/late")
	for s, want := range map[*subscription]string{byPath: "create /a/ ok", byUser: "exists /login ok", late: "exists /late ok"} {
		if got := summary(s); got != want {
			t.Errorf("%v: got %q, want %q", s.Query, got, want)
		}
	}
}

func TestFilterRevealsNoHiddenPath(t *testing.T) {
	closed := access.NewFilter(nil, &auth.Registry{}, access.Caller{Role: access.Viewer}) // only / is visible
	for _, x := range []struct {
		event  Event
		filter string
		shown  bool
	}{
		{Event{Type: Request, Path: "/a/b"}, "", true}, {Event{Type: Request, Path: "/a/b"}, "/a", false},
		{Event{Type: Request}, "", true}, {Event{Type: Request}, "/a", false},
		{Event{Type: Dropped}, "", true}, {Event{Type: Dropped}, "/a", false},
		{Event{Type: Missing}, "/a", true},
	} {
		x.event.Steps = []Step{{Actor: "stage s/actor"}, {Actor: "stage s/for-/a/b"}}
		if shown := hide(&x.event, x.filter, closed); shown != x.shown || strings.Contains(fmt.Sprint(x.event), "/a/b") {
			t.Errorf("filter %q: shown %v: %+v", x.filter, shown, x.event)
		}
	}
}

func TestRootSelectsRequestsWithoutAPath(t *testing.T) {
	r := newRig(t)
	root := r.start("path=/")
	subtree := r.start("path=/app")
	r.request(1, messages.OpWhoAmI, nil)
	r.reply(1, messages.ErrOK, nil)
	if len(root.records) != 1 || len(subtree.records) != 0 {
		t.Errorf("the root has %d records, and /app has %d", len(root.records), len(subtree.records))
	}
}
