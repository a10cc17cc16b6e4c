package access

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
)

// withSASL adds the SASL users admin (a superuser), amy and owner, who all have the password sasl-pw.
func withSASL(t *testing.T, o *Options) {
	t.Helper()
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	password := func(user string) (string, bool) {
		return "sasl-pw", slices.Contains([]string{"admin", "amy", "owner"}, user)
	}
	scheme := &auth.SASL{Mechanism: digestmd5.NewServer(digestmd5.Clients, password), Supers: []string{"admin"}}
	if o.Auth, err = auth.NewRegistry(auth.IP{}, digest, scheme); err != nil {
		t.Fatal(err)
	}
}

func requestFrom(ctx context.Context, ip string) *http.Request {
	ctx = context.WithValue(ctx, http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(ip)})
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	r.RemoteAddr = ip + ":1234"
	return r
}

// TestSASLPasswords checks that a SASL password proves the SASL identity, and that a wrong one is rejected even where no role is required.
func TestSASLPasswords(t *testing.T) {
	s := newSetup(t, func(o *Options) {
		withSASL(t, o)
		o.Roles.Operators = []messages.Identity{{Scheme: "sasl", ID: "amy"}}
		o.Roles.Admins = []messages.Identity{digestID(t, "owner:pw")}
	})
	for _, c := range []struct {
		header                string
		open, operator, admin int
	}{
		{basic("admin:sasl-pw"), 200, 200, 200},
		{"digest admin:sasl-pw", 200, 200, 200},
		{basic("amy:sasl-pw"), 200, 200, 403},
		{basic("amy:wrong"), 401, 401, 401},
		{"digest admin:", 401, 401, 401},
		{basic("guest:sasl-pw"), 200, 401, 401},
		{basic("owner:sasl-pw"), 200, 403, 403},
		{basic("owner:pw"), 200, 200, 200}, // the digest user of the same name, who is a listed admin
	} {
		for need, want := range map[Role]int{Nobody: 200, Viewer: c.open, Operator: c.operator, Admin: c.admin} {
			s.need, s.always = need, need > Viewer
			if got := s.ask(t, "10.0.0.1", "10.0.0.2", "Authorization", c.header); got != want {
				t.Errorf("%q as %v: %d, want %d", c.header, need, got, want)
			}
		}
	}
	s.need, s.always = Viewer, false
	for range attemptsBurst {
		s.ask(t, "10.0.0.7", "10.0.0.2", "Authorization", basic("admin:guess"))
	}
	if got := s.ask(t, "10.0.0.7", "10.0.0.2", "Authorization", basic("admin:sasl-pw")); got != 429 {
		t.Errorf("after %d guesses on an open route: %d, want 429", attemptsBurst, got)
	}
}

// TestRolesOnClientPort checks that settings meant for the admin port give remote callers nothing on the client port.
func TestRolesOnClientPort(t *testing.T) {
	s := newSetup(t, func(o *Options) {
		o.Closed, o.ForwardedFor = true, true
		o.Roles = Roles{
			Operators: []messages.Identity{{Scheme: "world", ID: "anyone"}}, Admins: []messages.Identity{{Scheme: "ip", ID: "10.9.9.9"}},
		}
	})
	r := requestFrom(WithClientPort(t.Context(), nil), "10.0.0.1")
	r.Header.Set("X-Forwarded-For", "10.9.9.9")
	if r, f := s.authorizer.Authorize(r, Rule{Need: Viewer, Summary: true}); f != nil || CallerOf(r.Context()).Role != Nobody {
		t.Errorf("rejection %+v and role %v, want neither", f, CallerOf(r.Context()).Role)
	}
}

// TestOwnerIsLookedUpOnce checks that the lookup happens once per connection, and not for probes.
func TestOwnerIsLookedUpOnce(t *testing.T) {
	lookups := 0
	s := newSetup(t, func(o *Options) { o.PeerUser = func(_, _ netip.AddrPort) (int, error) { lookups++; return 0, nil } })
	r := requestFrom(WithConnection(t.Context()), "127.0.0.1")
	for i, need := range []Role{Nobody, Operator, Admin} {
		if _, f := s.authorizer.Authorize(r, Rule{Need: need, Exempt: Owner}); f != nil || lookups != min(i, 1) {
			t.Errorf("%v: rejection %+v after %d lookups", need, f, lookups)
		}
	}
}

