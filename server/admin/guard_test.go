package admin

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/internal/access"
)

// TestNamesOnLoopback checks that a page that reaches a loopback port through DNS rebinding cannot read any route.
func TestNamesOnLoopback(t *testing.T) {
	env := idleEnvironment(t)
	env.Config.Admin.AllowedHosts = []string{"Admin.Example"}
	env.Config.Metrics.Enabled, env.Config.Metrics.Host, env.Config.Metrics.Port = true, "127.0.0.1", 0
	a, err := start(env)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	_, port, _ := net.SplitHostPort(a.Address())
	status := func(address, path, host string) (int, string) {
		r, err := http.NewRequest(http.MethodGet, "http://"+address+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, _ := io.ReadAll(answer.Body)
		return answer.StatusCode, string(text)
	}
	for _, host := range []string{
		"localhost", "LOCALHOST.:" + port, "a.localhost:1", "127.0.0.1", "127.1.2.3:9", "[::1]", "[::1]:" + port, "[::ffff:127.0.0.1]:7",
		"admin.example:80",
	} {
		if code, text := status(a.Address(), "/commands/ruok", host); code != http.StatusOK {
			t.Errorf("Host %q: %d %s", host, code, text)
		}
	}
	paths := map[string][]string{
		a.Address(): {"/", "/commands", "/commands/dump", "/healthz", "/metrics"}, a.ports[1].listener.Addr().String(): {"/metrics"},
	}
	for _, host := range []string{"evil.example:" + port, "127.0.0.1.evil.example", "notlocalhost", "10.0.0.1", "evil.example", "[::2]:80"} {
		for address, paths := range paths {
			for _, path := range paths {
				if code, text := status(address, path, host); code != http.StatusMisdirectedRequest || !strings.Contains(text, "admin.allowedHosts") {
					t.Errorf("Host %q, %s: %d %s", host, path, code, text)
				}
			}
		}
	}
	c, err := net.Dial("tcp", a.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.WriteString(c, "GET /commands/ruok HTTP/1.0\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(c).ReadString('\n'); !strings.Contains(line, " 200 ") {
		t.Errorf("HTTP/1.0 without Host: %q (%v)", line, err)
	}
}

// TestNamesElsewhere checks that a non-loopback port accepts any host name.
func TestNamesElsewhere(t *testing.T) {
	next := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	for _, ip := range []string{"0.0.0.0", "::", "10.0.0.1"} {
		h := access.OnlyKnownNames(idleEnvironment(t).Config.Admin, "", &net.TCPAddr{IP: net.ParseIP(ip)}, next)
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://zk1.example:8080/metrics", nil)); w.Code != http.StatusTeapot {
			t.Errorf("on %s: %d", ip, w.Code)
		}
	}
}

// TestCrossOrigin checks that a foreign page in an operator's browser cannot run state-changing commands with POST or GET, while the
// operator and curl can.
func TestCrossOrigin(t *testing.T) {
	env := idleEnvironment(t)
	commands := newHTTPCommands(env)
	browser := "Mozilla/5.0 (X11; Linux x86_64)"
	for _, c := range []struct {
		from    string
		headers map[string]string
		changes int
	}{
		{"curl", nil, 200},
		{"a page of the server", map[string]string{"Origin": "http://10.0.0.1:8080", "User-Agent": browser}, 200},
		{"the same, newer browser", map[string]string{"Sec-Fetch-Site": "same-origin", "User-Agent": browser}, 200},
		{"the address bar", map[string]string{"Sec-Fetch-Site": "none", "User-Agent": browser}, 200},
		{"a link of the list", map[string]string{"Referer": "http://10.0.0.1:8080/commands", "User-Agent": browser}, 200},
		{"a page elsewhere", map[string]string{"Origin": "http://elsewhere.example"}, 403},
		{"a page in a sandbox", map[string]string{"Origin": "null"}, 403},
		{"a page elsewhere, newer browser", map[string]string{"Sec-Fetch-Site": "cross-site"}, 403},
		{"a page at another port", map[string]string{"Sec-Fetch-Site": "same-site"}, 403},
		{"a picture elsewhere", map[string]string{"Referer": "http://elsewhere.example/", "User-Agent": browser}, 403},
		{"a picture on a page that hides itself", map[string]string{"User-Agent": browser}, 403},
	} {
		for _, command := range []struct {
			method, name string
			want         int
		}{
			{http.MethodPost, "move_leader", c.changes}, {http.MethodGet, "stat_reset", c.changes}, {http.MethodHead, "srst", c.changes},
			{http.MethodGet, "crst", c.changes}, {http.MethodGet, "orst", c.changes}, {http.MethodGet, "stmk", c.changes},
			{http.MethodGet, "ruok", 200},
		} {
			r := httptest.NewRequest(command.method, "http://10.0.0.1:8080/commands/"+command.name, nil)
			r.SetPathValue("name", command.name)
			for k, v := range c.headers {
				r.Header.Set(k, v)
			}
			w := httptest.NewRecorder()
			if commands.command(w, r); w.Code != command.want {
				t.Errorf("%s, %s %s: %d, want %d", c.from, command.method, command.name, w.Code, command.want)
			}
		}
	}
}

// TestSafeNames checks that the console is protected against DNS rebinding on non-loopback addresses too.
func TestSafeNames(t *testing.T) {
	env := idleEnvironment(t)
	answer := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }
	h := access.OnlySafeNames(env.Config.Admin, "zk1.example.org", answer)
	env.Config.Admin.AllowedHosts = []string{"console.example"}
	behind := access.OnlySafeNames(env.Config.Admin, "", answer)
	for _, c := range []struct {
		host string
		h    http.HandlerFunc
		want int
	}{
		{"10.0.0.5:8080", h, 204}, {"[fe80::1]:8080", h, 204}, {"localhost:8080", h, 204}, {"ZK1:8080", h, 204}, {"zk1.example.org", h, 204},
		{"evil.example:8080", h, 421}, {"zk1.example.org.evil.example", h, 421}, {"10.0.0.5.evil.example", h, 421},
		{"console.example", h, 421}, {"console.example", behind, 204}, {"evil.example", behind, 421},
	} {
		r := httptest.NewRequest(http.MethodGet, "/console/api/me", nil)
		r.Host = c.host
		w := httptest.NewRecorder()
		if c.h(w, r); w.Code != c.want {
			t.Errorf("Host %q: %d, want %d", c.host, w.Code, c.want)
		}
	}
}
