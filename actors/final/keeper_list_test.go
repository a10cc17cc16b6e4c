package final

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

type listedNode struct {
	path              string
	ephemeral, secret bool
}

// listModel holds the nodes of a tree in the order of their creation.
type listModel []listedNode

func randomListModel(k *readsKit, r *rand.Rand) listModel {
	m := listModel{{path: "/t"}}
	k.create("/t", "", messages.PermAll)
	for _, i := range r.Perm(40) {
		parent := m[r.IntN(len(m))/3]
		if parent.ephemeral {
			continue
		}
		n := listedNode{fmt.Sprint(parent.path, "/", i), r.IntN(4) == 0, r.IntN(15) == 0}
		txn := &messages.CreateTxn{Path: n.path, Data: []byte(strings.Repeat(n.path, i%3*i*100)), ACL: messages.WorldACL(messages.PermAll)}
		if n.secret {
			txn.ACL = messages.WorldACL(messages.PermWrite)
		}
		if n.ephemeral {
			txn.Owner = 7
		} else if i%5 == 0 {
			txn.Owner = messages.ContainerOwner
		}
		k.apply(txn)
		m = append(m, n)
	}
	return m
}

// candidates returns the nodes that a listing reaches, in order and without its limit.
func (m listModel) candidates(q *jute.ListRequest, recursive, protected bool) (list []listedNode) {
	for queue := []string{string(q.Path)}; len(queue) > 0; queue = queue[1:] {
		for _, n := range m {
			if messages.ParentPath(n.path) != queue[0] || recursive && n.secret || messages.BaseName(n.path) <= q.StartAfter {
				continue
			}
			if recursive {
				queue = append(queue, n.path)
			}
			if q.Filter == jute.ListAll || n.ephemeral == (q.Filter == jute.ListEphemeral) || n.secret && protected {
				list = append(list, n)
			}
		}
	}
	if q.Version == jute.ListOrdered {
		slices.SortFunc(list, func(a, b listedNode) int { return strings.Compare(a.path, b.path) })
	}
	return list
}

func (m listModel) answer(k *readsKit, op messages.OpCode, q *jute.ListRequest) (want jute.ListReply, code messages.ErrCode) {
	if q.Recursive && (q.Watch || q.Version == jute.ListOrdered) {
		return want, messages.ErrBadArguments
	}
	if slices.ContainsFunc(m, func(n listedNode) bool { return n.secret && n.path == string(q.Path) }) {
		return want, messages.ErrNoAuth
	}
	protected := op == messages.OpFilteredListWithStats || q.Filter != jute.ListAll || q.WithStat || q.WithData
	nodes, prefix := m.candidates(q, q.Recursive || op == messages.OpListRecursive, protected), ""
	if (q.Limit > 0 || op == messages.OpListRecursive) && len(nodes) > int(q.Limit) {
		nodes, want.Truncated = nodes[:q.Limit], op == messages.OpListWithOptions
	}
	if want.Names = []string{}; op != messages.OpListRecursive {
		parent, _ := k.f.tree.Lookup(q.Path)
		want.Stat, prefix = parent.Stat(), string(q.Path)+"/"
	}
	for _, n := range nodes {
		if n.secret && protected {
			return jute.ListReply{}, messages.ErrNoAuth
		}
		stored, _ := k.f.tree.LookupString(n.path)
		want.Names = append(want.Names, strings.TrimPrefix(n.path, prefix))
		if q.WithStat {
			want.Stats = append(want.Stats, stored.Stat())
		}
		if q.WithData {
			want.Data = append(want.Data, stored.Data())
		}
	}
	return want, messages.ErrOK
}

func TestListingsAgreeWithModel(t *testing.T) {
	ops := []messages.OpCode{
		messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive,
		messages.OpListWithOptions, messages.OpListWithOptions,
	}
	for seed := range uint64(6) {
		k, r := newReadsKit(t), rand.New(rand.NewPCG(seed, 1))
		m := randomListModel(k, r)
		for range 100 {
			op := ops[r.IntN(len(ops))]
			q := jute.ListRequest{
				Version: 1 + r.Int32N(2), Path: []byte(m[r.IntN(len(m))/4].path), Watch: r.IntN(4) == 0, Filter: jute.ListFilter(r.IntN(4) % 3),
				WithStat: r.IntN(3) == 0, WithData: r.IntN(3) == 0, Recursive: r.IntN(3) == 0, Limit: r.Uint32N(3) * r.Uint32N(9),
				StartAfter: "2"[:r.IntN(2)],
			}
			d := jute.NewDecoder(q.Append(nil, op))
			q = jute.DecodeListRequest(&d, op) // without the fields that the operation lacks
			want, wantCode := m.answer(k, op, &q)
			alone, code := k.list(op, q)
			part := k.multi(jute.MultiOp{Op: op, Record: q}, jute.MultiOp{Op: op, Record: q})[1]
			if code != wantCode || part.Err != wantCode || !reflect.DeepEqual(alone, want) || !reflect.DeepEqual(part.ListReply, want) {
				t.Fatalf("seed %d, %v %+v: got %v %v alone and %v %v in a multiRead, want %v %v, with the same details", seed, op, q,
					code, alone.Names, part.Err, part.Names, wantCode, want.Names)
			}
		}
	}
}

