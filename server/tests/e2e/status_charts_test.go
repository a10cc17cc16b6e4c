package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

func download(t *testing.T, m *servertest.Member, path string) []byte {
	t.Helper()
	r := m.HTTP(http.MethodGet, path, "")
	if r.Status != http.StatusOK {
		t.Fatalf("GET %s: status %d: %.200s", path, r.Status, r.Body)
	}
	return []byte(r.Body)
}

// awaitCharts polls until a server's charts have samples of all three members and an event with the given text.
func awaitCharts(t *testing.T, m *servertest.Member, text string) {
	t.Helper()
	servertest.Await(t, "the charts have all members and the event "+text, func() error {
		body := download(t, m, "/console/api/charts")
		var charts status.Charts
		if err := json.Unmarshal(body, &charts); err != nil {
			t.Fatal(err)
		}
		sampled := 0
		for _, member := range charts.Members {
			if member.Series["connections"] != nil {
				sampled++
			}
		}
		if sampled == 3 && strings.Contains(string(body), text) {
			return nil
		}
		return fmt.Errorf("the charts are %s", body)
	})
}

// TestChartsOutliveAMember stops and restarts a member, and checks that its history stays available.
func TestChartsOutliveAMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	gone, left := e.Leader(), e.Follower()
	awaitCharts(t, left, "became the leader")
	download(t, left, "/backup")
	awaitCharts(t, left, "created a backup")
	gone.Stop()
	awaitCharts(t, left, fmt.Sprintf("server %d started, release", gone.ID))
	gone.Restart()
	awaitCharts(t, gone, fmt.Sprintf("server %d restarted, release", gone.ID))
}
