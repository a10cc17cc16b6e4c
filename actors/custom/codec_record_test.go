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
