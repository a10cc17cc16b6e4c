package access

import (
	"context"
	"encoding/base64"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// stillClock advances only when the test moves it.
type stillClock struct {
	engine.Clock
	us int64
}

func (c *stillClock) MonoUs() int64 { return c.us }

// setup is an Authorizer with the superuser super, the admin owner and the user guest, who all have the password pw.
type setup struct {
	authorizer *Authorizer
	clock      *stillClock
	root       []messages.ACL
	idle       bool // the server is not serving

	need   Role
	always bool
}

func newSetup(t *testing.T, change func(*Options)) *setup {
	t.Helper()
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	digest.Super = digest.ID("super:pw")
	reg, err := auth.NewRegistry(auth.IP{}, digest)
	if err != nil {
		t.Fatal(err)
	}
	loops, stop := engine.NewLoops(1)
	s := &setup{need: Admin, always: true, clock: &stillClock{Clock: engine.RealClock(), us: 1}}
	rt := engine.NewRuntime(engine.World{Clock: s.clock, Dispatchers: loops, Log: zerolog.Nop()})
	t.Cleanup(func() { rt.System.Shutdown(); stop() })
	s.root = []messages.ACL{
		{Perms: messages.PermRead, ID: messages.Identity{Scheme: "world", ID: "anyone"}},
		{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: digest.ID("owner:pw")}},
	}
	o := Options{Auth: reg, Runtime: rt, Log: zerolog.Nop(), RootACL: func() ([]messages.ACL, bool) {
		if s.idle {
			return nil, false
		}
		return s.root, true
	}}
	o.Roles.Admins = []messages.Identity{s.root[1].ID}
	o.PeerUser = func(_, _ netip.AddrPort) (int, error) { return 0, nil }
	if change != nil {
		change(&o)
	}
	s.authorizer = New(o)
	return s
}

// ask returns the status code of a request from an address to this machine's network or loopback address.
func (s *setup) ask(t *testing.T, from, at string, headers ...string) int {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.RemoteAddr = net.JoinHostPort(from, "1234")
	r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(at)}))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	rule := Rule{Need: s.need, Exempt: Everyone}
	if s.always {
		rule = Rule{Need: s.need, Exempt: OwnerOfOpenRoot, Data: s.need == Admin}
	}
	s.authorizer.wrap(rule, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if c := CallerOf(r.Context()); len(c.IDs) == 0 || c.Address == "" {
			t.Errorf("the handler doesn't know who asks: %+v", c)
		}
	})).ServeHTTP(w, r)
	if w.Code == http.StatusUnauthorized != (w.Header().Get("WWW-Authenticate") != "") {
		t.Errorf("%d with WWW-Authenticate %q", w.Code, w.Header().Get("WWW-Authenticate"))
	}
	return w.Code
}

func basic(credentials string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))
}

// TestCredentials checks the forms of the Authorization header: those of ZooKeeper's snapshot command, and Basic as sent by browsers
// and curl -u.
func TestCredentials(t *testing.T) {
	s := newSetup(t, nil)
	for header, want := range map[string]int{
		"":                       401,
		"digest owner:pw":        200,
		"Digest owner:pw":        200,
		"digest super:pw":        200,
		"digest owner:wrong":     403,
		"digest guest:pw":        403,
		"digest owner":           401,
		"digest":                 401,
		"ip":                     403, // a known scheme, but the address has no role
		"x509":                   401,
		"sasl owner":             401,
		"world anyone":           401,
		"super":                  401,
		"auth":                   401,
		"Bearer owner:pw":        401,
		basic("owner:pw"):        200,
		basic("super:pw"):        200,
		basic("guest:pw"):        401, // a 401 makes a browser prompt for another user
		"Basic owner:pw":         401,
		"Basic":                  401,
		"digest owner:pw, owner": 403,
	} {
		s.clock.us += time.Hour.Microseconds()
		var headers []string
		if header != "" {
			headers = []string{"Authorization", header}
		}
		if got := s.ask(t, "10.0.0.1", "10.0.0.2", headers...); got != want {
			t.Errorf("%q: %d, want %d", header, got, want)
		}
	}
}

