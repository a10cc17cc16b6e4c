package status_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/status"
)

// fourVoters starts an ensemble, and returns it with its leader and one follower.
func fourVoters(t *testing.T, removeAfter string) (e *server.Embedded, leader, follower int) {
	t.Helper()
	keys := map[string]string{"reconfigEnabled": "true", "members.removeAfter": removeAfter}
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: 4, Keys: keys})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	leader = e.Leader()
	await(t, e.Server(leader), status.OK, "")
	return e, leader, leader%4 + 1
}

func TestAutomaticRemovalIsDegraded(t *testing.T) {
	e, leader, follower := fourVoters(t, "1")
	e.StopServer(follower)
	await(t, e.Server(leader), status.Degraded, status.FewVoters)
	e.StopServer(leader)
	if err := e.StartServer(t.Context(), leader); err != nil {
		t.Fatal(err)
	}
	if r := await(t, e.Server(leader), status.Degraded, status.FewVoters); r.Voters != 3 || r.ExpectedVoters != 4 {
		t.Errorf("after a restart: %d of %d voters", r.Voters, r.ExpectedVoters)
	}
}

func TestLeaveEndsInOK(t *testing.T) {
	e, leader, follower := fourVoters(t, "0")
	e.StopServer(follower)
	response, err := http.Post(fmt.Sprintf("http://%s/leave?member=%d", e.Server(leader).AdminAddress(), follower), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatal(response.Status)
	}
	if r := await(t, e.Server(leader), status.OK, ""); r.Voters != 3 || r.ExpectedVoters != 0 {
		t.Errorf("%d of %d voters", r.Voters, r.ExpectedVoters)
	}
}
