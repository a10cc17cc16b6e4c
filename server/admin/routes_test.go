package admin_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// class is a group of routes with the same access rules. Its value is the letter that stands for it in the tests.
type class string

const (
	probeClass    class = "p" // needs no role
	summaryClass  class = "s" // viewer, but open to everyone on the client port
	viewClass     class = "v" // viewer
	resetClass    class = "z" // operator, but open to everyone on an open admin port, as in ZooKeeper
	operateClass  class = "o" // operator
	endClass      class = "e" // operator; the owner needs an open ACL on /
	repairClass   class = "r" // admin
	feedClass     class = "f" // admin; the owner needs a login if clients do
	dataClass     class = "d" // like feedClass, and the owner needs an open ACL on /
	snapshotClass class = "n" // like dataClass, and the owner must send some user name
)

// classes lists every route and command, so that adding one forces a decision about who may use it.
func classes() map[string]class {
	all := map[string]class{}
	add := func(c class, prefix string, paths ...string) {
		for _, path := range paths {
			all[prefix+path] = c
		}
	}
	add(probeClass, "GET ", "/livez", "/readyz", "/safe-to-stop")
	add(probeClass, "", "/healthz", "/commands/ruok", "POST /console/api/logout")
	add(summaryClass, "GET ", "/members", "/status")
	add(viewClass, "", "/", "/metrics", "/commands", "/commands/{$}", "/commands/{name}")
	add(viewClass, "GET ", "/{$}", "/console/{page}", "/console/web/{file...}", "/console/api/me", "/console/api/overview",
		"/console/api/manual", "/console/manual/{picture}", "/console/api/settings",
		"/restore", "/recovery", "/takeover", "/restart", "/console/api/charts")
	add(viewClass, "GET ", "/actors", "/console/api/actors")
	// These reveal paths and sessions, like the wchp and dump commands.
	add(viewClass, "GET ", "/sessions", "/sessions/{id}", "/sessions/{id}/legacy", "/locks", "/watchers", "/console/api/clients",
		"/console/api/watchers", "/console/api/locks", "/console/api/session", "/console/api/session/legacy")
	add(viewClass, "GET ", "/trace")
	// These use the user's own session, so ACLs apply.
	add(viewClass, "GET ", "/console/api/children", "/console/api/nearest", "/console/api/find", "/console/api/changes", "/console/api/node",
		"/console/api/node/wait", "/console/api/node/below")
	add(viewClass, "POST ", "/console/api/node/set", "/console/api/node/create", "/console/api/node/delete", "/console/api/node/acl/preview",
		"/console/api/node/acl", "/console/api/check", "/console/api/login")
	add(viewClass, "/commands/", "actors", "configuration", "connections", "dirs", "dump", "environment", "get_trace_mask", "hash",
		"initial_configuration", "is_read_only", "last_snapshot", "leader", "monitor", "observers", "server_stats",
		"slow_writes", "stages", "stats", "system_properties", "voting_view", "watch_summary", "watches",
		"watches_by_path", "zabstate")
	add(resetClass, "/commands/", "stat_reset", "connection_stat_reset", "observer_connection_stat_reset", "set_trace_mask")
	add(operateClass, "", "POST /leave", "POST /move-leader", "POST /restart", "GET /status/bundle", "/commands/move_leader")
	add(viewClass, "GET /console/api/member/", "access", "writes")
	add(operateClass, "", "GET /console/api/member/warnings", "POST /console/api/member/transfer")
	add(endClass, "POST ", "/sessions/{id}/end", "/console/api/session/end")
	add(repairClass, "POST ", "/recovery", "/takeover")
	add(repairClass, "GET ", "/backups") // reveals no data
	add(viewClass, "GET ", "/limits", "/rebalance")
	add(operateClass, "POST ", "/limits", "/rebalance")
	add(repairClass, "POST ", "/log-level", "/consumers/{id}/skip", "/codecs/{id}/retire")
	add(dataClass, "", "GET /users", "POST /users", "POST /users/subtrees")
	add(feedClass, "", "/feed")
	add(dataClass, "POST ", "/restore", "/restore/subtree", "/undelete")
	add(dataClass, "GET ", "/history", "/history/value", "/history/deleted", "/backup")
	add(snapshotClass, "/commands/", "snapshot", "restore")
	return all
}

