package custom

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestEveryOperationHasItsAccessesClassified(t *testing.T) {
	for _, op := range messages.OpCodes() {
		if _, known := requestAccesses(&messages.Request{Op: op}); !known {
			t.Errorf("%v is not classified: list what it reads and writes in actors/custom/item_access.go", op)
		}
	}
	if _, known := requestAccesses(&messages.Request{Op: 999}); known {
		t.Error("an unknown operation counts as classified")
	}
}

func TestAccesses(t *testing.T) {
	sequential := jute.CreateRequest{Path: "/a/n-", Flags: stage.FlagSequential}
	multi := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/c"}}, {Op: messages.OpCreate, Record: sequential},
	})
	none := []string{}
	watches := jute.SetWatches{Data: []string{"/d"}, Exist: none, Child: none, Persistent: none, PersistentRecursive: []string{"/r"}}
	closing := &messages.Request{Op: messages.OpCloseSession}
	for name, test := range map[string]struct {
		item Item
		want []Access
	}{
		"multi": {Item{request: &messages.Request{Op: messages.OpMulti, Body: multi}}, []Access{
			{Op: messages.OpCheck, Path: "/c"}, {Op: messages.OpCreate, Path: "/a/n-", Scope: ScopeSequential, Write: true},
		}},
		"multi with a transaction": {
			Item{request: &messages.Request{Op: messages.OpMulti, Body: multi}, txn: &messages.Proposal{Body: &messages.MultiTxn{
				Ops: []messages.MultiOp{{Op: messages.OpCheck}, {Op: messages.OpCreate, Body: &messages.CreateTxn{Path: "/a/n-0000000007"}}},
			}}},
			[]Access{writeAccess(messages.OpCreate, "/a/n-0000000007"), {Op: messages.OpCheck, Path: "/c"}},
		},
		"restored watches": {
			Item{request: &messages.Request{Op: messages.OpSetWatches2, Body: watches.Append(nil, messages.OpSetWatches2)}},
			[]Access{{Op: messages.OpGetData, Path: "/d", Watch: true}, {Op: messages.OpAddWatch, Path: "/r", Scope: ScopeSubtree, Watch: true}},
		},
		"replacing put": {
			Item{request: &messages.Request{Op: messages.OpPut, Body: (&jute.PutRequest{Path: "/p", Mode: jute.PutReplace}).Append(nil)}},
			[]Access{writeAccess(messages.OpDelete, "/p"), writeAccess(messages.OpCreate, "/p")},
		},
		"all ephemerals": {
			Item{request: &messages.Request{Op: messages.OpGetEphemerals, Body: jute.Path(" ").Append(nil)}},
			[]Access{{Op: messages.OpGetChildren, Path: "/", Scope: ScopeEphemerals}},
		},
		"reconfig": {
			Item{request: &messages.Request{Op: messages.OpReconfig}}, []Access{writeAccess(messages.OpSetData, messages.ConfigPath)},
		},
		"end of a session": {Item{request: closing}, []Access{{Op: messages.OpDelete, Path: "/", Scope: ScopeEphemerals, Write: true}}},
		"end of a session with a transaction": {
			Item{request: closing, txn: &messages.Proposal{Body: &messages.CloseSessionTxn{Paths: []string{"/e"}}}},
			[]Access{writeAccess(messages.OpDelete, "/e")},
		},
	} {
		if got := test.item.Accesses(); !slices.Equal(got, test.want) {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

func TestTouches(t *testing.T) {
	for _, test := range []struct {
		path  string
		scope Scope
		want  bool
	}{
		{"/a/b1/c", ScopeNode, true}, {"/a/b10", ScopeNode, false}, {"/a", ScopeNode, false}, {"/a", ScopeChildren, true},
		{"/", ScopeChildren, false}, {"/", ScopeSubtree, true}, {"/x", ScopeSubtree, false}, {"/a/b", ScopeSequential, true},
		{"/a/", ScopeSequential, false}, {"/a/", ScopeEphemerals, true},
	} {
		if got := (Access{Path: test.path, Scope: test.scope}).Touches("/a/b1"); got != test.want {
			t.Errorf("%s with scope %d touches /a/b1: %v", test.path, test.scope, got)
		}
	}
}

// In a multi, the flags determine the type of a node, whatever the opcode is.
func TestChangesOfAMultiFollowTheFlags(t *testing.T) {
	body := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCreateTTL, Record: jute.CreateRequest{Path: "/e", Flags: stage.FlagEphemeral, TTL: 5}},
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/c", Flags: stage.FlagContainer}},
	})
	c := requestChanges(&messages.Request{Op: messages.OpMulti, Body: body})
	if len(c) != 2 || !c[0].Ephemeral || c[0].TTL != 0 || !c[1].Container {
		t.Errorf("changes: %+v", c)
	}
}

func TestWithin(t *testing.T) {
	for _, test := range []struct {
		path  string
		scope Scope
		want  bool
	}{
		{"/t/b1", ScopeNode, true}, {"/t/b1/c", ScopeNode, true}, {"/t/b10", ScopeNode, false}, {"/t", ScopeChildren, false},
		{"/t/b1", ScopeSubtree, true}, {"/", ScopeSubtree, false}, {"/t/b1", ScopeSequential, false}, {"/t/b", ScopeSequential, false},
		{"/t/b1/", ScopeSequential, true}, {"/t/b1/c", ScopeSequential, true}, {"/t/b1", ScopeEphemerals, false},
		{"/t/b1/", ScopeEphemerals, true},
	} {
		if a := (Access{Path: test.path, Scope: test.scope}); a.Within("/t/b1") != test.want || !a.Within("/") {
			t.Errorf("%s with scope %d is within /t/b1: %v, within /: %v", test.path, test.scope, a.Within("/t/b1"), a.Within("/"))
		} else if a.Within("") {
			t.Errorf("%s with scope %d is within the empty root", test.path, test.scope)
		}
	}
}
