package status_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/status"
)

func download(t *testing.T, s *server.Server, path string) []byte {
	t.Helper()
	response, err := http.Get("http://" + s.AdminAddress() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: status %d, %v: %.200s", path, response.StatusCode, err, body)
	}
	return body
}

// awaitCharts polls until a server's charts have samples of all three members and an event with the given text.
func awaitCharts(t *testing.T, s *server.Server, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for {
		body := download(t, s, "/console/api/charts")
		var charts status.Charts
		if err := json.Unmarshal(body, &charts); err != nil {
			t.Fatal(err)
		}
		sampled := 0
		for _, m := range charts.Members {
			if m.Series["connections"] != nil {
				sampled++
			}
		}
		if sampled == 3 && strings.Contains(string(body), text) {
			return
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			t.Fatalf("the charts lack a member or %q: %s", text, body)
		}
	}
}

// TestChartsOutliveAMember stops and restarts a member, and checks that its history stays available.
func TestChartsOutliveAMember(t *testing.T) {
	t.Parallel()
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: 3})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	gone := e.Leader()
	left := gone%3 + 1
	awaitCharts(t, e.Server(left), "became the leader")
	download(t, e.Server(left), "/backup")
	awaitCharts(t, e.Server(left), "created a backup")
	e.StopServer(gone)
	awaitCharts(t, e.Server(left), fmt.Sprintf("server %d started, release", gone))
	if err := e.StartServer(t.Context(), gone); err != nil {
		t.Fatal(err)
	}
	awaitCharts(t, e.Server(gone), fmt.Sprintf("server %d restarted, release", gone))
}
