package e2e_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestProbes queries the liveness, readiness and safe-to-stop probes while members are stopped one by one.
func TestProbes(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Observers: 1, Keys: servertest.Keys("leaderServes=no", "readonlymode.enabled=true"),
	})
	expect := func(m *servertest.Member, path string, status int, part string) {
		t.Helper()
		if r := m.HTTP(http.MethodGet, path, ""); r.Status != status || !strings.Contains(r.Body, part) {
			t.Errorf("%v, %s: %d %q, want %d with %q", m, path, r.Status, r.Body, status, part)
		}
	}
	leader, observer := e.Leader(), e.Members[3]
	follower, other := e.Running(leader)[0], e.Running(leader)[1]
	expect(leader, "/livez?verbose", 200, "[+]prep ok\n")
	expect(leader, "/readyz", 503, "[-]clients this server is the leader and does not serve clients (leaderServes=no)\n")
	expect(follower, "/livez", 200, "ok\n")
	expect(follower, "/readyz?verbose", 200, "[+]serving ok\n")
	for _, m := range e.Members {
		expect(m, "/safe-to-stop", 200, "ok\n")
	}
	expect(observer, "/safe-to-stop?member=5", 400, "the members are 1, 2, 3, 4")
	if r := follower.HTTP(http.MethodPost, "/restart", ""); r.Status != 409 || !strings.Contains(r.Body, "embedded in another application") {
		t.Errorf("an embedded server restarts: %d %s", r.Status, r.Body)
	}

	other.Stop()
	expect(observer, "/safe-to-stop", 200, "ok\n")
	expect(observer, "/safe-to-stop?member="+strconv.Itoa(follower.ID), 503, "writes would stop without server")
	expect(follower, "/safe-to-stop", 503, "is not a quorum; unreachable or lagging: server ")

	leader.Stop()
	servertest.Eventually(t, "only reads are served", func() bool {
		text := follower.HTTP(http.MethodGet, "/readyz", "").Body
		return strings.Contains(text, "[-]quorum no leader: serving only read-only clients\n")
	})
	expect(follower, "/livez", 200, "ok\n")
	expect(follower, "/safe-to-stop", 503, "no leader found")
}
