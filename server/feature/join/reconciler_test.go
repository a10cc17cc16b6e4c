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

// Removing or demoting a member can cause an election, during which the server still sees the old membership.
func TestOperatorDecisionDuringAnElectionIsFinal(t *testing.T) {
	removed, demoted := []messages.Member{{ID: 1}}, []messages.Member{{ID: 1}, {ID: 2, Role: messages.Observer}}
	for name, c := range map[string]struct {
		removeAfter time.Duration
		leaderless  int64 // milliseconds
		members     []messages.Member
		returns     bool // it requests its former place
	}{
		"removed in a short election":          {10 * time.Minute, 500, removed, false},
		"removed without automatic removal":    {0, 500, removed, false},
		"demoted in a short election":          {10 * time.Minute, 500, demoted, false},
		"removed during a long partition":      {10 * time.Minute, 601_000, removed, true},
		"removed soon, by a short removeAfter": {time.Second, 1000, removed, true},
	} {
		status := cluster.Status{Phase: zab.PhaseBroadcast}
		status.ID, status.State, status.Members.Members = 2, messages.Following, []messages.Member{{ID: 1}, {ID: 2}}
		returns := false
		r := &Reconciler{
			Seeks: true, RemoveAfter: c.removeAfter, Status: func() cluster.Status { return status },
			Enter: func(_ context.Context, q Request, _ func(Answer)) { returns = !q.Removed },
		}
		now := int64(10_000)
		r.step(t.Context(), now)
		status.State = messages.Looking
		for end := now + c.leaderless; now < end; {
			now += reconcileInterval.Milliseconds()
			r.step(t.Context(), now)
		}
		status.State, status.Members.Members = messages.Following, c.members
		r.step(t.Context(), now+reconcileInterval.Milliseconds())
		if returns != c.returns {
			t.Errorf("%s: requests its former place: %v, want %v", name, returns, c.returns)
		}
	}
}

// A member serves for syncLimit after it was cut off, so a short removeAfter can expire before it notices.
func TestRemovalOfAMemberThatWasCutOffIsNotFinal(t *testing.T) {
	for _, cutOff := range []bool{false, true} {
		status := cluster.Status{Phase: zab.PhaseBroadcast}
		status.ID, status.State, status.Members.Members = 2, messages.Following, []messages.Member{{ID: 1}, {ID: 2}}
		var requests []Request
		r := &Reconciler{
			Seeks: true, RemoveAfter: time.Second, Status: func() cluster.Status { return status },
			Enter: func(_ context.Context, q Request, _ func(Answer)) { requests = append(requests, q) },
		}
		r.step(t.Context(), 10_000)
		status.LastEnd, status.Members.Members = &cluster.RoleEnd{CutOff: cutOff, LastUs: 10_100_000}, status.Members.Members[:1]
		r.step(t.Context(), 10_250)
		if len(requests) != 1 || requests[0].Removed == cutOff {
			t.Errorf("cut off: %v; it requests %+v", cutOff, requests)
		}
	}
}
