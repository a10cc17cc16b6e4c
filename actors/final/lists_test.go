package final

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// listTest is a final processor and the direct readers of the same tree.
type listTest struct {
	t      *testing.T
	f      *Processor
	direct *DirectReads
	conn   messages.ConnID
}

func newListTest(t *testing.T) *listTest {
	rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: actortest.NewSteps()})
	shared := tree.NewShared(tree.New())
	l := &listTest{t: t, direct: NewDirectReads(shared, actortest.Auth(t), rt)}
	l.f = New(shared.Own(), actortest.Auth(t), rt.Metrics, func(messages.ConnID) bool { return true })
	l.f.reader.lists = l.direct.lists
	return l
}

const listOwner messages.SessionID = 7

// apply applies one body as a transaction, or several as a multi.
func (l *listTest) apply(bodies ...messages.TxnBody) {
	l.t.Helper()
	p := &messages.Proposal{Header: messages.TxnHeader{Zxid: l.f.tree.LastZxid() + 1, Session: listOwner}, Body: bodies[0]}
	if len(bodies) > 1 {
		multi := &messages.MultiTxn{}
		for _, body := range bodies {
			multi.Ops = append(multi.Ops, messages.MultiOp{Body: body})
		}
		p.Body = multi
	}
	if _, err := l.f.Deliver([]messages.Delivery{{Proposal: p}}, 0); err != nil {
		l.t.Fatal(err)
	}
}

func createTxn(path string) *messages.CreateTxn {
	return &messages.CreateTxn{Path: path, ACL: messages.WorldACL(messages.PermAll)}
}

func deleteTxn(path string) *messages.DeleteTxn { return &messages.DeleteTxn{Path: path} }

func (l *listTest) fill(path string, children, length int) {
	l.apply(createTxn(path))
	for i := range children {
		l.apply(createTxn(fmt.Sprintf("%s/%0*d", path, length, i)))
	}
}

// read sends a request from a new connection, to the direct readers or to the final processor.
func (l *listTest) read(direct bool, op messages.OpCode, path string, ids ...messages.Identity) messages.Output {
	l.t.Helper()
	l.conn++
	q := jute.PathWatch{Path: []byte(path)}
	r := messages.Request{Conn: l.conn, Op: op, Body: q.Append(nil), Identities: ids}
	if op == messages.OpMultiRead {
		r.Body = jute.AppendMulti(nil, []jute.MultiOp{{Op: messages.OpGetChildren, Record: q}})
	}
	if direct {
		_, out := l.direct.Answer([]messages.Request{r}, func() bool { return true })
		return out
	}
	l.f.Flush()
	if _, err := l.f.Deliver([]messages.Delivery{{Request: r}}, 0); err != nil {
		l.t.Fatal(err)
	}
	return *l.f.Flush()[0].Msg.(*messages.Output)
}

// wantCurrent checks that both read paths return the children that the tree has.
func (l *listTest) wantCurrent(when, path string) {
	l.t.Helper()
	n, _ := l.f.tree.LookupString(path)
	for _, direct := range []bool{true, false} {
		out := l.read(direct, messages.OpGetChildren, path)
		d := jute.NewDecoder(out.Join()[20:])
		if got, want := d.Strings(), n.AppendChildren(nil); !slices.Equal(got, want) {
			l.t.Errorf("%s, direct %v: the children are %.3q, want %.3q", when, direct, got, want)
		}
	}
}

func TestLongListsAreEncodedOnce(t *testing.T) {
	for _, shape := range []struct{ children, length int }{{2, 10_000}, {200, 600}, {2100, 4}} {
		l := newListTest(t)
		for node := range 10 {
			l.fill(fmt.Sprint("/n", node), shape.children, shape.length)
		}
		first := map[int]*byte{}
		for i, op := range []messages.OpCode{
			messages.OpGetChildren, messages.OpGetChildren, messages.OpGetChildren2, messages.OpGetChildren2, messages.OpMultiRead,
		} {
			for node := range 10 {
				out := l.read(i%2 == 1, op, fmt.Sprint("/n", node))
				if len(out.Pieces) != 1 || len(out.Frames) > 200 {
					t.Fatalf("%+v, %v: the reply has %d pieces and %d bytes of its own", shape, op, len(out.Pieces), len(out.Frames))
				}
				if i == 0 {
					first[node] = &out.Pieces[0].Data[0]
				} else if first[node] != &out.Pieces[0].Data[0] {
					t.Fatalf("%+v, %v: the list was encoded again", shape, op)
				}
			}
			l.apply(&messages.SetDataTxn{Path: "/n0", Version: int32(i + 1)}) // does not change the list
		}
	}
}

