package stagetest_test

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// tenants lets each verified user write only in its own subtree.
var tenants = custom.Spec{ID: "tenants", Place: custom.BeforePrep, New: func(*custom.Env) (custom.Stage, error) {
	return custom.StageFunc(func(batch []custom.Item) []custom.Item {
		for i := range batch {
			who := batch[i].Principals()
			for _, a := range batch[i].Accesses() {
				if len(who) == 0 || !who[0].Verified || !a.Within("/"+who[0].Name) {
					batch[i].Reject(messages.ErrNoAuth, "not your subtree")
				}
			}
		}
		return batch
	}), nil
}}

func TestClientsPresentVerifiedIdentities(t *testing.T) {
	s := stagetest.NewEnsemble(t, stagetest.Options{}, tenants).Followers()[0]
	id := messages.Identity{Scheme: "sasl", ID: "bob"}
	bob, namesake := s.ConnectAs(id), s.ConnectAs(messages.Identity{Scheme: "x509", ID: "bob"})
	private := jute.CreateRequest{Path: "/bob/private", ACL: []messages.ACL{{Perms: messages.PermAll, ID: id}}}
	want := func(what string, got, want messages.ErrCode) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	want("an ordinary client", s.Connect().Create("/bob", ""), messages.ErrNoAuth)
	want("the user's root", bob.Create("/bob", ""), messages.ErrOK)
	_, code := bob.CreateSequential("/bob/", "")
	want("a sequential child", code, messages.ErrOK)
	_, code = bob.CreateSequential("/bob", "")
	want("a sequential sibling", code, messages.ErrNoAuth)
	want("an ACL for the user", bob.Multi(jute.MultiOp{Op: messages.OpCreate, Record: private}), messages.ErrOK)
	want("the ACL's user", bob.Set(private.Path, "v"), messages.ErrOK)
	want("another scheme", namesake.Set(private.Path, "v"), messages.ErrNoAuth)
}
