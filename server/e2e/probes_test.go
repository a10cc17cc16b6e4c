package e2e_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// TestProbes queries the liveness, readiness and safe-to-stop probes while members are stopped one by one.
func TestProbes(t *testing.T) {
	ctx := serveContext(t)
	e, err := server.Embed(ctx, server.EmbedOptions{
		Servers: 3, Observers: 1, Keys: map[string]string{"leaderServes": "no", "readonlymode.enabled": "true"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	ask := func(n int, method, path string) (int, string) {
		t.Helper()
		r, err := http.NewRequestWithContext(ctx, method, "http://"+e.Server(n).AdminAddress()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	expect := func(n int, path string, status int, says string) {
		t.Helper()
		if got, text := ask(n, http.MethodGet, path); got != status || !strings.Contains(text, says) {
			t.Errorf("server %d, %s: %d %q, want %d with %q", n, path, got, text, status, says)
		}
	}
	leader := e.Leader()
	follower, other := leader%3+1, (leader+1)%3+1
	expect(leader, "/livez?verbose", 200, "[+]prep ok\n")
	expect(leader, "/readyz", 503, "[-]clients this server is the leader and does not serve clients (leaderServes=no)\n")
	expect(follower, "/livez", 200, "ok\n")
	expect(follower, "/readyz?verbose", 200, "[+]serving ok\n")
	for n := 1; n <= 4; n++ {
		expect(n, "/safe-to-stop", 200, "ok\n")
	}
	expect(4, "/safe-to-stop?member=5", 400, "the members are 1, 2, 3, 4")
	if status, text := ask(follower, http.MethodPost, "/restart"); status != 409 ||
		!strings.Contains(text, "embedded in another application") {
		t.Errorf("an embedded server restarts: %d %s", status, text)
	}

	e.StopServer(other)
	expect(4, "/safe-to-stop", 200, "ok\n")
	expect(4, "/safe-to-stop?member="+string(rune('0'+follower)), 503, "writes would stop without server")
	expect(follower, "/safe-to-stop", 503, "is not a quorum; unreachable or lagging: server ")

	e.StopServer(leader)
	eventually(t, "only reads are served", func() bool {
		_, text := ask(follower, http.MethodGet, "/readyz")
		return strings.Contains(text, "[-]quorum no leader: serving only read-only clients\n")
	})
	expect(follower, "/livez", 200, "ok\n")
	expect(follower, "/safe-to-stop", 503, "no leader found")
}