// TestOpenRootACL checks that if everyone has all permissions on /, local callers are authorized, as in ZooKeeper, and remote callers
// are not. Local callers need no credentials, because any made-up user would be accepted. A subset of the permissions is never enough.
func TestOpenRootACL(t *testing.T) {
	s := newSetup(t, nil)
	s.root = messages.WorldACL(messages.PermAll)
	any := []string{"Authorization", "digest any:thing"}
	for _, c := range []struct {
		from, at string
		headers  []string
		want     int
	}{
		{"127.0.0.1", "127.0.0.1", any, 200},
		{"::1", "::1", any, 200},
		{"127.0.0.1", "127.0.0.1", nil, 200},
		{"10.0.0.1", "10.0.0.2", nil, 401},
		{"127.0.0.1", "127.0.0.1", []string{"X-Forwarded-For", "10.0.0.1"}, 401},
		{"10.0.0.1", "10.0.0.2", any, 403},
		{"127.0.0.1", "127.0.0.1", append([]string{"X-Forwarded-For", "10.0.0.1"}, any...), 403},
		{"10.0.0.1", "10.0.0.2", []string{"Authorization", "digest super:pw"}, 200},
	} {
		if got := s.ask(t, c.from, c.at, c.headers...); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
	for bit := messages.Perm(1); bit <= messages.PermAll; bit <<= 1 {
		s.root = messages.WorldACL(messages.PermAll &^ bit)
		if got := s.ask(t, "127.0.0.1", "127.0.0.1", any...); got != 403 {
			t.Errorf("without permission %v: %d", bit, got)
		}
		if got := s.ask(t, "127.0.0.1", "127.0.0.1"); got != 401 {
			t.Errorf("without permission %v and user: %d", bit, got)
		}
	}
}

// TestRoles checks that each role includes the lower ones, whether it is granted by name or by address.
func TestRoles(t *testing.T) {
	id := func(credentials string) messages.Identity {
		digest, err := auth.NewDigest("", "")
		if err != nil {
			t.Fatal(err)
		}
		return messages.Identity{Scheme: "digest", ID: digest.ID(credentials)}
	}
	s := newSetup(t, func(o *Options) {
		o.Closed = true
		o.Roles = Roles{
			Viewers:   []messages.Identity{id("vera:pw"), {Scheme: "ip", ID: "10.1.0.0/16"}},
			Operators: []messages.Identity{id("otto:pw")},
			Admins:    []messages.Identity{id("ada:pw")},
		}
	})
	s.root = append(messages.WorldACL(messages.PermAll), s.root...)
	for _, c := range []struct {
		from, credentials       string
		viewer, operator, admin int
	}{
		{"10.0.0.1", "", 401, 401, 401},
		{"10.0.0.1", "vera:pw", 200, 403, 403},
		{"10.0.0.1", "otto:pw", 200, 200, 403},
		{"10.0.0.1", "ada:pw", 200, 200, 200},
		{"10.0.0.1", "owner:pw", 403, 403, 403},
		{"10.0.0.1", "super:pw", 200, 200, 200},
		{"10.0.0.1", "vera:wrong", 403, 403, 403},
		{"10.1.0.1", "", 200, 401, 401},
		{"10.1.0.1", "otto:pw", 200, 200, 403},
		{"10.1.0.1", "otto:wrong", 200, 403, 403},
	} {
		for need, want := range map[Role]int{Nobody: 200, Viewer: c.viewer, Operator: c.operator, Admin: c.admin} {
			for _, s.always = range []bool{false, true} {
				var headers []string
				if c.credentials != "" {
					headers = []string{"Authorization", "digest " + c.credentials}
				}
				s.need = need
				if got := s.ask(t, c.from, "127.0.0.1", headers...); got != want {
					t.Errorf("%q from %s as %v, always %v: %d, want %d", c.credentials, c.from, need, s.always, got, want)
				}
			}
		}
	}
}

// TestOpen checks that invalid credentials are ignored when no role is required.
func TestOpen(t *testing.T) {
	s := newSetup(t, nil)
	s.always = false
	for range 2 * attemptsBurst {
		if got := s.ask(t, "10.0.0.1", "10.0.0.2", "Authorization", "Bearer x"); got != 200 {
			t.Fatalf("an open port answers %d", got)
		}
	}
}

// TestIdle checks that while the server is not serving, the ACL of / is unknown but the roles still apply.
func TestIdle(t *testing.T) {
	s := newSetup(t, nil)
	s.idle = true
	for user, want := range map[string]int{"super": 200, "owner": 200, "guest": 403} {
		if got := s.ask(t, "10.0.0.1", "10.0.0.2", "Authorization", "digest "+user+":pw"); got != want {
			t.Errorf("%s: %d, want %d", user, got, want)
		}
	}
}

// TestForwardedFor checks that X-Forwarded-For is trusted only if configured, and then only its last entry, which the proxy wrote.
func TestForwardedFor(t *testing.T) {
	for believed, want := range map[bool]int{false: 403, true: 200} {
		s := newSetup(t, func(o *Options) {
			o.ForwardedFor = believed
			o.Roles.Admins = []messages.Identity{{Scheme: "ip", ID: "10.9.9.9"}}
		})
		got := s.ask(t, "10.0.0.1", "10.0.0.2",
			"Authorization", "ip", "X-Forwarded-For", "1.2.3.4", "X-Forwarded-For", "5.6.7.8, 10.9.9.9")
		if got != want {
			t.Errorf("believed %v: %d, want %d", believed, got, want)
		}
		if got := s.ask(t, "10.0.0.1", "10.0.0.2", "Authorization", "ip", "X-Forwarded-For", "10.9.9.9, 5.6.7.8"); got != 403 {
			t.Errorf("the client's own word counts: %d", got)
		}
	}
}

// TestGuessing checks that a caller that guesses passwords must wait, even with the correct password. Other users at the same address
// are unaffected, and the limit expires.
func TestGuessing(t *testing.T) {
	s := newSetup(t, nil)
	ask := func(from, credentials string) int {
		return s.ask(t, from, "10.0.0.2", "Authorization", basic(credentials))
	}
	for range attemptsBurst {
		if got := ask("10.0.0.1", "owner:guess"); got != 401 {
			t.Fatalf("a guess is answered %d", got)
		}
	}
	for _, c := range []struct {
		from, credentials string
		want              int
	}{
		{"10.0.0.1", "owner:guess", 429}, {"10.0.0.1", "owner:pw", 429}, {"10.0.0.1", "super:pw", 200}, {"10.0.0.7", "owner:pw", 200},
	} {
		if got := ask(c.from, c.credentials); got != c.want {
			t.Errorf("%s from %s: %d, want %d", c.credentials, c.from, got, c.want)
		}
	}
	s.clock.us += attemptsInterval.Microseconds()
	for _, want := range []int{401, 429} {
		if got := ask("10.0.0.1", "owner:guess"); got != want {
			t.Errorf("after a while: %d, want %d", got, want)
		}
	}
	s.clock.us += time.Hour.Microseconds()
	if got := ask("10.0.0.1", "owner:pw"); got != 200 {
		t.Errorf("after an hour: %d", got)
	}
}

// TestAttemptsAreBounded checks that attempts with many different user names cannot exhaust memory.
func TestAttemptsAreBounded(t *testing.T) {
	a := attempts{now: func() int64 { return 1 }, expiry: map[string]int64{}}
	for i := range 3 * maxTrackedUsers {
		a.failed(string(rune(i + 1000)))
	}
	if len(a.expiry) > maxTrackedUsers {
		t.Errorf("%d are kept", len(a.expiry))
	}
}
