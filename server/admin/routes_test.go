package admin

import (
	"context"
	"encoding/base64"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/access"
)

// rule describes who may use a route: the minimum role, and which callers need that role even when no users are configured. A route
// rejects cross-origin requests unless it serves a web page or only returns data that browsers hide from other origins.
type rule struct {
	role access.Role
	// asks names the callers that need the role on an open port: "nobody", "remote" or "all". "all" includes local callers, unless
	// everyone has all permissions on /.
	asks string
}

// rules lists every route, so that adding one forces a decision about who may use it.
func rules() map[string]rule {
	all := map[string]rule{}
	add := func(d rule, method string, paths ...string) {
		for _, path := range paths {
			all[method+" "+path] = d
		}
	}
	add(rule{access.Nobody, "nobody"}, "GET", "/livez", "/readyz", "/safe-to-stop")
	viewer := rule{access.Viewer, "nobody"}
	add(viewer, "GET", "/{$}", "/console/{page}", "/console/web/{file...}", "/console/api/me", "/console/api/overview",
		"/console/api/manual", "/console/manual/{picture}", "/console/api/settings",
		"/restore", "/members", "/status", "/recovery", "/takeover", "/restart")
	// These reveal paths and sessions, like the wchp and dump commands.
	add(viewer, "GET", "/sessions", "/sessions/{id}", "/sessions/{id}/legacy", "/locks", "/watchers", "/console/api/clients",
		"/console/api/watchers", "/console/api/locks", "/console/api/session", "/console/api/session/legacy")
	// These use the user's own session, so ACLs apply.
	add(viewer, "GET", "/console/api/children", "/console/api/nearest", "/console/api/find", "/console/api/changes", "/console/api/node",
		"/console/api/node/wait", "/console/api/node/below")
	add(viewer, "POST", "/console/api/node/set", "/console/api/node/create", "/console/api/node/delete", "/console/api/node/acl/preview",
		"/console/api/node/acl", "/console/api/check")
	add(rule{access.Operator, "nobody"}, "POST", "/leave", "/move-leader")
	add(rule{access.Operator, "remote"}, "POST", "/restart")
	add(rule{access.Operator, "remote"}, "GET", "/status/bundle")
	add(rule{access.Operator, "all"}, "POST", "/sessions/{id}/end", "/console/api/session/end")
	add(rule{access.Admin, "nobody"}, "POST", "/recovery", "/takeover")
	add(rule{access.Admin, "all"}, "POST", "/restore", "/restore/subtree", "/undelete")
	add(rule{access.Admin, "all"}, "GET", "/history", "/history/value", "/backup")
	return all
}

// TestRoles requests every route as every kind of caller.
func TestRoles(t *testing.T) {
	env := idleEnvironment(t)
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	one := func(user string) []messages.Identity {
		return []messages.Identity{{Scheme: "digest", ID: digest.ID(user + ":pw")}}
	}
	root := messages.WorldACL(messages.PermAll)
	a, err := Start(env, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	users := map[string]access.Role{
		"": access.Nobody, "guest": access.Nobody, "vera": access.Viewer, "otto": access.Operator, "ada": access.Admin,
	}
	all, passed := rules(), false
	ask := func(r route, at, user, site string) bool {
		method, path, _ := strings.Cut(r.pattern, " ")
		path = strings.NewReplacer("{$}", "", "{id}", "0x1", "{page}", "nodes", "{file...}", "app.js").Replace(path)
		q := httptest.NewRequest(method, path, http.NoBody)
		q.RemoteAddr = at + ":1234"
		q = q.WithContext(context.WithValue(q.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(at)}))
		if user != "" {
			q.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user+":pw")))
		}
		if site != "" {
			q.Header.Set("Sec-Fetch-Site", site)
		}
		r.handler = func(http.ResponseWriter, *http.Request) { passed = true }
		passed = false
		a.guarded(&r).ServeHTTP(httptest.NewRecorder(), q)
		return passed
	}
	seen := map[string]bool{}
	for _, closed := range []bool{true, false} {
		o := access.Options{
			Auth: env.Auth, Runtime: env.Runtime, Log: env.Runtime.Log, Closed: closed,
			RootACL: func() ([]messages.ACL, bool) { return root, true },
		}
		if closed {
			o.Roles = access.Roles{Viewers: one("vera"), Operators: one("otto"), Admins: one("ada")}
		}
		for _, r := range a.routes() {
			a.authorizer = access.New(o) // resets the count of failed logins
			seen[r.pattern] = true
			d, ok := all[r.pattern]
			if !ok {
				t.Errorf("%s isn't in the list of rules: who may ask for it?", r.pattern)
				continue
			}
			for _, at := range []string{"127.0.0.1", "10.0.0.1"} {
				for user, role := range users {
					want := role >= d.role
					if !closed {
						want = d.asks == "nobody" || at == "127.0.0.1"
					}
					if got := ask(r, at, user, ""); got != want {
						t.Errorf("%s at %s as %q, port closed %v: lets in %v, want %v", r.pattern, at, user, closed, got, want)
					}
				}
			}
			if changes := strings.HasPrefix(r.pattern, "POST ") || d.asks != "nobody"; changes && ask(r, "127.0.0.1", "ada", "cross-site") {
				t.Errorf("%s lets in pages of other origins", r.pattern)
			}
		}
	}
	for pattern := range all {
		if !seen[pattern] {
			t.Errorf("%s is in the list of rules, but isn't served", pattern)
		}
	}
}
