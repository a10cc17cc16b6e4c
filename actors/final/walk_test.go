package final

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// kit is a processor with one anonymous client.
type kit struct {
	*testing.T
	f    *Processor
	zxid messages.Zxid
	now  int64
}

func newKit(t *testing.T) *kit {
	t.Helper()
	registry, err := auth.NewRegistry()
	if err != nil {
		t.Fatal(err)
	}
	return &kit{T: t, f: New(tree.New(), registry, &engine.Metrics{}, func(messages.ConnID) bool { return true })}
}

func (k *kit) apply(body messages.TxnBody) {
	k.Helper()
	k.zxid++
	d := messages.Delivery{Proposal: &messages.Proposal{Header: messages.TxnHeader{Zxid: k.zxid}, Body: body}}
	if _, err := k.f.Deliver([]messages.Delivery{d}, 0); err != nil {
		k.Fatal(err)
	}
}

func (k *kit) create(path, data string, perms messages.Perm) {
	k.Helper()
	k.apply(&messages.CreateTxn{Path: path, Data: []byte(data), ACL: messages.WorldACL(perms)})
}

// ask executes a read and returns its error code and its reply record, including the referenced pieces.
func (k *kit) ask(conn messages.ConnID, op messages.OpCode, body []byte) (messages.ErrCode, jute.Decoder) {
	k.Helper()
	r := messages.Request{Conn: conn, Xid: 1, Op: op, Body: body}
	if _, err := k.f.Deliver([]messages.Delivery{{Request: r}}, k.now); err != nil {
		k.Fatal(err)
	}
	for _, m := range k.f.Flush() {
		if o, ok := m.Msg.(*messages.Output); ok {
			k.f.Written(&messages.OutputWritten{Conn: conn}, k.now)
			var reply []byte
			at := 0
			for _, p := range o.Pieces {
				reply = append(append(reply, o.Frames[at:p.At]...), p.Data...)
				at = p.At
			}
			d := jute.NewDecoder(append(reply, o.Frames[at:]...)[4:])
			return jute.DecodeReplyHeader(&d).Err, d
		}
	}
	k.Fatal("no reply")
	return 0, jute.Decoder{}
}

// step runs one step of a walk and checks that it stays within its budgets.
func (k *kit) step(q *jute.WalkRequest) jute.WalkReply {
	k.Helper()
	code, d := k.ask(1, messages.OpWalk, q.Append(nil))
	size := len(d.Rest())
	reply := jute.DecodeWalkReply(&d)
	if code != messages.ErrOK || d.Err() != nil || len(d.Rest()) > 0 {
		k.Fatalf("%v, %v, %d bytes left", code, d.Err(), len(d.Rest()))
	}
	if size > walkReply+1000 && len(reply.Nodes) > 1 {
		k.Fatalf("a step of %d nodes in %d bytes", len(reply.Nodes), size)
	}
	return reply
}

// walkAll walks a whole subtree. After each step it calls the `between` callback, which may modify the tree.
func (k *kit) walkAll(q jute.WalkRequest, between func(jute.WalkReply)) (nodes []jute.WalkEntry, last jute.WalkReply) {
	k.Helper()
	for seen := int64(0); ; seen = last.Seen {
		last = k.step(&q)
		if last.Seen-seen > walkNodes {
			k.Fatalf("a step has looked at %d nodes", last.Seen-seen)
		}
		nodes = append(nodes, last.Nodes...)
		if q.Cursor = last.Cursor; q.Cursor == 0 {
			return nodes, last
		}
		between(last)
	}
}

func idle(jute.WalkReply) {}

func TestWalkInSteps(t *testing.T) {
	k := newKit(t)
	k.create("/ab", "", messages.PermAll)
	k.create("/a", "top", messages.PermAll)
	for i := range 3 * walkNodes {
		k.create(fmt.Sprintf("/a/%d", i), strings.Repeat("x", i%100), messages.PermAll)
	}
	deleted := 0
	nodes, last := k.walkAll(jute.WalkRequest{Path: "/a", Data: true}, func(r jute.WalkReply) { // delete the nodes already returned
		for _, n := range r.Nodes {
			if n.Path != "/a" {
				k.apply(&messages.DeleteTxn{Path: n.Path})
				deleted++
			}
		}
	})
	if len(nodes) != 3*walkNodes+1 || last.Seen != int64(len(nodes)) || deleted == 0 {
		t.Fatalf("%d nodes, %d seen, %d deleted", len(nodes), last.Seen, deleted)
	}
	for i, n := range nodes[1:] {
		if n.Path != fmt.Sprintf("/a/%d", i) || len(n.Data) != i%100 || n.Stat.DataLength != int32(i%100) {
			t.Fatalf("node %d is %+v", i, n)
		}
	}
	if r := k.step(&jute.WalkRequest{Path: "/a", Cursor: 12345}); !r.Lost {
		t.Fatalf("a cursor that isn't there gives %+v", r)
	}
}

