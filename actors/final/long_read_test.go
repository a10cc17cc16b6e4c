package final

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	longChildren = sortAtOnce + 1
	longSession  = 7
	testStepSize = 4
)

// newLongKit returns a kit whose node /a has many children, each with an ephemeral child.
func newLongKit(t *testing.T) *readsKit {
	k := newReadsKit(t)
	k.create("/a", "", messages.PermAll)
	k.create("/other", "", messages.PermAll)
	for i := range uint32(longChildren) {
		path := fmt.Sprintf("/a/%08x", i*0x9e3779b1)
		k.create(path, strings.Repeat(path, 10), messages.PermAll)
		k.apply(&messages.CreateTxn{Path: path + "/e", ACL: messages.WorldACL(messages.PermAll), Owner: longSession})
	}
	k.f.stepSize = testStepSize
	return k
}

func listRequest(q jute.ListRequest) messages.Request {
	q.Path, q.Version = []byte("/a"), max(q.Version, jute.ListUnordered)
	return messages.Request{Op: messages.OpListWithOptions, Body: q.Append(nil, messages.OpListWithOptions), Keeper: true}
}

func (k *readsKit) sendOn(conn messages.ConnID, r messages.Request) {
	r.Conn, r.Session = conn, longSession
	k.deliver(messages.Delivery{Request: r})
}

// stepUntilReply continues the long reads until one has finished. It calls between after each earlier step.
func (k *readsKit) stepUntilReply(between func()) (got []readReply, steps int) {
	for got = k.replies(); len(got) == 0; steps++ {
		k.f.scheduler.stepLongRead(0)
		if got = k.replies(); len(got) == 0 {
			between()
		}
	}
	return got, steps
}

func setDelivery(conn messages.ConnID, path string) *messages.Delivery {
	return &messages.Delivery{Request: messages.Request{Conn: conn}, Proposal: &messages.Proposal{Body: &messages.SetDataTxn{Path: path}}}
}

func TestLongReadsTakeSmallStepsAndKeepTheirResult(t *testing.T) {
	list := jute.PathWatch{Path: []byte("/a")}
	get := jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/a/00000000")}}
	parts := jute.AppendMulti(nil, append([]jute.MultiOp{{Op: messages.OpGetChildren, Record: list}},
		slices.Repeat([]jute.MultiOp{get}, longChildren)...))
	k := newLongKit(t)
	k.sendOn(1, messages.Request{Op: messages.OpChildrenPage, Body: (&jute.ChildrenPageRequest{Path: "/a"}).Append(nil)})
	for k.replies(); k.f.Sort(); {
	}
	for _, c := range []struct {
		name    string
		request messages.Request
		work    int // at least, per child
	}{
		{"children", messages.Request{Op: messages.OpGetChildren2, Body: list.Append(nil)}, 12},
		{"multiRead", messages.Request{Op: messages.OpMultiRead, Body: parts}, partWork},
		{"Keeper's multiRead", messages.Request{Op: messages.OpMultiRead, Body: parts, Keeper: true}, partWork},
		{"no match", listRequest(jute.ListRequest{Filter: jute.ListEphemeral}), visitWork},
		{"details", listRequest(jute.ListRequest{WithStat: true, WithData: true}), 2*visitWork + 190},
		{"limited", listRequest(jute.ListRequest{Limit: longChildren - 1}), 2 * visitWork},
		{"ordered", listRequest(jute.ListRequest{Version: jute.ListOrdered}), 2 * visitWork},
		{"shuffled", listRequest(jute.ListRequest{Shuffle: true}), 12 * visitWork},
		{"recursive", listRequest(jute.ListRequest{Recursive: true}), 8 * visitWork},
		{"count", messages.Request{Op: messages.OpGetAllChildrenNumber, Body: jute.AppendString(nil, "/a")}, visitWork},
		{"ephemerals", messages.Request{Op: messages.OpGetEphemerals, Body: jute.AppendString(nil, "/")}, 2 * sortStepWork},
	} {
		k.f.stepSize, k.f.reader.shuffles = 0, 0
		k.sendOn(1, c.request)
		want := k.replies()[0]
		k.f.stepSize, k.f.reader.shuffles, k.f.reader.lists = testStepSize, 0, newListCache()
		k.sendOn(1, c.request)
		guarded := false
		got, steps := k.stepUntilReply(func() {
			k.sendOn(2, messages.Request{Op: messages.OpGetChildren, Body: (&jute.PathWatch{Path: []byte("/")}).Append(nil)})
			k.want(len(k.replies()), 1)
			k.f.conns.byID[2].flow.cost = 0
			guarded = k.f.scheduler.blocked(setDelivery(0, "/a/00000000"))
			k.f.scheduler.blocked(&messages.Delivery{})
		})
		if want.ReplyHeader.Err != messages.ErrOK || !bytes.Equal(got[0].Rest(), want.Rest()) || !guarded {
			t.Errorf("%s: code %v, %d bytes in steps and %d without; writes wait: %v", c.name, want.ReplyHeader.Err,
				len(got[0].Rest()), len(want.Rest()), guarded)
		}
		if perStep := longChildren * c.work / max(steps, 1); perStep > testStepSize*operationWork*3/2 {
			t.Errorf("%s: %d steps with %d units of work each", c.name, steps, perStep)
		}
	}
}

