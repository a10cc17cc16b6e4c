package tests_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const guarded = "/app/dir/secret"

func keeperWrite(op messages.OpCode, path string) jute.MultiOp {
	switch op {
	case messages.OpCreateIfNotExists:
		return jute.MultiOp{Op: op, Record: jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}}
	case messages.OpRemoveRecursive:
		return jute.MultiOp{Op: op, Record: jute.RemoveRecursiveRequest{Path: path, Limit: 100}}
	}
	return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: -1}}
}

// keeperRequest is an encoded request.
type keeperRequest struct {
	op   messages.OpCode
	body []byte
}

func writeOf(op messages.OpCode, path string) keeperRequest {
	const headerSize = 9
	multi := jute.AppendMulti(nil, []jute.MultiOp{keeperWrite(op, path)})
	return keeperRequest{op, multi[headerSize : len(multi)-headerSize]}
}

func listingOf(op messages.OpCode, path string, r jute.ListRequest) keeperRequest {
	r.Version, r.Path, r.Limit = jute.ListUnordered, []byte(path), 100
	return keeperRequest{op, r.Append(nil, op)}
}

func (r keeperRequest) inMulti() keeperRequest {
	body := jute.AppendMultiEnd(append(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: r.op, Err: -1}), r.body...))
	if r.op.IsWrite() {
		return keeperRequest{messages.OpMulti, body}
	}
	return keeperRequest{messages.OpMultiRead, body}
}

// succeeds sends the request on a new connection.
func (r keeperRequest) succeeds(s *stagetest.Server) bool {
	reply, ok := s.Connect().Do(r.op, r.body)
	if ok && reply.Err == messages.ErrOK && r.op == messages.OpMulti {
		d := jute.NewDecoder(reply.Body)
		return jute.DecodeMultiResults(&d)[0].Op != messages.OpError
	}
	return ok && reply.Err == messages.ErrOK
}

// touchesGuarded is a rule that knows only ZooKeeper's operations. It permits the creation of the guarded node itself.
func touchesGuarded(i *custom.Item) bool {
	switch i.Op() {
	case messages.OpGetData, messages.OpExists, messages.OpGetChildren:
		return messages.HasPathPrefix(i.Path(), guarded)
	case messages.OpMultiRead:
		d := jute.NewDecoder(i.Request().Body)
		return slices.ContainsFunc(jute.DecodeMulti(&d, true), func(p jute.MultiOp) bool {
			return messages.HasPathPrefix(string(p.Record.(jute.PathWatch).Path), guarded)
		})
	case messages.OpCreate, messages.OpDelete, messages.OpMulti:
		return slices.ContainsFunc(i.Changes(), func(c custom.Change) bool {
			return c.Op == messages.OpDelete && c.Path == guarded+"/key" || c.Op == messages.OpCreate && c.Path == guarded+"/new"
		})
	}
	return false
}

func keeperServer(t *testing.T, spec custom.Spec, rejects func(*custom.Item) bool) *stagetest.Server {
	t.Helper()
	spec.ID = "guard"
	spec.New = func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if rejects(&batch[i]) {
					batch[i].Reject(messages.ErrNoAuth, "guarded")
				}
			}
			return batch
		}), nil
	}
	s := stagetest.New(t, stagetest.Options{KeeperCompatible: true}, spec)
	c := s.Connect()
	large := strings.Repeat("v", 20<<10) // a reply refers to a value of this size instead of copying it
	for _, path := range []string{"/app", "/app/dir", guarded, guarded + "/key", "/open", "/open/a", "/open/a/b"} {
		if code := c.Create(path, large); code != messages.ErrOK {
			t.Fatalf("create %s: %v", path, code)
		}
	}
	return s
}

