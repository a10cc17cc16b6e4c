package e2e_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// ephemeralDeletions counts the member's audit lines about nodes that were deleted with their sessions, by path.
func ephemeralDeletions(m *servertest.Member) map[string]int {
	counts := map[string]int{}
	for text := range strings.Lines(m.Log()) {
		var line struct{ Message string }
		if json.Unmarshal([]byte(text), &line) == nil && strings.Contains(line.Message, "operation=ephemeralZNodeDeletion") {
			_, path, _ := strings.Cut(line.Message, "znode=")
			path, _, _ = strings.Cut(path, "\t")
			counts[path]++
		}
	}
	return counts
}

// In an ensemble each server, observers too, writes down once what goes with a session, wherever its client was and whoever led.
func TestAuditOfSessionsInAnEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("audit.enable=true")})
	ctx := servertest.Context(t)
	ends := func(n int, path string, timeout time.Duration, how func(c *client.Client)) {
		t.Helper()
		c := e.Members[n-1].Connect(func(o *client.Options) { o.Timeout = timeout })
		if _, err := c.Create(ctx, path, nil, client.Ephemeral); err != nil {
			t.Fatal(err)
		}
		how(c)
		for _, m := range e.Members {
			servertest.Eventually(t, m.String()+" logs the deletion of "+path, func() bool { return ephemeralDeletions(m)[path] > 0 })
		}
	}
	closed := func(n int, path string) {
		ends(n, path, time.Minute, func(c *client.Client) { _ = c.CloseSession(ctx) })
	}
	lost := func(n int, path string) { ends(n, path, 2*time.Second, func(c *client.Client) { c.Abandon() }) }
	closed(1, "/closed-1")
	lost(2, "/lost-2")
	closed(4, "/closed-4")
	e.MakeLeader(e.Follower())
	e.AwaitServing()
	lost(3, "/lost-3")
	closed(1, "/last")

	for _, m := range e.Members {
		got := ephemeralDeletions(m)
		if len(got) != 5 {
			t.Errorf("%v: %v", m, got)
		}
		for path, times := range got {
			if times != 1 {
				t.Errorf("server %d has written down the end of %s %d times", m.ID, path, times)
			}
		}
	}
}