func TestScopeOfALongRead(t *testing.T) {
	for paths, want := range map[string]string{
		"/a/b": "/a/b", "/a/b /a/b/c": "/a/b", "/a/b /a/bc": "/a", "/a /b": "/", "/a a": "/", "a": "/", "/zookeeper/quota": "/", "/keeper": "/",
	} {
		var l longRead
		for path := range strings.FieldsSeq(paths) {
			l.widen(path)
		}
		if l.scope != want {
			t.Errorf("the scope of %s is %s, want %s", paths, l.scope, want)
		}
	}
	l := longRead{scope: "/a"}
	for path, want := range map[string]bool{"/a": true, "/a/b/c": true, "/ab": false, "/": false} {
		for _, body := range []messages.TxnBody{
			&messages.CreateTxn{Path: path}, &messages.SetACLTxn{Path: path}, &messages.CloseSessionTxn{Paths: []string{"/x", path}},
			&messages.MultiTxn{Ops: []messages.MultiOp{{Op: messages.OpCheck}, {Body: &messages.DeleteTxn{Path: path}}}},
		} {
			if l.changedBy(body) != want {
				t.Errorf("%T of %s: want a conflict: %v", body, path, want)
			}
		}
	}
}

func TestLongReadsTakeTurns(t *testing.T) {
	k := newLongKit(t)
	k.sendOn(1, listRequest(jute.ListRequest{Recursive: true}))
	const herd = 2 * maxActiveReads
	for i := range messages.ConnID(herd) {
		k.sendOn(2+i, listRequest(jute.ListRequest{}))
	}
	// The shorter listing passes, and all its clients are answered from one encoding.
	got, _ := k.stepUntilReply(func() {})
	k.want([]int{len(got), len(k.f.scheduler.long.queue), k.f.scheduler.held}, []int{herd, 1, 1})

	k.f.panicked = func(_ *messages.Request, reason any) { t.Errorf("a cancellation was reported as a panic: %v", reason) }
	k.f.ConnClosed(&messages.ConnClosed{Conn: 1})
	k.f.scheduler.stepLongRead(0)
	k.want([]int{len(k.replies()), len(k.f.scheduler.long.queue), k.f.scheduler.held}, []int{0, 0, 0})
}

func TestLongReadsDoNotStarveAWrite(t *testing.T) {
	k := newLongKit(t)
	for conn, first := messages.ConnID(0), true; conn < 10; first = false {
		for len(k.f.scheduler.long.queue) < 3 {
			conn++
			k.sendOn(conn, listRequest(jute.ListRequest{Limit: 500 + uint32(conn)*100}))
		}
		if !first && !k.f.scheduler.blocked(setDelivery(0, "/a")) {
			return
		}
		k.f.scheduler.stepLongRead(0)
		k.replies()
	}
	t.Error("the write waits for reads that arrived long after it")
}

func TestOrderedListingBeforeAWriteScansInSteps(t *testing.T) {
	k := newLongKit(t)
	k.sendOn(1, listRequest(jute.ListRequest{Version: jute.ListOrdered, Limit: chunkItems + 1}))
	got, steps := k.stepUntilReply(func() { k.want(k.f.scheduler.blocked(setDelivery(1, "/other")), true) })
	n, _ := k.f.tree.LookupString("/a")
	want := slices.Sorted(slices.Values(n.AppendChildren(nil)))[:chunkItems+1]
	k.want(jute.DecodeListReply(&got[0].Decoder, messages.OpListWithOptions).Names, want)
	k.want([]bool{steps > longChildren/4, k.f.scheduler.blocked(setDelivery(1, "/other"))}, []bool{true, false})
}

// A value that the collector loses would reach the client without passing the stage that masks it.
func TestLongReadKeepsItsValuesAcrossOtherReplies(t *testing.T) {
	k := newLongKit(t)
	k.f.replies.values = &replyvalues.Collector{Contains: func(string) bool { return true }}
	k.sendOn(1, listRequest(jute.ListRequest{WithData: true}))
	k.stepUntilReply(func() { _, _ = k.ask(2, messages.OpGetData, (&jute.PathWatch{Path: []byte("/other")}).Append(nil)) })
	k.f.replies.values.End(&messages.Output{Frames: make([]byte, 4)}, 0)
	k.want(len(k.f.replies.values.Take().Values), longChildren)
}

func TestListingIsLongByItsBytesUntilItIsCached(t *testing.T) {
	k := newReadsKit(t)
	k.f.stepSize = engine.DefaultStepSize
	r := messages.Request{Op: messages.OpGetChildren, Body: (&jute.PathWatch{Path: []byte("/a")}).Append(nil)}
	k.create("/a", "", messages.PermAll)
	for _, letter := range []string{"x", "y"} {
		k.want(k.f.scheduler.estimator.isLong(&r, true), false)
		k.create("/a/"+strings.Repeat(letter, k.f.scheduler.estimator.maxShortWork()/2), "", messages.PermAll)
	}
	k.want(k.f.scheduler.estimator.isLong(&r, true), true)
	k.sendOn(1, r)
	k.stepUntilReply(func() {})
	k.want(k.f.scheduler.estimator.isLong(&r, true), false)
}