func TestKeeperOperationsDoNotBypassRules(t *testing.T) {
	writes := []keeperRequest{
		writeOf(messages.OpCreateIfNotExists, guarded+"/new"), writeOf(messages.OpTryRemove, guarded+"/key"),
		writeOf(messages.OpRemoveRecursive, guarded+"/key"), writeOf(messages.OpRemoveRecursive, guarded),
		writeOf(messages.OpRemoveRecursive, "/app"),
	}
	reads := []keeperRequest{
		listingOf(messages.OpFilteredList, guarded, jute.ListRequest{}),
		listingOf(messages.OpListWithOptions, guarded, jute.ListRequest{}),
		listingOf(messages.OpFilteredListWithStats, "/app/dir", jute.ListRequest{WithData: true}),
		listingOf(messages.OpFilteredListWithStats, "/app/dir", jute.ListRequest{WithStat: true}),
		listingOf(messages.OpListRecursive, "/", jute.ListRequest{}),
		listingOf(messages.OpListWithOptions, "/app", jute.ListRequest{Recursive: true}),
		{messages.OpExists, (&jute.PathWatch{Path: []byte(guarded)}).Append(nil)},
	}
	filters := map[string]custom.Filter{
		"all":  {},
		"path": {Paths: []string{guarded}},
		"operations": {Paths: []string{guarded}, Ops: []messages.OpCode{
			messages.OpCreate, messages.OpDelete, messages.OpGetData, messages.OpExists, messages.OpGetChildren,
		}},
	}
	for place, forbidden := range map[stage.Place][]keeperRequest{
		custom.BeforeRequest: slices.Concat(writes, reads), custom.BeforePrep: writes, custom.BeforeProposal: writes, custom.BeforeReply: reads,
	} {
		for name, filter := range filters {
			t.Run(fmt.Sprint(place, "/", name), func(t *testing.T) {
				s := keeperServer(t, custom.Spec{Place: place, Filter: func(custom.Settings) custom.Filter { return filter }}, touchesGuarded)
				for i, r := range forbidden {
					if r.succeeds(s) || r.inMulti().succeeds(s) {
						t.Errorf("request %d (%v) bypassed the rule", i, r.op)
					}
				}
				permitted := []keeperRequest{
					listingOf(messages.OpFilteredList, "/app/dir", jute.ListRequest{}), writeOf(messages.OpCreateIfNotExists, "/open/leaf"),
					writeOf(messages.OpRemoveRecursive, "/open/leaf"), writeOf(messages.OpTryRemove, "/open/none"),
				}
				if name != "all" || place == custom.BeforeProposal || place == custom.BeforeReply {
					permitted = append(permitted, listingOf(messages.OpFilteredListWithStats, "/open", jute.ListRequest{WithData: true}),
						listingOf(messages.OpListRecursive, "/open", jute.ListRequest{}), writeOf(messages.OpRemoveRecursive, "/open"))
				}
				for i, r := range permitted {
					if !r.succeeds(s) || !r.inMulti().succeeds(s) {
						t.Errorf("permitted request %d (%v) failed", i, r.op)
					}
				}
			})
		}
	}
}

func TestSubtreesThatAStageCannotCheck(t *testing.T) {
	removal, listing := writeOf(messages.OpRemoveRecursive, "/open"), listingOf(messages.OpListRecursive, "/open", jute.ListRequest{})
	c := keeperServer(t, custom.Spec{Place: custom.BeforeRequest}, touchesGuarded).Connect()
	if reply, _ := c.Do(removal.op, removal.body); reply.Err != messages.ErrNotEmpty {
		t.Errorf("the removal returned %v, want ErrNotEmpty", reply.Err)
	}
	reply, _ := c.Do(listing.op, listing.body)
	if reply.Err != messages.ErrNoAuth || reply.Rejection == nil || !strings.Contains(reply.Rejection.Reason, "Spec.Subtrees") {
		t.Errorf("the listing returned %v with the rejection %+v", reply.Err, reply.Rejection)
	}

	s := keeperServer(t, custom.Spec{Place: custom.BeforeRequest, Subtrees: true}, func(i *custom.Item) bool {
		return slices.ContainsFunc(i.Accesses(), func(a custom.Access) bool { return a.Path == "/app" && a.Scope == custom.ScopeSubtree })
	})
	if !listing.succeeds(s) || !removal.succeeds(s) {
		t.Error("a stage that declares Subtrees still limits requests")
	}
	if writeOf(messages.OpRemoveRecursive, "/app").inMulti().succeeds(s) {
		t.Error("Item.Accesses lacks the root of a removal")
	}
}

// A stage that asserts the type of a transaction from Item.Op must not panic.
func TestKeeperWritesMatchTheirTransactions(t *testing.T) {
	var mu sync.Mutex
	var last string
	s := keeperServer(t, custom.Spec{Place: custom.BeforeProposal}, func(i *custom.Item) bool {
		mu.Lock()
		defer mu.Unlock()
		last = fmt.Sprint(i.Op(), "=", i.Txn().Header.Op)
		for _, c := range custom.RequestChanges(i) {
			last += fmt.Sprint(" ", c.Op, ":", c.Path)
		}
		return false
	})
	mixed := jute.AppendMulti(nil, []jute.MultiOp{
		keeperWrite(messages.OpCreateIfNotExists, "/app"), keeperWrite(messages.OpRemoveRecursive, guarded),
		keeperWrite(messages.OpCreateIfNotExists, "/made"),
	})
	for _, c := range []struct {
		request keeperRequest
		want    string
	}{
		{writeOf(messages.OpCreateIfNotExists, "/x"), "create=create create:/x"},
		{writeOf(messages.OpCreateIfNotExists, "/x"), "multi=multi check:/x"},
		{writeOf(messages.OpTryRemove, "/x"), "delete=delete delete:/x"},
		{writeOf(messages.OpCheckNotExists, "/x"), "multi=multi check:/x"},
		{writeOf(messages.OpRemoveRecursive, "/open"), "multi=multi delete:/open/a/b delete:/open/a delete:/open"},
		{keeperRequest{messages.OpMulti, mixed}, "multi=multi check:/app delete:" + guarded + "/key delete:" + guarded + " create:/made"},
	} {
		ok := c.request.succeeds(s)
		mu.Lock()
		if !ok || last != c.want {
			t.Errorf("%v succeeded: %v; the stage received %q, want %q", c.request.op, ok, last, c.want)
		}
		mu.Unlock()
	}
}
