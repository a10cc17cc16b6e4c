package command

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/user"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestLoginOfAnotherMember checks that only a cookie of another process is explained as such.
func TestLoginOfAnotherMember(t *testing.T) {
	issuer := startWithAdmin(t, false)
	other := startWithAdmin(t, false)
	logIn := func(m *servertest.Member) (name, token string) {
		r := m.HTTP(http.MethodPost, "/console/api/login", "", basicLogin("admin:first")...)
		cookie, err := http.ParseSetCookie(r.Header.Get("Set-Cookie"))
		if err != nil {
			t.Fatal(err)
		}
		return cookie.Name, cookie.Value
	}
	_, foreign := logIn(issuer)
	name, own := logIn(other)
	send := func(method, path, token string) servertest.Response {
		return other.HTTP(method, "/console/api/"+path, "", "Cookie", name+"="+token, "X-Troupe-Login", "page")
	}
	if r := send(http.MethodGet, "me", foreign); r.Status != http.StatusUnauthorized || !strings.Contains(r.Body, "another member") {
		t.Errorf("another member's login: %+v", r)
	}
	send(http.MethodPost, "logout", own)
	if r := send(http.MethodGet, "me", own); r.Status != http.StatusUnauthorized || strings.Contains(r.Body, "another member") {
		t.Errorf("an ended login: %+v", r)
	}
}

// TestCookieBehindAProxy checks that the cookie follows the browser's scheme and path, not those of the member's port.
func TestCookieBehindAProxy(t *testing.T) {
	m := startWithAdmin(t, false)
	headers := append(basicLogin("admin:first"), "Origin", "https://zk.example.com", "Sec-Fetch-Site", "same-origin", "X-Troupe-Prefix", "/zk")
	cookie, err := http.ParseSetCookie(m.HTTP(http.MethodPost, "/console/api/login", "", headers...).Header.Get("Set-Cookie"))
	if err != nil || cookie.Path != "/zk/" || !cookie.Secure {
		t.Errorf("cookie %v, %v", cookie, err)
	}
}

// TestCommandsBelowAPrefix uses a proxy that, like nginx, receives a whole body before it contacts the server.
func TestCommandsBelowAPrefix(t *testing.T) {
	m := startWithAdmin(t, false)
	m.Set("stages=feed")
	m.Restart()
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: m.AdminAddress()})
	proxy := httptest.NewServer(http.StripPrefix("/zk", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Del("Expect")
		if r.URL.Path == "/feed" {
			r.SetBasicAuth("admin", "first")
		}
		forward.ServeHTTP(w, r)
	})))
	defer proxy.Close()
	add := user.New()
	add.SetIn(strings.NewReader("secret"))
	if r := cmdtest.Run(t, add, "add", "ann", "--password-stdin", "--admin", proxy.URL+"/zk", "--auth", "digest:admin:first"); r.Err != nil {
		t.Fatal(r.Err)
	}
	for _, admin := range []string{proxy.URL + "/zk/", proxy.URL + "/zk/commands"} {
		if r := cmdtest.Run(t, user.New(), "list", "--admin", admin, "--auth", "digest:admin:first"); !strings.Contains(r.Stdout, "ann") {
			t.Errorf("--admin %s: %q, %v", admin, r.Stdout, r.Err)
		}
	}
	c := m.Connect(saslLogin("admin", "first"))
	ctx := servertest.Context(t)
	received := errors.New("received")
	o := client.FeedOptions{Servers: []string{proxy.URL + "/zk"}, Path: "/app"}
	o.Position = func(client.Zxid) { _, _ = c.Create(ctx, "/app", nil, client.Persistent) }
	if err := client.Feed(ctx, o, func(*client.FeedEvent) error { return received }); !errors.Is(err, received) {
		t.Errorf("the feed: %v", err)
	}
}
