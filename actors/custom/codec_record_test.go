package custom

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func TestTheCodecGuardDoesNotAllocateForAnotherPath(t *testing.T) {
	tr := tree.New()
	g := codecGuard{zxid: tr.LastZxid(), missing: []CodecRecord{{ID: "hex", Path: "/secret"}}}
	get := func(path string) *messages.Request {
		return &messages.Request{Op: messages.OpGetData, Body: jute.AppendBool(jute.AppendBuffer(nil, []byte(path)), false)}
	}
	free := get("/secrets")
	if g.lacks(tr, get("/secret/a")) == nil || g.lacks(tr, free) != nil {
		t.Error("the guard must select exactly the subtree")
	}
	if n := testing.AllocsPerRun(10, func() { g.lacks(tr, free) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestRestoredValuesAreSamplesForTheCodec(t *testing.T) {
	backup, live := tree.New(), tree.New()
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
	for _, path := range []string{messages.CodecsPath, messages.CodecsPath + "/hex", "/secret"} {
		header := messages.TxnHeader{Zxid: backup.LastZxid() + 1, Op: messages.OpCreate}
		create := messages.CreateTxn{Path: path, Data: []byte("/secret\n"), ACL: acl, ParentCreates: 9}
		if err := backup.Apply(&header, &create, &tree.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	s := backup.Supersede(backup.LastZxid())
	backup.Restore(100, live.ConfigNode())
	s.Finish(live, 0)
	if newer, _ := codecSamples(backup, "hex"); len(newer) != 1 {
		t.Errorf("got the samples %v", newer)
	}
}