// TestRejectionsWithoutQuorum checks that a server that is not serving asks for a password only if one could help, and that it reads the
// stored ACL only for the owner.
func TestRejectionsWithoutQuorum(t *testing.T) {
	for _, c := range []struct {
		from      string
		superuser bool
		status    int
		text      string
	}{
		{"127.0.0.1", false, 503, "not currently serving"},
		{"127.0.0.1", true, 401, "password"},
		{"10.0.0.1", false, 401, "admin.admins"},
		{"10.0.0.1", true, 401, "password"},
	} {
		read := false
		s := newSetup(t, func(o *Options) {
			o.Superuser = c.superuser
			o.Roles = Roles{}
			o.StoredRootACL = func(*http.Request) ([]messages.ACL, bool) { read = true; return nil, false }
		})
		s.idle = true
		_, f := s.authorizer.Authorize(requestFrom(t.Context(), c.from), Rule{Need: Admin, Exempt: OwnerOfOpenRoot, Data: true})
		if f == nil || f.Status != c.status || !strings.Contains(f.Text, c.text) || strings.Contains(f.Text, "password") != c.superuser {
			t.Errorf("%+v: %+v", c, f)
		}
		if read != (c.from == "127.0.0.1") {
			t.Errorf("%+v: the stored ACL was read: %v", c, read)
		}
	}
}

// TestRefusalsAreAudited checks that refusals are recorded at a limited rate, and without text that may be a password.
func TestRefusalsAreAudited(t *testing.T) {
	var lines []string
	s := newSetup(t, func(o *Options) {
		o.Audit = func(ids []messages.Identity, address, operation string, failed bool) {
			lines = append(lines, fmt.Sprint(len(ids), " ", address, " ", operation, " ", failed))
		}
	})
	for range 3 * attemptsBurst {
		r := requestFrom(t.Context(), "10.0.0.1")
		r.SetBasicAuth("password-in-the-wrong-field", "amy")
		s.authorizer.Authorize(r, Rule{Need: Admin, Exempt: Owner, Name: "recover"})
	}
	if want := slices.Repeat([]string{"1 10.0.0.1 recover true"}, attemptsBurst); !slices.Equal(lines, want) {
		t.Errorf("audit log %q, want %q", lines, want)
	}
}

func digestID(t *testing.T, credentials string) messages.Identity {
	t.Helper()
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	return messages.Identity{Scheme: "digest", ID: digest.ID(credentials)}
}

// TestRootACLGrantsNoRole checks that a caller who has named itself in the ACL of / gets no role, and learns how to get one.
func TestRootACLGrantsNoRole(t *testing.T) {
	other := []messages.Identity{digestID(t, "other:pw")}
	for name, roles := range map[string]Roles{
		"none": {}, "viewers": {Viewers: other}, "operators": {Operators: other}, "admins": {Admins: other},
	} {
		for _, closed := range []bool{false, true} {
			s := newSetup(t, func(o *Options) { o.Roles, o.Closed = roles, closed })
			s.root = append(s.root, messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: "ip", ID: "10.0.0.0/8"}})
			for port, ctx := range map[string]context.Context{"admin": t.Context(), "client": WithClientPort(t.Context(), nil)} {
				for _, header := range []string{"ip", "digest guest:pw", "digest owner:pw", "digest super:pw"} {
					r := requestFrom(ctx, "10.0.0.1")
					r.Header.Set("Authorization", header)
					_, f := s.authorizer.Authorize(r, Rule{Need: Admin})
					if want := header == "digest super:pw"; (f == nil) != want {
						t.Errorf("%q on the %s port with the list %s, closed %v: rejection %+v", header, port, name, closed, f)
					}
					if f == nil {
						continue
					}
					namesKeys := strings.Contains(f.Text, "superUser or DigestAuthenticationProvider.superDigest")
					if !namesKeys || strings.Contains(f.Text, "admin.admins makes every caller need a role") == closed {
						t.Errorf("%q on the %s port with the list %s, closed %v: wrong advice: %s", header, port, name, closed, f.Text)
					}
				}
			}
		}
	}
}

