package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Only a quorum's replies to a heartbeat that was sent after the request confirm the leader.
func TestConfirmationNeedsANewHeartbeat(t *testing.T) {
	r := newTerm(t, 3, 0, 0, 0)
	var results []error
	request := ConfirmLeadership{Done: func(_ messages.Zxid, err error) { results = append(results, err) }}
	r.l.confirm(request, r.now)
	if len(results) != 1 || results[0] == nil {
		t.Fatalf("before the leader is established: %v", results)
	}
	r.establish()
	earlier := r.l.beat(r.now)
	r.l.confirm(request, r.now)
	for beat := earlier; beat <= earlier+1; beat++ {
		if len(results) != 1 {
			t.Fatalf("confirmed before the reply to heartbeat %d", beat)
		}
		r.l.Pong(&messages.Pong{Server: 2, Beat: beat}, r.now)
		r.l.completeConfirmations()
	}
	if len(results) != 2 || results[1] != nil {
		t.Errorf("after a quorum's replies: %v", results)
	}
}
