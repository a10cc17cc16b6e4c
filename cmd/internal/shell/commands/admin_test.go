//go:build full

package commands

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestLeaderVerbs: what the verbs ask a server's HTTP commands, and what they make of the answers.
func TestLeaderVerbs(t *testing.T) {
	var asked, answer string
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = r.Method + " " + r.URL.String()
		if strings.HasPrefix(r.URL.Path, "/ops/commands/") {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, answer)
	}))
	defer admin.Close()
	host := strings.TrimPrefix(admin.URL, "http://")
	for _, c := range []struct {
		admin, line string
		output      Form
		answer      string
		asked, want string // want may also be the error
	}{
		{host, "leader", Text, `{"is_leader":false,"leader_id":3,"leader_ip":"10.0.0.3","command":"leader","error":null}`,
			"GET /commands/leader", "server 3 at 10.0.0.3 is the leader\n"},
		{host + "/ops/", "leader", JSON, `{"is_leader":true,"leader_id":3,"leader_ip":"10.0.0.3","error":null}`,
			"GET /ops/leader", `{"is_leader":true,"leader_id":3,"leader_ip":"10.0.0.3"}` + "\n"},
		{host, "leader", Text, `{"leader_id":0,"leader_ip":"","summary":"3 of 3 servers follow ZooKeeper"}`, "GET /status",
			"no member is the leader: 3 of 3 servers follow ZooKeeper"},
		{host, "leader", Text, `{"leader_id":0,"leader_ip":"zk0"}`, "GET /commands/leader", "server 0 at zk0 is the leader\n"},
		{host, "leader", Text, `{"error":"server is not initialized"}`, "GET /commands/leader", "server is not initialized"},
		{host + "/zk", "leader", Text, `<html>`, "GET /zk/commands/leader", "(200 OK): this does not look like"},
		{host, "leader", Text, `<html>`, "GET /commands/leader", "(200 OK): this does not look like"},
		{"nowhere", "leader", Text, "", "", `--admin "nowhere": expected host:port`},
		{host, "move-leader 2", Text, `{"from":3,"to":2,"error":null}`, "POST /commands/move_leader?to=2",
			"server 2 took over leadership from server 3\n"},
		{host, "move-leader 3", Text, `{"from":3,"to":3,"error":null}`, "POST /commands/move_leader?to=3", "server 3 is already the leader\n"},
		{host, "move-leader 2", Text, `{"error":"not supported"}`, "POST /commands/move_leader?to=2", "not supported"},
		{host, "move-leader two", Text, "", "", `"two" is not a server ID`},
		{host, "move-leader", Text, "", "", "move-leader id"},
	} {
		asked, answer = "", c.answer
		var out strings.Builder
		err := run(t.Context(), &Env{Out: &out, Admin: c.admin, Output: c.output}, c.line)
		got := out.String()
		if err != nil {
			got += err.Error()
		}
		if asked != c.asked || !strings.Contains(got, c.want) || (err == nil && got != c.want) {
			t.Errorf("%s: asked %q, printed %q; want %q and %q", c.line, asked, got, c.asked, c.want)
		}
	}
}

// TestAdminErrorResponses checks how error responses from Troupe, ZooKeeper and other web servers are explained.
func TestAdminErrorResponses(t *testing.T) {
	for _, c := range []struct {
		line       string
		status     int
		body, want string
	}{
		{"leader", 401, `{"error":"no credentials"}`, "request rejected: no credentials\nauthenticate with --auth"},
		{"leader", 429, `{"error":"too many attempts"}`, "request rejected: too many attempts"},
		{"leader", 403, "<html>", "(403 Forbidden): this does not look like an admin server"},
		{"leader", 404, "404 page not found", "(404 Not Found): this does not look like an admin server"},
		{"top", 403, "not an administrator", "request rejected: not an administrator\nauthenticate with --auth"},
		{"top", 404, "404 page not found", "does not support /sessions"},
		{"top", 404, "<html>", "it may be running ZooKeeper"},
		{"top", 503, "no leader", "no leader"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, c.body, c.status) }))
		err := run(t.Context(), &Env{Out: io.Discard, Admin: server.URL}, c.line)
		server.Close()
		if err == nil || !strings.Contains(Explain(err), c.want) {
			t.Errorf("%s with status %d: %v; want %q", c.line, c.status, err, c.want)
		}
	}
}

// TestAdminSilent: without a server the error says what to give.
func TestAdminSilent(t *testing.T) {
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	env := &Env{Out: io.Discard, Admin: strings.TrimPrefix(gone.URL, "http://")}
	if err := run(t.Context(), env, "leader"); err == nil || !strings.Contains(Explain(err), "admin.serverPort") {
		t.Errorf("without a server: %v", err)
	}
}

func TestAdminWithoutHostIsRefused(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("localhost received a request") }))
	defer server.Close()
	for _, line := range []string{"leader", "history /a"} {
		env := &Env{Out: io.Discard, Servers: server.Listener.Addr().String(), Admin: strings.TrimPrefix(server.URL, "http://127.0.0.1")}
		if err := run(t.Context(), env, line); err == nil || !strings.Contains(err.Error(), "expected host:port") {
			t.Errorf("%s: %v", line, err)
		}
	}
}
