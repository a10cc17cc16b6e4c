package e2e_test

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/console"
)

var creatorOnly = messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}

// digestOf returns the digest identity of a test user. All test users have the password "secret".
func digestOf(t *testing.T, user string) string {
	t.Helper()
	digest, err := auth.NewDigest("", "SHA1")
	if err != nil {
		t.Fatal(err)
	}
	return "digest:" + digest.ID(user+":secret")
}

// openAs sends a GET request to the admin port as a test user, and returns the decompressed body.
func (p consolePage) openAs(user, path string) io.Reader {
	p.t.Helper()
	r, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, p.base+path, http.NoBody)
	if err != nil {
		p.t.Fatal(err)
	}
	r.SetBasicAuth(user, "secret")
	response, err := http.DefaultClient.Do(r) //nolint:bodyclose // closed by the cleanup
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = response.Body.Close() })
	if response.Header.Get("Content-Type") != "application/gzip" {
		return response.Body
	}
	body, err := gzip.NewReader(response.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return body
}

func (p consolePage) textAs(user, path string) string {
	p.t.Helper()
	text, err := io.ReadAll(p.openAs(user, path))
	if err != nil {
		p.t.Fatal(err)
	}
	return string(text)
}

// openWithRoles starts a server with the operator olga and the admin adam. The client is logged in as ann, who is only a viewer.
func openWithRoles(t *testing.T) (consolePage, *client.Client) {
	t.Helper()
	return openConsole(t, map[string]string{
		"admin.viewers": digestOf(t, "ann"), "admin.operators": digestOf(t, "olga"), "admin.admins": digestOf(t, "adam"),
	})
}

// TestACLsDecideOnEveryRoute checks that an operator sees no names below a closed node and no credentials, and that each response
// reports what it omits.
func TestACLsDecideOnEveryRoute(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/closed", "", creatorOnly)
	createWithACL(t, c, "/closed/private", "") // readable, but its parent cannot be listed
	createWithACL(t, c, "/open", "")
	for _, lock := range []string{"/closed/private/lock-", "/open/lock-"} {
		if _, err := c.CreateWith(t.Context(), lock, nil, client.CreateOptions{Mode: client.EphemeralSequential}); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := c.GetW(t.Context(), "/closed/private"); err != nil {
		t.Fatal(err)
	}
	id, _ := c.Session()
	session := "/sessions/" + id.String()
	routes := []string{
		"/locks", "/console/api/locks", session, session + "/legacy", "/console/api/session?id=" + id.String(),
		"/commands/dump", "/commands/wchc", "/commands/wchp",
	}
	for _, route := range routes {
		if text := p.textAs("olga", route); !strings.Contains(text, `"hidden`) {
			t.Errorf("%s does not count the hidden entries: %s", route, text)
		}
		for _, user := range []string{"ann", "adam"} {
			if text := p.textAs(user, route); !strings.Contains(text, "private") || strings.Contains(text, `"hidden`) {
				t.Errorf("%s is incomplete for %s: %s", route, user, text)
			}
		}
	}
	for route, want := range map[string]string{
		"/locks": `"/open"`, session + "/legacy": `"path":"/open"`, "/locks?filter=other": `"hidden":1`, "/locks?path=/closed": "cannot list",
	} {
		if text := p.textAs("olga", route); !strings.Contains(text, want) {
			t.Errorf("%s lacks %s: %s", route, want, text)
		}
	}
	routes = append(routes, "/sessions", "/watchers?path=/closed", "/status", "/status/bundle", "/metrics", "/console/api/overview",
		"/console/api/me", "/console/api/settings", "/console/api/node?path=/closed")
	for _, about := range words.List() {
		routes = append(routes, "/commands/"+about.Names[0])
	}
	hash := strings.TrimPrefix(digestOf(t, "ann"), "digest:ann:")
	for _, route := range routes {
		text := p.textAs("olga", route)
		for _, secret := range []string{"closed/private", hash} {
			if strings.Contains(text, secret) {
				t.Errorf("%s shows %s", route, secret)
			}
		}
	}
}

func TestWatchersOfAHiddenNodeAreHidden(t *testing.T) {
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/closed", "", creatorOnly)
	createWithACL(t, c, "/closed/watched", "")
	for _, path := range []string{"/closed", "/closed/watched"} {
		if _, _, err := c.GetW(t.Context(), path); err != nil {
			t.Fatal(err)
		}
	}
	for _, route := range []string{"/watchers?", "/watchers?below=true&", "/console/api/watchers?", "/console/api/watchers?below=true&"} {
		watched := p.textAs("olga", route+"path=/closed/watched")
		absent := p.textAs("olga", route+"path=/closed/absent")
		if strings.ReplaceAll(watched, "watched", "absent") != absent || !strings.Contains(watched, "may not be listed") {
			t.Errorf("%s responds to an operator with %s and with %s", route, watched, absent)
		}
		for user, path := range map[string]string{"ann": "/closed/watched", "adam": "/closed/watched", "olga": "/closed"} {
			if text := p.textAs(user, route+"path="+path); !strings.Contains(text, `"total":1`) && !strings.Contains(text, `"sessions":1`) {
				t.Errorf("%s hides the watcher of %s from %s: %s", route, path, user, text)
			}
		}
	}
}

func TestMetricsHideTheChildrenOfAClosedRoot(t *testing.T) {
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/customer", "")
	if _, err := c.SetACL(t.Context(), "/", []messages.ACL{creatorOnly}, -1); err != nil {
		t.Fatal(err)
	}
	for route, count := range map[string]string{"/metrics": "troupe_hidden_series", "/commands/mntr": `"hidden"`} {
		if text := p.textAs("olga", route); strings.Contains(text, "customer") || !strings.Contains(text, count) {
			t.Errorf("%s shows the namespace or lacks %s", route, count)
		}
		if !strings.Contains(p.textAs("adam", route), "customer") {
			t.Errorf("%s does not show the namespace to an admin", route)
		}
	}
}

// TestChangesHideNamesAndValues checks two cases in which a watch event alone does not prove that the user may see a change.
func TestChangesHideNamesAndValues(t *testing.T) {
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/closed", "", creatorOnly)
	createWithACL(t, c, "/open", "")
	stream := json.NewDecoder(p.openAs("olga", "/console/api/changes?path=/"))
	next := func() (line console.ChangesLine) {
		if err := stream.Decode(&line); err != nil {
			t.Fatal(err)
		}
		return line
	}
	next() // the first line confirms that the watch is set
	createWithACL(t, c, "/closed/private", "")
	_, err := c.Multi(t.Context(),
		client.DeleteOp("/open", -1), client.CreateOp("/open", nil, client.CreateOptions{}),
		client.DeleteOp("/open", -1), client.CreateOp("/open", []byte("private"), client.CreateOptions{ACL: []messages.ACL{creatorOnly}}))
	if err != nil {
		t.Fatal(err)
	}
	createWithACL(t, c, "/last", "")
	hidden := 0
	for last := false; !last; {
		line := next()
		hidden += line.Hidden
		for _, change := range line.Changes {
			if last = change.Path == "/last"; strings.Contains(change.Path+change.Text, "private") {
				t.Errorf("the stream shows %+v", change)
			}
		}
	}
	if hidden != 1 {
		t.Errorf("%d changes are counted as hidden, want 1", hidden)
	}
}
