package join

import (
	"context"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// A removal is treated as an operator's decision, and therefore as final, only if the server was running when it happened.
func TestRemovalDuringAPauseIsNotFinal(t *testing.T) {
	for pause, final := range map[int64]bool{250: true, 2000: false, 600_000: false} {
		status := cluster.Status{Phase: zab.PhaseBroadcast}
		status.ID, status.State, status.Members.Members = 2, messages.Following, []messages.Member{{ID: 1}, {ID: 2}}
		var requests []Request
		r := &Reconciler{
			Seeks: true, RemoveAfter: time.Second, Status: func() cluster.Status { return status },
			Enter: func(_ context.Context, q Request, _ func(Answer)) { requests = append(requests, q) },
		}
		r.step(t.Context(), 10_000)
		r.step(t.Context(), 10_000+pause) // the peer has not noticed the pause yet
		status.Members.Members = status.Members.Members[:1]
		r.step(t.Context(), 10_250+pause)
		if len(requests) != 1 || requests[0].Removed != final {
			t.Errorf("after a pause of %d ms it requests %+v", pause, requests)
		}
	}
}
