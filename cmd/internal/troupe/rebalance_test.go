package troupe

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

func TestRollAndRebalance(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	a.fails("rebalance --rate 0", "between 1 and 1000")
	a.succeeds("rebalance", "no client needs to move")
	leader := a.Leader()
	for range 3 { // these clients list only the member that restarts first
		a.Running(leader)[0].Connect()
	}
	a.succeeds("roll --yes --restore-leader", "run troupe rebalance --dry-run")
	if now := a.Leader(); now != leader {
		t.Errorf("the leader is %v, want %v", now, leader)
	}
	a.awaitOutput("rebalance --dry-run", "has 3 clients, and would have 1", "would move 2 clients")
	a.fails("rebalance", "--yes")
	a.fails("rebalance --yes", "moved 0 clients; 3 returned to a full member")
	a.Follower().Kill()
	a.fails("rebalance --dry-run", "no report from server")
}
