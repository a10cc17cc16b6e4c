package final

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func (k *readsKit) observe() *[]engine.PathTraffic {
	var seen []engine.PathTraffic
	observe := func(t engine.PathTraffic) { seen = append(seen, t) }
	k.f.metrics.PathObserver.Store(&observe)
	return &seen
}

// TestPathTrafficOfEveryOperation also checks that the parts add up to the sizes of the request and the reply.
func TestPathTrafficOfEveryOperation(t *testing.T) {
	multi := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/a"}}, {Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/b"}},
		{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/c"}}, {Op: messages.OpCheckStat, Record: jute.CheckStatRequest{Path: "/d"}},
		{Op: messages.OpRemoveRecursive, Record: jute.RemoveRecursiveRequest{Path: "/e"}},
	})
	list := jute.ListRequest{Version: jute.ListOrdered, Path: []byte("/a")}
	reads := jute.AppendMulti(nil, []jute.MultiOp{pathPart(messages.OpGetData, "/b", false), {Op: messages.OpListWithOptions, Record: list}})
	watches := jute.SetWatches{Data: []string{"/a"}, Exist: []string{"/b"}, Child: []string{}, Persistent: []string{},
		PersistentRecursive: []string{"/c"}}
	for _, op := range messages.OpCodes() {
		body, want := jute.Path("/a").Append(nil), "/a"
		switch op {
		case messages.OpCreateSession:
			continue
		case messages.OpPing, messages.OpWhoAmI, messages.OpCloseSession, messages.OpAuth, messages.OpSASL:
			body, want = nil, ""
		case messages.OpReconfig:
			want = messages.ConfigPath
		case messages.OpMulti:
			body, want = multi, "/a /b /c /d /e"
		case messages.OpMultiRead:
			body, want = reads, "/b /a"
		case messages.OpSetWatches:
			body, want = watches.Append(nil, op), "/a /b"
		case messages.OpSetWatches2:
			body, want = watches.Append(nil, op), "/a /b /c"
		case messages.OpListWithOptions:
			body = list.Append(nil, op)
		case messages.OpWalk:
			body = (&jute.WalkRequest{Path: "/a"}).Append(nil)
		case messages.OpChildrenPage:
			body = (&jute.ChildrenPageRequest{Path: "/a"}).Append(nil)
		case messages.OpPut:
			body = (&jute.PutRequest{Path: "/a"}).Append(nil)
		}
		k := newReadsKit(t)
		seen := k.observe()
		r := messages.Request{Conn: 1, Op: op, Body: body, Keeper: true}
		k.deliver(messages.Delivery{Request: r, Refusal: &messages.Completion{Err: messages.ErrNoNode}})
		var paths []string
		in, out := 0, 0
		for _, one := range *seen {
			paths, in, out = append(paths, one.Path), in+one.In, out+one.Out
		}
		if strings.Join(paths, " ") != want || want != "" && (in != 12+len(body) || out != 20) {
			t.Errorf("%v with a record of %d bytes: got %+v, want %s", op, len(body), *seen, want)
		}
	}
}

func TestPathTrafficOfMultiReadsAndEvents(t *testing.T) {
	for _, keeper := range []bool{false, true} {
		k := newReadsKit(t)
		k.keeper = keeper
		k.create("/large", strings.Repeat("x", 100_000), messages.PermAll)
		k.send(messages.OpExists, (&jute.PathWatch{Path: []byte("/missing"), Watch: true}).Append(nil))
		a := (WatchedPaths{}).answer(k.f.watches.table).(*PathWatches)
		if !slices.Equal(a.Paths, []string{"/missing"}) || a.Watchers[0] != 1 || a.Next != 0 {
			t.Errorf("watched paths: %+v", a)
		}
		seen := k.observe()
		k.send(messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{
			pathPart(messages.OpGetData, "/missing", false), pathPart(messages.OpGetData, "/large", false),
		}))
		k.create("/missing", "", messages.PermAll)
		event := engine.PathTraffic{Path: "/missing", Out: eventSize + len("/missing")}
		if got := *seen; len(got) != 3 || got[0].Out > 100 || got[1].Out < 100_000 || got[2] != event {
			t.Errorf("keeper=%v: got %+v", keeper, got)
		}
	}
}