// TestRootACLGrantsNoWord checks that a client that is named in the ACL of / may not send an operator's four-letter words.
func TestRootACLGrantsNoWord(t *testing.T) {
	s := newSetup(t, func(o *Options) { withSASL(t, o) })
	ids := []messages.Identity{{Scheme: "ip", ID: "10.0.0.1"}, {Scheme: "sasl", ID: "amy"}}
	s.root = []messages.ACL{{Perms: messages.PermAll, ID: ids[1]}}
	if err := s.authorizer.AuthorizeWord("move_leader", ids, "10.0.0.1:1234", "10.0.0.2:2181"); err == nil {
		t.Error("the word was authorized")
	}
}

// fromPage authorizes a request of a page for the role admin.
func (s *setup) fromPage(t *testing.T, pattern, body string, headers ...string) (*http.Request, *Rejection) {
	r := requestFrom(t.Context(), "10.0.0.1")
	r.Pattern = pattern
	r.Body = io.NopCloser(strings.NewReader(body))
	r.Header.Set(ownLoginHeader, "page")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return s.authorizer.Authorize(r, Rule{Need: Admin})
}

// TestProxyCredentials checks that a proxy's Authorization header neither hides a page's login nor locks its user out, and that it still
// counts if it is valid.
func TestProxyCredentials(t *testing.T) {
	s := newSetup(t, func(o *Options) { withSASL(t, o) })
	foreign := basic("admin:other")
	if _, f := s.fromPage(t, "", "", "Authorization", basic("admin:sasl-pw")); f != nil {
		t.Errorf("valid credentials from the proxy: %+v", f)
	}
	for range 1000 {
		s.clock.us += 1e6
		_, f := s.fromPage(t, "", "", "Authorization", foreign)
		if f == nil || f.Status != http.StatusUnauthorized || strings.Contains(f.Text, "wrong") {
			t.Fatalf("without a login: %+v", f)
		}
	}
	r, f := s.fromPage(t, LoginPattern, `{"user":"admin","password":"sasl-pw"}`, "Authorization", foreign)
	if f != nil {
		t.Fatalf("login: %+v", f)
	}
	w := httptest.NewRecorder()
	s.authorizer.LogIn(w, r)
	cookie, _, _ := strings.Cut(w.Header().Get("Set-Cookie"), ";")
	for _, header := range []string{foreign, basic("amy:sasl-pw"), "Bearer token"} {
		if _, f := s.fromPage(t, "", "", "Authorization", header, "Cookie", cookie); f != nil {
			t.Errorf("with a login and %q: %+v", header, f)
		}
	}
}

// TestPagesShareTheLimit checks that wrong passwords in a page's requests count against the usual limit, and are audited with their user.
func TestPagesShareTheLimit(t *testing.T) {
	audited := 0
	s := newSetup(t, func(o *Options) {
		withSASL(t, o)
		o.Audit = func(ids []messages.Identity, _, _ string, _ bool) {
			if slices.ContainsFunc(ids, func(id messages.Identity) bool { return auth.UserName(id) == "admin" }) {
				audited++
			}
		}
	})
	for i := range attemptsBurst {
		s.fromPage(t, "", "", "Authorization", basic(fmt.Sprint("admin:wrong", i)))
	}
	if audited != attemptsBurst {
		t.Errorf("%d of %d wrong passwords were audited", audited, attemptsBurst)
	}
	right := basic("admin:sasl-pw")
	if got := s.ask(t, "10.0.0.1", "10.0.0.2", "Authorization", right); got != http.StatusTooManyRequests {
		t.Errorf("a script gets the status %d", got)
	}
	s.fromPage(t, "", "", "Authorization", basic("admin:unchecked"))
	if _, f := s.fromPage(t, "", "", "Authorization", right); f == nil {
		t.Error("a page may try another password")
	}
	s.clock.us += attemptsInterval.Microseconds()
	s.fromPage(t, "", "", "Authorization", basic("admin:unchecked"))
	if _, f := s.fromPage(t, "", "", "Authorization", right); f == nil {
		t.Error("a password that the limit had refused counts as a repetition")
	}
}