func TestWalkSearchesLargeValuesInPieces(t *testing.T) {
	k := newKit(t)
	k.create("/a", "", messages.PermAll)
	filler := strings.Repeat("-", walkWork-3)
	k.create("/a/across", filler+"needle"+filler, messages.PermAll)
	k.create("/a/none", filler+filler+filler, messages.PermAll)
	k.create("/a/last", filler+filler+"needle", messages.PermAll)
	steps := 0
	nodes, last := k.walkAll(jute.WalkRequest{Path: "/a", Find: messages.Find{Value: []byte("needle")}}, func(jute.WalkReply) { steps++ })
	if len(nodes) != 2 || nodes[0].Path != "/a/across" || nodes[1].Path != "/a/last" || last.Seen != 4 || steps < 5 {
		t.Fatalf("%d steps, %d seen, nodes %+v", steps, last.Seen, nodes)
	}
}

func TestWalkKeepsToTheACLs(t *testing.T) {
	k := newKit(t)
	k.create("/a", "", messages.PermAll)
	k.create("/a/hidden", "secret", messages.PermWrite)
	k.create("/a/hidden/below", "secret", messages.PermAll)
	k.create("/a/open", "", messages.PermRead)
	nodes, last := k.walkAll(jute.WalkRequest{Path: "/a", Data: true, ACL: true}, idle)
	if len(nodes) != 3 || !nodes[1].Denied || nodes[1].Path != "/a/hidden" || nodes[1].Data != nil ||
		nodes[2].ACL[0].Perms != messages.PermRead {
		t.Fatalf("nodes %+v, last %+v", nodes, last)
	}
	if _, last = k.walkAll(jute.WalkRequest{Path: "/a", Usage: true, Most: 5}, idle); last.Usage.Total.Nodes != 2 || last.Usage.Denied != 1 {
		t.Fatalf("usage %+v", last.Usage)
	}
	q := jute.WalkRequest{Path: "/a/hidden"}
	if code, _ := k.ask(1, messages.OpWalk, q.Append(nil)); code != messages.ErrNoAuth {
		t.Fatalf("walking below a hidden node: %v", code)
	}
}

// A connection has a limited number of walks, which leave no cursors in the tree after it closes.
func TestWalksEndWithTheirConnection(t *testing.T) {
	k := newKit(t)
	for i := range 2 * walkNodes {
		k.create(fmt.Sprintf("/%d", i), "", messages.PermAll)
	}
	first := k.step(&jute.WalkRequest{Path: "/"})
	second := k.step(&jute.WalkRequest{Path: "/"})
	for range maxWalks - 2 {
		k.step(&jute.WalkRequest{Path: "/"})
	}
	if r := k.step(&jute.WalkRequest{Path: "/"}); !r.Lost || r.Cursor != 0 || r.Seen != 0 {
		t.Fatalf("a walk beyond the limit was not refused: cursor %d, %d seen", r.Cursor, r.Seen)
	}
	if r := k.step(&jute.WalkRequest{Path: "/", Cursor: first.Cursor}); r.Lost {
		t.Fatal("a new walk evicted a running one")
	}
	k.now = walkAbandoned
	if r := k.step(&jute.WalkRequest{Path: "/"}); r.Lost {
		t.Fatal("abandoned walks block a new one")
	}
	if r := k.step(&jute.WalkRequest{Path: "/", Cursor: second.Cursor}); !r.Lost {
		t.Fatal("the least recently used walk was kept")
	}
	k.f.ConnClosed(&messages.ConnClosed{Conn: 1})
	if k.f.tree.HasCursors() {
		t.Fatal("the tree has cursors left")
	}
}

func (k *kit) page(q jute.ChildrenPageRequest) (names []string, r jute.ChildrenPageReply) {
	k.Helper()
	code, d := k.ask(1, messages.OpChildrenPage, q.Append(nil))
	r = jute.DecodeChildrenPageReply(&d)
	if code != messages.ErrOK || d.Err() != nil || len(d.Rest()) > 0 {
		k.Fatalf("%v, %v, %d bytes left", code, d.Err(), len(d.Rest()))
	}
	for _, c := range r.Children {
		names = append(names, c.Name)
	}
	return names, r
}