func TestInvalidListings(t *testing.T) {
	k := newReadsKit(t)
	for want, requests := range map[messages.ErrCode][]jute.ListRequest{
		messages.ErrUnimplemented: {{Version: 0, Path: []byte("/")}, {Version: 3, Path: []byte("/")}},
		messages.ErrMarshalling:   {{Version: 1}},
		messages.ErrNoNode:        {{Version: 1, Path: []byte("/a")}, {Version: 2, Path: []byte("a")}},
		messages.ErrBadArguments:  {{Version: 1, Path: []byte("/"), Filter: 3}, {Version: 2, Path: []byte("/"), Shuffle: true}},
	} {
		for _, q := range requests {
			if _, code := k.list(messages.OpListWithOptions, q); code != want {
				t.Errorf("%+v: got %v, want %v", q, code, want)
			}
		}
	}
}

func TestRecursiveListingOfRoot(t *testing.T) {
	k := newReadsKit(t)
	reply, _ := k.list(messages.OpListRecursive, jute.ListRequest{Path: []byte("/"), Limit: 3})
	k.want(reply.Names, []string{"/keeper", "/zookeeper", "/keeper/api_version"})
}

// newWideKit returns a kit whose node /a has too many children to be sorted within one request.
func newWideKit(t *testing.T) *readsKit {
	t.Helper()
	k := newReadsKit(t)
	k.create("/a", "", messages.PermAll)
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(2 * sortAtOnce) {
		k.create(fmt.Sprintf("/a/%04d", i), "", messages.PermAll)
	}
	return k
}

func TestShuffledListing(t *testing.T) {
	k := newWideKit(t)
	q := jute.ListRequest{Version: 1, Path: []byte("/a"), Shuffle: true, Limit: 10, WithStat: true}
	first, _ := k.list(messages.OpListWithOptions, q)
	second, _ := k.list(messages.OpListWithOptions, q)
	if len(first.Names) != 10 || !first.Truncated || slices.Contains(first.Names, second.Names[0]) {
		t.Errorf("got %v and %v, want two different samples of 10", first.Names, second.Names)
	}
	for i, name := range first.Names {
		n, _ := k.f.tree.LookupString("/a/" + name)
		k.want(first.Stats[i], n.Stat())
	}
	q.Limit = 0
	all, _ := k.list(messages.OpListWithOptions, q)
	k.want([]any{len(slices.Compact(slices.Sorted(slices.Values(all.Names)))), all.Truncated}, []any{2 * sortAtOnce, false})
}

var pageOfWideNode = jute.ListRequest{Version: 2, Path: []byte("/a"), StartAfter: "0099", Limit: 2}

func TestOrderedListingWaitsForSort(t *testing.T) {
	k := newWideKit(t)
	k.send(messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{{Op: messages.OpListWithOptions, Record: pageOfWideNode}}))
	k.send(messages.OpWhoAmI, nil)
	if code, _ := k.ask(2, messages.OpWhoAmI, nil); code != messages.ErrOK {
		t.Fatalf("another client got %v", code)
	}
	k.apply(&messages.DeleteTxn{Path: "/a/0100"})
	for k.f.Sort() {
		k.f.Resume(2 * orderUnused)
		k.f.DropOrders(2 * orderUnused)
		k.want(len(k.replies()), 0)
	}
	k.f.Resume(2 * orderUnused)
	got := k.replies()
	if len(got) != 2 || k.f.scheduler.held+len(k.f.scheduler.awaiting) != 0 {
		t.Fatalf("%d replies, %d requests held", len(got), k.f.scheduler.held)
	}
	k.want(jute.DecodeKeeperReadResults(&got[0].Decoder)[0].Names, []string{"0101", "0102"})

	for _, q := range []jute.ListRequest{pageOfWideNode, {Version: 1, Path: []byte("/a"), Limit: 2}} {
		before := k.f.conns.byID[1].flow.cost
		reply, _ := k.list(messages.OpListWithOptions, q)
		if cost := k.f.conns.byID[1].flow.cost - before; len(reply.Names) != 2 || !reply.Truncated || cost > 500 {
			t.Errorf("%+v: got %v at a cost of %d, want 2 names and a cost that is independent of the node's size", q, reply.Names, cost)
		}
	}
}

func TestOrderedListingPrecedesWriteOfItsClient(t *testing.T) {
	k := newWideKit(t)
	k.send(messages.OpListWithOptions, pageOfWideNode.Append(nil, messages.OpListWithOptions))
	k.deliver(messages.Delivery{
		Request:  messages.Request{Conn: 1, Op: messages.OpDelete},
		Proposal: &messages.Proposal{Header: messages.TxnHeader{Zxid: k.zxid + 1}, Body: &messages.DeleteTxn{Path: "/a/0100"}},
	})
	got := k.replies()
	if len(got) != 2 || len(k.f.scheduler.awaiting) != 0 {
		t.Fatalf("%d replies, %d connections waiting", len(got), len(k.f.scheduler.awaiting))
	}
	reply := jute.DecodeListReply(&got[0].Decoder, messages.OpListWithOptions)
	k.want([]any{reply.Names, reply.Truncated}, []any{[]string{"0100", "0101"}, true})
}

func TestPartsOfRequestShareOneBudget(t *testing.T) {
	k := newWideKit(t)
	r := messages.Request{Conn: 1, Op: messages.OpMultiRead, Keeper: true}
	s := k.f.reader.beginReading(k.f.conns.of(&r), &r, 1<<20)
	s.work = 3 * sortAtOnce * visitWork // enough for one scan
	q := jute.ListRequest{Path: []byte("/a"), Filter: jute.ListEphemeral}
	k.want(s.read(messages.OpFilteredList, &q), messages.ErrOK)
	k.want(s.read(messages.OpFilteredList, &q), messages.ErrBadArguments)
	k.want(k.logged, []error{errTooManyVisits})
}
