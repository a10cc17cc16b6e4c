package e2e_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// fourVoters starts an ensemble, and returns its leader and one follower.
func fourVoters(t *testing.T, removeAfter string) (leader, follower *servertest.Member) {
	t.Helper()
	keys := map[string]string{"reconfigEnabled": "true", "members.removeAfter": removeAfter}
	e := servertest.Start(t, servertest.Options{Voters: 4, Keys: keys})
	awaitVerdict(t, e.Leader(), status.OK, "")
	return e.Leader(), e.Follower()
}

func TestAutomaticRemovalIsDegraded(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	leader, follower := fourVoters(t, "1")
	follower.Stop()
	awaitVerdict(t, leader, status.Degraded, status.FewVoters)
	leader.Restart()
	if r := awaitVerdict(t, leader, status.Degraded, status.FewVoters); r.Voters != 3 || r.ExpectedVoters != 4 {
		t.Errorf("after a restart: %d of %d voters", r.Voters, r.ExpectedVoters)
	}
}

func TestLeaveEndsInOK(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	leader, follower := fourVoters(t, "0")
	follower.Stop()
	if r := leader.HTTP(http.MethodPost, fmt.Sprint("/leave?member=", follower.ID), ""); r.Status != http.StatusOK {
		t.Fatal(r.Status, r.Body)
	}
	if r := awaitVerdict(t, leader, status.OK, ""); r.Voters != 3 || r.ExpectedVoters != 0 {
		t.Errorf("%d of %d voters", r.Voters, r.ExpectedVoters)
	}
}
