package prep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func TestBacklog(t *testing.T) {
	var b backlog
	var xid int32
	add := func(sessions ...messages.SessionID) {
		for _, session := range sessions {
			xid++
			b.add(messages.Request{Conn: messages.ConnID(session), Session: session, Xid: xid}, 0)
		}
	}
	// round speculates on a window of requests, and accepts some of them.
	round := func(window, accepted int, want string) {
		t.Helper()
		var got []string
		requests := b.next(window)
		for _, r := range requests {
			got = append(got, fmt.Sprint(r.Xid))
		}
		b.remove(requests[:accepted], func(e *backlogEntry) {
			if e.move != nil {
				got = append(got, "move")
			}
		})
		if strings.Join(got, " ") != want {
			t.Fatalf("got %v, want %s", got, want)
		}
	}
	add(1, 1, 1, 1, 2, 3)
	round(6, 1, "1 2 3 4 5 6") // all fit
	round(2, 1, "2 5")
	round(1, 0, "5") // a session keeps its turn until its request is accepted
	add(2)
	round(9, 2, "5 6 3 7 4")
	if !b.follow(&messages.SessionOwnership{Session: 1}) || b.follow(&messages.SessionOwnership{Session: 3}) {
		t.Fatal("a change of owner must wait exactly if its session has a request in the backlog")
	}
	add(1)
	round(9, 2, "3 7 4")
	round(9, 1, "4 move")
	round(9, 1, "8")

	add(1, 1, 2, 0, 0, 2) // 12 and 13 are the server's
	xid++
	fence := stage.Fence(2)
	fence.Xid = xid
	b.add(fence, 0)
	add(3)
	round(2, 1, "12 13")
	if !b.follow(&messages.SessionOwnership{Session: 2}) {
		t.Fatal("a change of owner has overtaken its session's requests")
	}
	round(9, 4, "13 11 14 15 move")
	round(9, 3, "9 16 10")

	add(1, 1, 2)
	b.add(messages.Request{Session: 1, Op: messages.OpCloseSession}, 0) // an expiry gives the session's writes no priority
	round(2, 2, "17 19")
	round(2, 2, "18 0")
	if !b.empty() {
		t.Error("the backlog is not empty")
	}
}