// origin describes how a request reaches the server.
type origin struct {
	remote, otherUser, unknownUser, clientPort bool
	host, user, header, value                  string
}

// request creates a request for a route's pattern. On the client port, the connection proves the user.
func (o origin) request(pattern string, id func(user string) []messages.Identity) *http.Request {
	method, path, found := strings.Cut(pattern, " ")
	if !found {
		method, path = http.MethodGet, pattern
	}
	q := httptest.NewRequest(method, strings.NewReplacer("{$}", "", "{", "", "...}", "", "}", "").Replace(path), http.NoBody)
	at, ctx := "127.0.0.1", q.Context()
	if o.remote {
		at = "10.0.0.1"
	}
	q.Host, q.RemoteAddr = at, at+":1234"
	if o.host != "" {
		q.Host = o.host
	}
	if o.header != "" {
		q.Header.Set(o.header, o.value)
	}
	switch {
	case o.clientPort && o.user != "":
		ctx = access.WithClientPort(ctx, id(o.user))
	case o.clientPort:
		ctx = access.WithClientPort(ctx, nil)
	case o.user != "":
		q.SetBasicAuth(o.user, "pw")
	}
	return q.WithContext(context.WithValue(ctx, http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(at)}))
}

func (o origin) peerUser(_, _ netip.AddrPort) (int, error) {
	switch {
	case o.unknownUser:
		return 0, errors.New("the socket is closed")
	case o.otherUser:
		return os.Geteuid() + 1, nil
	}
	return os.Geteuid(), nil
}

const everything = "psvzoerfdn"

// callers lists the classes of routes that each kind of caller may use in four configurations: the default, with an ACL on / that names
// only ada, with required SASL authentication, and with role lists. The last two make ada an admin.
var callers = map[string]struct {
	origin
	open, rootACL, sasl, roles string
}{
	"owner":                     {origin{}, "psvzoerfd", "psvzorf", "psvzoer", "p"},
	"owner with a made-up user": {origin{user: "guest"}, everything, "psvzorf", "psvzoer", "p"},
	"owner by localhost":        {origin{host: "localhost:8080"}, "psvzoerfd", "psvzorf", "psvzoer", "p"},
	"owner by an allowed name":  {origin{host: "proxy.example"}, "psvzoerfd", "psvzorf", "psvzoer", "p"},
	"foreign Host":              {origin{host: "page.example", user: "guest"}, "psvz", "psvz", "psvz", "p"},
	"proxied":                   {origin{header: "X-Forwarded-For", value: "10.0.0.1", user: "guest"}, "psvz", "psvz", "psvz", "p"},
	"other local user":          {origin{otherUser: true}, "psvz", "psvz", "psvz", "p"},
	"other local, made-up user": {origin{otherUser: true, user: "guest"}, "psvz", "psvz", "psvz", "p"},
	"unknown local user":        {origin{unknownUser: true, user: "guest"}, "psvz", "psvz", "psvz", "p"},
	"remote":                    {origin{remote: true}, "psvz", "psvz", "psvz", "p"},
	"remote, made-up user":      {origin{remote: true, user: "guest"}, "psvz", "psvz", "psvz", "p"},
	"viewer":                    {origin{remote: true, user: "vera"}, "psvz", "psvz", "psvz", "psv"},
	"operator":                  {origin{remote: true, user: "otto"}, "psvz", "psvz", "psvz", "psvzoe"},
	"admin":                     {origin{remote: true, user: "ada"}, "psvz", "psvz", everything, everything},

	"client port, owner":            {origin{clientPort: true, host: "page.example"}, "psvzoerfd", "psvzorf", "psvzoer", "ps"},
	"client port, other local user": {origin{clientPort: true, otherUser: true, user: "guest"}, "ps", "ps", "ps", "ps"},
	"client port, remote":           {origin{clientPort: true, remote: true}, "ps", "ps", "ps", "ps"},
	"client port, made-up user":     {origin{clientPort: true, remote: true, user: "guest"}, "ps", "ps", "ps", "ps"},
	"client port, viewer":           {origin{clientPort: true, remote: true, user: "vera"}, "ps", "ps", "ps", "psv"},
	"client port, operator":         {origin{clientPort: true, remote: true, user: "otto"}, "ps", "ps", "ps", "psvzoe"},
	"client port, admin":            {origin{clientPort: true, remote: true, user: "ada"}, "ps", "ps", everything, everything},
}

