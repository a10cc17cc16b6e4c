//go:build browser

package browser

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// logIn submits the login form. Every user in these tests has the same password.
func (b *tab) logIn(user string) {
	b.t.Helper()
	b.fill("User", user)
	b.fill("Password", "secret")
	b.keys("\r")
	b.see("sasl:" + user + " · log out")
}

// closedConsole has the keys of a writable console that only the users amy and bob may use.
func closedConsole() map[string]string {
	return servertest.Keys("console.write=true", "console.name=test", "sasl.users=amy,bob", "sasl.passwords=secret,secret",
		"admin.viewers=sasl:amy,sasl:bob")
}

// changeUser runs troupe user with a password.
func (s *site) changeUser(password string, args ...string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), servertest.Binary(s.t), slices.Concat([]string{"user"}, args, []string{"--password-stdin"})...)
	cmd.Env = append(os.Environ(), s.Env()...)
	cmd.Stdin = strings.NewReader(password)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
}

func TestLoginEndsWithItsPassword(t *testing.T) {
	s := open(t, servertest.Options{Profile: servertest.Production})
	s.base = "https://" + s.Members[0].AdminAddress()
	s.changeUser("secret", "add", "vera", "--role", "viewer")
	s.visit("/")
	s.logIn("vera")
	s.changeUser("other", "passwd", "vera")
	s.see("Log in again")
}

// TestRolesOverHTTPS uses the files of troupe init. A viewer reads nodes, and only an operator closes a session.
func TestRolesOverHTTPS(t *testing.T) {
	s := open(t, servertest.Options{Profile: servertest.Production, Keys: servertest.Keys("console.write=true", "console.name=test")})
	s.base = "https://" + s.Members[0].AdminAddress()
	for user, role := range map[string]string{"vera": "viewer", "olga": "operator"} {
		s.changeUser("secret", "add", user, "--role", role)
	}
	c := s.connect()
	s.create(c, "/app", "rate 400")
	session, _ := c.Session()
	end := `fetch("/console/api/session/end?id=` + session.String() + `", {method: "POST",
		headers: {"X-Troupe-Login": "page", "X-Troupe-Write": "on"}}).then(r => { window.ended = r.status }), true`
	for _, user := range []struct{ name, status string }{{"vera", "403"}, {"olga", "200"}} {
		s.visit("/console/nodes?path=/app")
		s.see("Login required")
		s.logIn(user.name)
		s.see("rate 400")
		eval[bool](s.tab, end)
		s.await("window.ended === " + user.status)
		s.click("sasl:" + user.name + " · log out")
		s.see("Login required")
	}
}

// shiftedClock is ahead of another clock.
type shiftedClock struct {
	engine.Clock
	us atomic.Int64
}

func (c *shiftedClock) MonoUs() int64 { return c.Clock.MonoUs() + c.us.Load() }

// TestLoginExpires checks that the page asks for a new login, and keeps a draft only for the same user.
func TestLoginExpires(t *testing.T) {
	clock := &shiftedClock{}
	s := open(t, servertest.Options{Keys: closedConsole(), Change: func(_ *servertest.Member, o *server.Options) {
		clock.Clock = o.Clock
		o.Clock = clock
	}})
	s.create(s.connect(), "/n", "first")
	s.visit("/")
	s.logIn("amy")
	s.mayWrite()
	s.edit("/n", "mine")
	for _, next := range []struct{ user, button string }{{"amy", "Resume editing"}, {"bob", "Edit"}} {
		clock.us.Add((12 * time.Hour).Microseconds())
		s.see("Log in again")
		s.logIn(next.user)
		s.await(`!document.querySelector("input[type=password]")`)
		s.focus(next.button)
	}
}

func TestDraftsEndAtLogout(t *testing.T) {
	s := open(t, servertest.Options{Keys: closedConsole()})
	s.create(s.connect(), "/n", "first")
	s.visit("/")
	s.logIn("amy")
	s.mayWrite()
	s.edit("/n", "private text")
	eval[bool](s.tab, `sessionStorage.setItem("troupe-draft:/old", '{"text":"private text from before an upgrade"}'), true`)
	s.click("sasl:amy · log out")
	s.see("Login required")
	s.await(`!JSON.stringify(sessionStorage).includes("private text")`)
}

// TestLoginBehindAProxyWithItsOwn uses proxies that put their own Authorization header into every request.
func TestLoginBehindAProxyWithItsOwn(t *testing.T) {
	for name, authorize := range map[string]func(*http.Request){
		"token":                   func(r *http.Request) { r.Header.Set("Authorization", "Bearer the.token") },
		"same name, own password": func(r *http.Request) { r.SetBasicAuth("amy", "the proxy's") },
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, servertest.Options{Keys: closedConsole()})
			s.create(s.connect(), "/n", "rate 400")
			forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Members[0].AdminAddress()})
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				authorize(r)
				forward.ServeHTTP(w, r)
			}))
			defer proxy.Close()
			defer proxy.CloseClientConnections()
			s.base = proxy.URL
			s.visit("/console/nodes?path=/n")
			s.see("Login required")
			s.logIn("amy")
			s.see("rate 400")
		})
	}
}