func TestCachedListsAreNeverStale(t *testing.T) {
	for _, length := range []int{10, cacheAbove, lendAbove} {
		l := newListTest(t)
		child := func(name string) string { return "/p/" + strings.Repeat(name, length) }
		ephemeral := createTxn(child("e"))
		ephemeral.Owner = messages.Owner(listOwner)
		for _, step := range []struct {
			name   string
			bodies []messages.TxnBody
		}{
			{"a multi creates the node and a child", []messages.TxnBody{createTxn("/p"), createTxn(child("a"))}},
			{"a multi replaces the node", []messages.TxnBody{deleteTxn(child("a")), deleteTxn("/p"), createTxn("/p"), createTxn(child("b"))}},
			{"a multi replaces a child", []messages.TxnBody{deleteTxn(child("b")), createTxn(child("c"))}},
			{"a child is created", []messages.TxnBody{createTxn(child("d"))}},
			{"a child is deleted", []messages.TxnBody{deleteTxn(child("c"))}},
			{"a session opens", []messages.TxnBody{&messages.CreateSessionTxn{Timeout: 1, Password: make([]byte, messages.PasswordLength)}}},
			{"an ephemeral is created", []messages.TxnBody{ephemeral}},
			{"the session closes", []messages.TxnBody{&messages.CloseSessionTxn{Paths: []string{child("e")}}}},
			{"a second node gets the same pzxid", []messages.TxnBody{createTxn(child("f")), createTxn("/q"), createTxn("/q" + child("g")[2:])}},
		} {
			l.apply(step.bodies...)
			l.wantCurrent(step.name, "/p")
		}
		l.wantCurrent("the second node", "/q")
	}
}

func TestCachedListsRespectTheACL(t *testing.T) {
	l := newListTest(t)
	l.fill("/p", 100, 600)
	l.wantCurrent("with an open ACL", "/p")
	ann := messages.Identity{Scheme: "digest", ID: "ann:hash"}
	l.apply(&messages.SetACLTxn{Path: "/p", ACL: []messages.ACL{{Perms: messages.PermAll, ID: ann}}, Version: 1})
	for _, direct := range []bool{true, false} {
		if out := l.read(direct, messages.OpGetChildren, "/p", ann); len(out.Pieces) != 1 {
			t.Errorf("direct %v: a permitted reader got no list", direct)
		}
		if out := l.read(direct, messages.OpGetChildren, "/p"); len(out.Join()) != 20 {
			t.Errorf("direct %v: a reader without permission got %d bytes", direct, len(out.Join()))
		}
	}
}

func TestListCacheIsBounded(t *testing.T) {
	const capacity = 100_000
	l := newListTest(t)
	cache := l.f.reader.lists
	cache.setCapacity(capacity)
	l.fill("/hot", 2, 10_000)
	hot := l.read(false, messages.OpGetChildren, "/hot")
	for i := range 20 {
		l.fill(fmt.Sprint("/n", i), 2, 10_000)
		l.wantCurrent("a new node", fmt.Sprint("/n", i))
		again := l.read(false, messages.OpGetChildren, "/hot")
		if size := cache.size.Load(); size > capacity || &again.Pieces[0].Data[0] != &hot.Pieces[0].Data[0] {
			t.Fatalf("the cache has %d bytes, or has evicted the list that was used last", size)
		}
	}
	cache.dropUnused()
	l.wantCurrent("between two cleanups", "/hot")
	if cache.dropUnused(); len(cache.byNode) != 1 {
		t.Errorf("%d lists are cached, want only the one in use", len(cache.byNode))
	}
	if cache.dropUnused(); !cache.empty() {
		t.Error("an unused list is still cached")
	}
}