// embed runs servers until the test ends. It avoids servertest, which Go would compile a second time for the tests of this package.
func embed(t *testing.T, o server.EmbedOptions) *server.Embedded {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	servers, err := server.Embed(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(servers.Stop)
	return servers
}

// adminOf returns the admin server of a started server, which does not export it.
func adminOf(s *server.Server) *admin.Server {
	return (*admin.Server)(reflect.ValueOf(s).Elem().FieldByName("admin").UnsafePointer())
}

// TestRoles requests every route and command of a complete server as every kind of caller.
func TestRoles(t *testing.T) {
	keys := map[string]string{"admin.allowedHosts": "proxy.example", "stages": "feed"}
	a := adminOf(embed(t, server.EmbedOptions{Keys: keys}).Server(1))
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	id := func(user string) []messages.Identity {
		return []messages.Identity{{Scheme: "digest", ID: digest.ID(user + ":pw")}}
	}
	all := classes()
	served, admitted := a.WithoutHandlers()
	for _, about := range words.List() {
		served["/commands/"+about.Names[0]] = true
	}
	for pattern := range served {
		if all[pattern] == "" {
			t.Errorf("%s is missing from classes(): decide who may use it", pattern)
		}
	}
	admits := func(o access.Options, from origin, pattern string) bool {
		o.PeerUser = from.peerUser
		return admitted(o, from.request(pattern, id))
	}
	open := a.AccessOptions()
	open.RootACL = func() ([]messages.ACL, bool) { return messages.WorldACL(messages.PermAll), true }
	rootACL, sasl, roles := open, open, open
	rootACL.RootACL = func() ([]messages.ACL, bool) {
		return []messages.ACL{{Perms: messages.PermAll, ID: id("ada")[0]}}, true
	}
	sasl.RequiredSchemes, sasl.Roles.Admins = []string{"sasl"}, id("ada")
	roles.Closed, roles.Roles = true, access.Roles{Viewers: id("vera"), Operators: id("otto"), Admins: id("ada")}
	for pattern, class := range all {
		if !served[pattern] {
			t.Errorf("%s is in classes(), but is not served", pattern)
		}
		for name, c := range callers {
			for _, setup := range []struct {
				name, allowed string
				o             access.Options
			}{{"default", c.open, open}, {"ACL on /", c.rootACL, rootACL}, {"SASL", c.sasl, sasl}, {"roles", c.roles, roles}} {
				if got, want := admits(setup.o, c.origin, pattern), strings.Contains(setup.allowed, string(class)); got != want {
					t.Errorf("%s as %q with %s: admitted %v, want %v", pattern, name, setup.name, got, want)
				}
			}
		}
		sensitive := strings.HasPrefix(pattern, "POST ") || !strings.Contains("psv", string(class))
		if sensitive && !strings.HasPrefix(pattern, "/commands/") && // the commands' handler checks the origin itself
			admits(roles, origin{user: "ada", header: "Sec-Fetch-Site", value: "cross-site"}, pattern) {
			t.Errorf("%s admits pages of other origins", pattern)
		}
	}
}

// TestDisabledRoutes checks that the settings for ZooKeeper's snapshot and restore commands also cover the equivalent routes.
func TestDisabledRoutes(t *testing.T) {
	a := adminOf(embed(t, server.EmbedOptions{Keys: map[string]string{
		"admin.snapshot.enabled": "false", "admin.restore.enabled": "false", "DigestAuthenticationProvider.superDigest": admin.SuperDigest,
	}}).Server(1))
	for pattern, class := range classes() {
		if class != dataClass || strings.Contains(pattern, " /users") {
			continue
		}
		key := "admin.snapshot.enabled"
		if strings.HasPrefix(pattern, "POST ") {
			key = "admin.restore.enabled"
		}
		q, w := origin{remote: true}.request(pattern, nil), httptest.NewRecorder()
		q.SetBasicAuth("super", "secret")
		a.Handler().ServeHTTP(w, q)
		if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), key) {
			t.Errorf("%s: %d %s, want 503 with %s", pattern, w.Code, w.Body, key)
		}
	}
}
