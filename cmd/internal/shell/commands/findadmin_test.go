//go:build full

package commands

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestFindAdminMatchesServer checks that without --admin the hosts of --server are probed, and that no command is sent to the
// admin server of another server on the same host.
func TestFindAdminMatchesServer(t *testing.T) {
	asked := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked += r.URL.Path + " "
		if strings.HasSuffix(r.URL.Path, "/configuration") {
			fmt.Fprint(w, `{"client_port":2191,"error":null}`)
			return
		}
		switch r.URL.Path {
		case "/commands/move_leader":
			_, _ = fmt.Fprint(w, `{"error_code":"not_leader","error":"this server is not the leader; `+
				`send the request to the leader, server 3"}`)
			return
		case "/move-leader":
			_, _ = fmt.Fprint(w, `{"from":3,"to":2}`)
			return
		}
		fmt.Fprint(w, `{"is_leader":false,"leader_id":3,"leader_ip":"10.0.0.3","error":null}`)
	}))
	defer server.Close()
	_, port, err := net.SplitHostPort(server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	const conf, leader = "/commands/configuration ", "/commands/leader "
	for _, c := range []struct{ servers, line, asked, want string }{
		{"127.0.0.1:2191", "leader", conf + leader, "server 3 at 10.0.0.3 is the leader"},
		{"127.0.0.1:2192,127.0.0.1:2191/app", "leader", conf + conf + leader, "server 3 at 10.0.0.3 is the leader"},
		{"127.0.0.1:2192", "leader", conf, "another server, with client port 2191 instead of 2192\n"},
		{"127.0.0.1:2191", "move-leader 2", conf + leader + "/commands/move_leader /move-leader ", "server 2 took over leadership from server 3"},
	} {
		asked = ""
		var out strings.Builder
		if err := run(t.Context(), &Env{Out: &out, Servers: c.servers, adminPort: port, HTTP: server.Client()}, c.line); err != nil {
			out.WriteString(Explain(err))
		}
		if asked != c.asked || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s at %s: asked %q, printed %q; want %q, %q", c.line, c.servers, asked, out.String(), c.asked, c.want)
		}
	}
}
