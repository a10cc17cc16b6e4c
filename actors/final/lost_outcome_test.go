package final

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The old leader has rejected two writes in an earlier state. If one of them is valid now, no reply may show the current state.
func TestNoReplyPrecedesAWriteWhoseErrorCannotBeReconstructed(t *testing.T) {
	for second, want := range map[string]int{"/missing/b": 3, "/valid": 0} {
		k := newReadsKit(t)
		lost := func(path string) messages.Delivery {
			r := messages.Request{Conn: 1, Local: true, Op: messages.OpCreate, Body: actortest.CreateRequest(path, actortest.OpenACL(), 0)}
			return messages.Delivery{Request: r, Refusal: &messages.Completion{Err: failover.ErrOutcomeLost}}
		}
		sync := messages.Request{Conn: 1, Op: messages.OpSync, Body: jute.AppendString(nil, "/")}
		batch := []messages.Delivery{{Request: sync, Refusal: &messages.Completion{}}, lost("/missing/a"), lost(second)}
		if _, err := k.f.Deliver(batch, 0); err != nil {
			t.Fatal(err)
		}
		if got := len(k.replies()); got != want {
			t.Errorf("with a create of %s, the client receives %d replies, want %d", second, got, want)
		}
	}
}
