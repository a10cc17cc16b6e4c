package command

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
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

func TestRebalanceSelectsUsers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 3)
	for _, user := range []string{"flink", "flink", "flink", "flink", "flink", "web"} {
		a.Members[0].Connect(func(o *client.Options) { o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte(user + ":secret")}} })
	}
	for _, flags := range []string{
		"--skip-user flink", "--skip-user digest:flink", "--only-user web",
		"--only-user web --only-user flink --skip-user flink",
	} {
		a.awaitOutput("rebalance --dry-run "+flags, "skipped 5 clients because of", "would move 1 client")
	}
	for _, mistake := range []string{"sasl:flink", "flink,web", "flnk"} {
		a.fails("rebalance --yes --skip-user web --skip-user "+mistake, mistake+`" matches no client`)
	}
	a.fails("rebalance --yes --skip-user flink", "moved 0 clients; 1 returned to a full member")
}
