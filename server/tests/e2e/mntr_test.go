package e2e_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestMntrCountsWhatMembersDo checks that the work of the leader and the followers on each write appears in the mntr metrics.
func TestMntrCountsWhatMembersDo(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	c := e.Connect()
	for i := range 50 {
		if _, err := c.Create(servertest.Context(t), "/n"+strconv.Itoa(i), nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	both := "looking_count cnt_election_time cnt_fsynctime request_commit_queued cnt_propagation_latency " +
		"cnt_proposal_ack_creation_latency sync_processor_request_queued "
	want := map[string]string{
		"leader": both + "commit_count diff_count proposal_count " +
			"prep_processor_request_queued cnt_prep_process_time cnt_quorum_ack_latency synced_followers",
		"follower": both + "learner_proposal_received_count learner_commit_received_count cnt_proposal_latency " +
			"cnt_commit_propagation_latency cnt_follower_sync_time",
	}
	for _, m := range e.Members {
		var missing []string
		servertest.Eventually(t, "the numbers of "+m.String(), func() bool {
			text := m.Word("mntr")
			_, role, _ := strings.Cut(text, "zk_server_state\t")
			role, _, _ = strings.Cut(role, "\n")
			missing = nil
			for _, key := range strings.Fields(want[role]) {
				if !strings.Contains(text, "zk_"+key+"\t") || strings.Contains(text, "zk_"+key+"\t0\n") {
					missing = append(missing, key)
				}
			}
			return want[role] != "" && len(missing) == 0
		})
	}
}