func TestPagesOfChildren(t *testing.T) {
	for _, many := range []int{0, 3 * sortAtOnce} { // sorted immediately, and sorted in steps
		k := newKit(t)
		k.create("/a", "", messages.PermAll)
		for i := range many {
			k.create(fmt.Sprintf("/a/z%05d", many-i), "", messages.PermAll)
		}
		for _, name := range []string{"b2", "b1", "a", "b10", "b3", "c", "b"} {
			k.create("/a/"+name, name, messages.PermAll)
		}
		k.create("/a/b0", "hidden", messages.PermWrite)
		if many > 0 {
			if names, r := k.page(jute.ChildrenPageRequest{Path: "/a"}); len(names) > 0 || r.Sorted == 0 || r.Matching != -1 {
				t.Fatalf("before there is an order: %v, %+v", names, r)
			}
			if names, _ := k.page(jute.ChildrenPageRequest{Path: "/a", Now: true, Limit: 3}); len(names) != 3 {
				t.Fatalf("what there is now: %v", names)
			}
			for k.f.Sort() {
			}
		}
		for _, c := range []struct {
			q               jute.ChildrenPageRequest
			want            string
			first, matching int32
		}{
			{jute.ChildrenPageRequest{Limit: 3}, "a b b0", 0, int32(many + 8)},
			{jute.ChildrenPageRequest{Prefix: "b", Limit: 4}, "b b0 b1 b10", 0, 6},
			{jute.ChildrenPageRequest{Prefix: "b", After: "b10", Limit: 4}, "b2 b3", 4, 6},
			{jute.ChildrenPageRequest{Prefix: "b", After: "b11"}, "b2 b3", 4, 6},
			{jute.ChildrenPageRequest{Prefix: "b", Before: "b2", Limit: 2}, "b1 b10", 2, 6},
			{jute.ChildrenPageRequest{Prefix: "b", Before: "b0", Limit: 2}, "b", 0, 6},
			{jute.ChildrenPageRequest{Prefix: "b", After: "c"}, "", 6, 6},
			{jute.ChildrenPageRequest{Prefix: "x"}, "", 0, 0},
		} {
			c.q.Path = "/a"
			names, r := k.page(c.q)
			if strings.Join(names, " ") != c.want || r.First != c.first || r.Matching != c.matching {
				t.Errorf("%+v of %d: %v, first %d, matching %d", c.q, many, names, r.First, r.Matching)
			}
			if i := slices.Index(names, "b0"); i >= 0 && (!r.Children[i].Denied || r.Children[i].Stat != messages.Stat{}) {
				t.Errorf("a hidden node is %+v", r.Children[i])
			}
		}
		k.f.DropOrders(orderUnused)
		if k.f.tree.HasCursors() {
			t.Error("an order that nobody uses stays")
		}
	}
}

func TestPageOfWhatIsNotThere(t *testing.T) {
	k := newKit(t)
	q := jute.ChildrenPageRequest{Path: "/a"}
	if code, _ := k.ask(1, messages.OpChildrenPage, q.Append(nil)); code != messages.ErrNoNode {
		t.Errorf("a missing node: %v", code)
	}
	if code, _ := k.ask(1, messages.OpChildrenPage, bytes.Repeat([]byte{0xff}, 9)); code != messages.ErrMarshalling {
		t.Errorf("a malformed request: %v", code)
	}
}

// Whatever a client sends, it gets a complete reply and leaves no state behind.
func TestLargeTreeRequestsWithBadInput(t *testing.T) {
	k := newKit(t)
	for i := range sortAtOnce {
		k.create(fmt.Sprintf("/%d", i), strings.Repeat("x", i%50), messages.PermAll)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for _, valid := range []struct {
		op   messages.OpCode
		body []byte
	}{
		{messages.OpChildrenPage, (&jute.ChildrenPageRequest{Path: "/", Prefix: "1", After: "12", Before: "2", Now: true}).Append(nil)},
		{messages.OpWalk, (&jute.WalkRequest{Path: "/", Find: messages.Find{Name: "*1", Value: []byte("xx")}, Data: true}).Append(nil)},
		{messages.OpWalk, (&jute.WalkRequest{Path: "/", Usage: true, Depth: 1, Most: 3}).Append(nil)},
	} {
		for n := range valid.body {
			if code, _ := k.ask(1, valid.op, valid.body[:n]); code != messages.ErrMarshalling {
				t.Fatalf("%v cut after %d of %d bytes: %v", valid.op, n, len(valid.body), code)
			}
			for _, b := range []byte{0x80, byte(rng.Uint32())} {
				changed := bytes.Clone(valid.body)
				changed[n] = b
				_, _ = k.ask(1, valid.op, changed)
			}
		}
	}
	k.f.ConnClosed(&messages.ConnClosed{Conn: 1})
	k.f.DropOrders(orderUnused)
	if k.f.tree.HasCursors() {
		t.Error("the tree has cursors left")
	}
}
