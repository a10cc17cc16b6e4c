package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// consolePage simulates a console page in a browser.
type consolePage struct {
	t        *testing.T
	base     string
	password string // the password of the user ann; "" if not logged in
	reads    bool   // writing is disabled
}

// ask sends a request and returns the status and the last line of the response. With a body, the request is a POST.
func (p consolePage) ask(path, body string) (int, map[string]any) {
	p.t.Helper()
	method, content := http.MethodGet, io.Reader(http.NoBody)
	if body != "" {
		method, content = http.MethodPost, strings.NewReader(body)
	}
	r, err := http.NewRequestWithContext(p.t.Context(), method, p.base+"/console/api/"+path, content)
	if err != nil {
		p.t.Fatal(err)
	}
	if p.password != "" {
		r.SetBasicAuth("ann", p.password)
	}
	if !p.reads {
		r.Header.Set("X-Troupe-Write", "on")
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer answer.Body.Close()
	all, err := io.ReadAll(answer.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	lines := bytes.Split(bytes.TrimSpace(all), []byte("\n"))
	var document map[string]any
	if err := json.Unmarshal(lines[len(lines)-1], &document); err != nil {
		p.t.Fatalf("%s: %v in %q", path, err, all)
	}
	return answer.StatusCode, document
}

// wants fails the test unless the response has the given status and contains all the texts.
func (p consolePage) wants(path, body string, status int, texts ...string) {
	p.t.Helper()
	got, document := p.ask(path, body)
	text, _ := json.Marshal(document)
	if got != status && document["failure"] == nil { // after a line of progress, a failure has the status 200
		p.t.Errorf("%s %s: %d %s, want %d", path, body, got, text, status)
	}
	for _, one := range texts {
		if !strings.Contains(string(text), one) {
			p.t.Errorf("%s %s: %s has no %q", path, body, text, one)
		}
	}
}

// asAnn makes a client log in as the user ann.
func asAnn(o *client.Options) {
	o.Auth = []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte("ann:secret")}}
}

// openConsole starts a standalone server, and returns a page of its console and a client of the user ann.
func openConsole(t *testing.T, keys map[string]string, stages ...custom.Spec) (consolePage, *client.Client) {
	t.Helper()
	m := servertest.Start(t, servertest.Options{Keys: keys, Stages: stages}).Members[0]
	return consolePage{t: t, base: "http://" + m.AdminAddress()}, m.Connect(asAnn)
}

func createWithACL(t *testing.T, c *client.Client, path, value string, acl ...messages.ACL) {
	t.Helper()
	if _, err := c.CreateWith(t.Context(), path, []byte(value), client.CreateOptions{ACL: acl}); err != nil {
		t.Fatal(err)
	}
}

// TestNodeRequests checks that node requests are applied once and only to the expected version, and that invalid requests are rejected.
func TestNodeRequests(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, map[string]string{"console.write": "true"})
	createWithACL(t, c, "/a", "one")
	createWithACL(t, c, "/a/b", "")
	p.wants("node?path=/a", "", 200, `"data":"b25l"`, `"kind":"persistent"`, `"version":0`)
	p.wants("node?path=/none", "", 404, "NoNode")
	for _, path := range []string{"a", "/a/", "/a//b", "/../etc", "/%00"} {
		p.wants("node?path="+path, "", 400, "invalid path")
	}
	p.wants("node/set", `{"path":"/a","data":"dHdv","version":0}`, 200, `"version":1`)
	p.wants("node/set", `{"path":"/a","data":"b3RoZXI=","version":0}`, 409, "BadVersion")
	p.wants("node/set", `{"path":"/a","data":"b3RoZXI=","version":-1}`, 400, "version")
	p.wants("node/set", `{"path":"/a","data":"b3RoZXI="}`, 400, "version")
	p.wants("node/set", `{"path":"/a","data":"no base64!","version":1}`, 400)
	p.wants("node/set", `{"path":"/a","dta":"","version":1}`, 400, "dta")
	p.wants("node/set", `{"path":"/a","version":1,"data":"`+strings.Repeat("AAAA", 400_000)+`"}`, 413, "jute.maxbuffer")
	p.wants("node?path=/a", "", 200, `"data":"dHdv"`)

	p.wants("node/create", `{"path":"/a/s-","kind":"persistent","sequential":true}`, 200, `"/a/s-0000000001"`)
	p.wants("node/create", `{"path":"/a/t","kind":"ttl","ttl":60000}`, 200)
	p.wants("node?path=/a/t", "", 200, `"size":0`)
	p.wants("node/create", `{"path":"/a/t","kind":"ttl","ttl":0}`, 400, "ttl")
	p.wants("node/create", `{"path":"/a/e","kind":"ephemeral"}`, 400, "kind")
	p.wants("node/create", `{"path":"/a/b","kind":"persistent"}`, 409, "NodeExists")
	p.wants("node/create", `{"path":"/x/y","kind":"persistent"}`, 404, "/x does not exist")

	p.wants("node/below?path=/a", "", 200, `"nodes":4`)
	p.wants("node/delete", `{"path":"/"}`, 400)
	p.wants("node/delete", `{"path":"/a"}`, 409, "children")
	p.wants("node/delete", `{"path":"/a","below":true}`, 200, `"nodes":4`)
	p.wants("node?path=/a", "", 404)
}

// TestNodeRights checks that ACLs limit what a user can read and change, and that a denial names the user's identities.
func TestNodeRights(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, map[string]string{"console.write": "true"})
	createWithACL(t, c, "/own", "secret value", messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}})
	createWithACL(t, c, "/own/below", "", messages.WorldACL(messages.PermAll)...)
	p.wants("node?path=/own", "", 403, "ip:127.0.0.1", "NoAuth")
	p.wants("node/set", `{"path":"/own","version":0}`, 403, "ip:127.0.0.1", "NoAuth")
	p.wants("node/delete", `{"path":"/own/below"}`, 403, "ip:127.0.0.1")
	ann := p
	ann.password = "secret"
	ann.wants("node?path=/own", "", 200, `"data":"c2VjcmV0IHZhbHVl"`)
	ann.wants("node/set", `{"path":"/own","version":0}`, 200)

	others := `"acl":[{"scheme":"digest","id":"bob","perms":"cdrwa","password":"pw"}]`
	ann.wants("node/acl/preview", `{"path":"/own","aversion":0,`+others+`}`, 200, `"locks_out":true`)
	ann.wants("node/acl/preview", `{"path":"/own","aversion":0,"below":true,"acl":[{"scheme":"auth","perms":"cdrwa"}]}`, 200,
		`"locks_out":false`, `"nodes":2`)
	ann.wants("node/acl", `{"path":"/own","aversion":3,`+others+`}`, 409, "BadVersion")
	ann.wants("node/acl", `{"path":"/own","aversion":0,"acl":[]}`, 400, "ACL is empty")
	ann.wants("node/acl", `{"path":"/own","aversion":0,"acl":[{"scheme":"world","id":"anyone","perms":"rz"}]}`, 400, "permission")
	ann.wants("node/acl", `{"path":"/own","aversion":0,"acl":[{"scheme":"digest","id":"bob","perms":"r"}]}`, 400, "password")
	ann.wants("node/acl", `{"path":"/own","aversion":0,"below":true,"acl":[{"scheme":"auth","perms":"cdrwa"}]}`, 200, `"nodes":2`, `"left":0`)
	p.wants("node/set", `{"path":"/own/below","version":0}`, 403)
}

// TestWritingOff checks that nothing changes unless both the configuration and the user have enabled writing.
func TestWritingOff(t *testing.T) {
	t.Parallel()
	for _, write := range []string{"true", "false"} {
		p, c := openConsole(t, map[string]string{"console.write": write})
		createWithACL(t, c, "/a", "one")
		p.reads = write == "true"
		for route, body := range map[string]string{
			"set": `{"path":"/a","version":0}`, "create": `{"path":"/b","kind":"persistent"}`, "delete": `{"path":"/a"}`,
			"acl": `{"path":"/a","aversion":0,"acl":[{"scheme":"world","id":"anyone","perms":"r"}]}`,
		} {
			p.wants("node/"+route, body, 403)
		}
		if stat, err := c.Exists(t.Context(), "/a"); err != nil || stat.Version != 0 || stat.Aversion != 0 {
			t.Errorf("console.write=%s: %+v, %v", write, stat, err)
		}
	}
}

// TestNodeWait checks that a long poll returns when another client changes the node.
func TestNodeWait(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, nil)
	createWithACL(t, c, "/a", "one")
	_, node := p.ask("node?path=/a", "")
	mzxid := node["stat"].(map[string]any)["mzxid"].(string)
	p.wants("node/wait?path=/a&mzxid=0x1", "", 200, mzxid) // the node has already changed
	p.wants("node/wait?path=/none&mzxid=0x1", "", 200, `"gone":true`)
	changed := make(chan map[string]any)
	go func() {
		_, answer := p.ask("node/wait?path=/a&mzxid="+mzxid, "")
		changed <- answer
	}()
	if _, err := c.Set(t.Context(), "/a", nil, 0); err != nil {
		t.Fatal(err)
	}
	stat := (<-changed)["stat"].(map[string]any)
	if stat["version"] != 1.0 {
		t.Errorf("the page has heard %v", stat)
	}
	go func() {
		_, answer := p.ask("node/wait?path=/a&aversion=0&mzxid="+stat["mzxid"].(string), "")
		changed <- answer
	}()
	if _, err := c.SetACL(t.Context(), "/a", messages.WorldACL(messages.PermRead), 0); err != nil {
		t.Fatal(err)
	}
	if answer := <-changed; answer["stat"].(map[string]any)["aversion"] != 1.0 {
		t.Errorf("the page has heard %v", answer)
	}
}

// TestRequiredSchemes checks that if clients must authenticate, so must console users, unless the admin port authenticates them.
func TestRequiredSchemes(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, map[string]string{"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"})
	createWithACL(t, c, "/a", "one")
	for _, path := range []string{"node?path=/a", "children?path=/", "find?path=/&value=one", "changes?path=/", "node/below?path=/"} {
		p.wants(path, "", 403, "digest", "log in")
	}
	p.password = "any"
	p.wants("node?path=/a", "", 200, `"data":"b25l"`)
}

func TestWritesNameTheirNode(t *testing.T) {
	t.Parallel()
	writeToReplacedNode(t, servertest.Start(t, servertest.Options{Voters: 2, Keys: servertest.Keys("console.write=true")}).Follower())
}

func TestWritesNameTheirNodeDuringAMigration(t *testing.T) {
	t.Parallel()
	m := startFollowers(t, startPredecessor(t), 1).Members[0]
	m.Stop()
	m.Set("console.write=true")
	startFollowing(m)
	writeToReplacedNode(t, m)
}

// writeToReplacedNode sends each kind of write for a node that was replaced with one of the same versions, and then for the new node.
func writeToReplacedNode(t *testing.T, m *servertest.Member) {
	t.Helper()
	p := consolePage{t: t, base: "http://" + m.AdminAddress()}
	c := m.Connect()
	create := func() string {
		_, stat, err := c.CreateStat(t.Context(), "/a", nil, client.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return `{"path":"/a","czxid":"` + stat.Czxid.String() + `",`
	}
	first := create()
	p.wants("node/delete", first+`"version":0}`, 200)
	second := create()
	const acl = `"acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}`
	for _, w := range [][2]string{
		{"set", `"version":0}`}, {"acl", `"aversion":0,` + acl}, {"acl", `"aversion":1,"below":true,` + acl},
	} {
		p.wants("node/"+w[0], first+w[1], 409, "BadVersion")
		p.wants("node/"+w[0], second+w[1], 200)
	}
	for _, rest := range []string{`"below":false}`, `"below":true}`} {
		p.wants("node/delete", first+rest, 409, "BadVersion")
		p.wants("node/delete", second+`"version":0,`+rest, 409, "BadVersion")
	}
	p.wants("node/set", `{"path":"/a","czxid":"new","version":1}`, 400, "invalid czxid")
	createWithACL(t, c, "/a/b", "")
	p.wants("node/delete", second+`"version":1,"below":true}`, 200, `"nodes":2`)
}

func TestDeleteNeedsTheCountedNodes(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, map[string]string{"console.write": "true"})
	createWithACL(t, c, "/a", "")
	createWithACL(t, c, "/a/open", "")
	createWithACL(t, c, "/a/closed", "", creatorOnly)
	count := func() string {
		_, line := p.ask("node/below?path=/a", "")
		return `{"path":"/a","below":true,"digest":"` + line["result"].(map[string]any)["digest"].(string) + `"}`
	}
	for _, path := range []string{"/a/open", "/a/closed"} {
		confirmed := count()
		if err := c.Delete(t.Context(), path, -1); err != nil {
			t.Fatal(err)
		}
		createWithACL(t, c, path, "", creatorOnly)
		p.wants("node/delete", confirmed, 409, "after 0 nodes")
	}
	createWithACL(t, c, "/a/closed/unseen", "")
	p.wants("node/delete", count(), 403, "/a/closed")
	p.wants("node/below?path=/a", "", 200, `"nodes":3`, `"denied":2`)
	p.wants("node/delete", `{"path":"/zookeeper","below":true}`, 400, "built in")
}

// TestDeleteSparesANodeThatAppears replaces a node between the final count and the deletes.
func TestDeleteSparesANodeThatAppears(t *testing.T) {
	t.Parallel()
	_, c := openConsole(t, nil)
	createWithACL(t, c, "/a", "")
	createWithACL(t, c, "/a/b", "")
	createWithACL(t, c, "/a/c", "")
	var once sync.Once
	counter := subtree.Counter{Guards: true, Place: subtree.Place{Client: c, Path: "/a", Progress: func(int) {
		once.Do(func() {
			if _, err := c.Multi(t.Context(), client.DeleteOp("/a/b", -1), client.CreateOp("/a/b", nil, client.CreateOptions{})); err != nil {
				t.Error(err)
			}
		})
	}}}
	done, err := counter.DeleteCounted(t.Context(), "", nil)
	if _, missing := c.Exists(t.Context(), "/a/b"); !errors.Is(err, subtree.ErrSinceChanged) || done.Deleted != 1 || missing != nil {
		t.Errorf("deleted %d nodes with the error %v; the new node: %v", done.Deleted, err, missing)
	}
}

// TestDeleteIgnoresValues changes the top's value between the final count and the deletes.
func TestDeleteIgnoresValues(t *testing.T) {
	t.Parallel()
	_, c := openConsole(t, nil)
	for _, guards := range []bool{true, false} {
		createWithACL(t, c, "/a", "")
		createWithACL(t, c, "/a/b", "")
		counter := subtree.Counter{Guards: guards, Place: subtree.Place{Client: c, Path: "/a", Progress: func(int) {
			if _, err := c.Set(t.Context(), "/a", nil, -1); err != nil {
				t.Error(err)
			}
		}}}
		if done, err := counter.DeleteCounted(t.Context(), "", nil); err != nil || done.Deleted != 2 {
			t.Fatalf("guards %t: deleted %d nodes: %v", guards, done.Deleted, err)
		}
	}
}

// TestRetriedDeleteIsOneDeletion has an attempt that deletes nothing between two that do.
func TestRetriedDeleteIsOneDeletion(t *testing.T) {
	t.Parallel()
	m := servertest.Start(t, servertest.Options{Keys: servertest.Keys("console.write=true")}).Members[0]
	p := consolePage{t: t, base: "http://" + m.AdminAddress()}
	c := m.Connect()
	createWithACL(t, c, "/a", "")
	createWithACL(t, c, "/a/first", "")
	createWithACL(t, c, "/a/kept", "", messages.WorldACL(messages.PermAll&^messages.PermDelete)...)
	createWithACL(t, c, "/a/kept/x", "")
	advice := "--at " + c.LastZxid().String()
	attempt := func(digest, want string) {
		if _, line := p.ask("node/delete", `{"path":"/a","below":true,"digest":"`+digest+`"}`); !strings.Contains(fmt.Sprint(line), want) {
			t.Errorf("%v has no %q", line, want)
		}
	}
	attempt("", advice)
	attempt("stale", advice)
	if _, err := c.SetACL(t.Context(), "/a/kept", messages.WorldACL(messages.PermAll), -1); err != nil {
		t.Fatal(err)
	}
	attempt("", "nodes:3")
	if r := m.HTTP(http.MethodPost, "/undelete?path=/a", ""); !strings.Contains(r.Body, `"put":4`) {
		t.Errorf("undelete: %s", r.Body)
	}
}

func TestACLNeedsThePreviewedNodes(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, map[string]string{"console.write": "true"})
	createWithACL(t, c, "/a", "")
	createWithACL(t, c, "/a/closed", "", creatorOnly)
	const request = `{"path":"/a","aversion":0,"below":true,"acl":[{"scheme":"world","id":"anyone","perms":"ra"}]`
	for _, change := range [][]client.Op{
		{client.CreateOp("/a/new", nil, client.CreateOptions{})},
		{client.DeleteOp("/a/closed", -1), client.CreateOp("/a/closed", nil, client.CreateOptions{ACL: []messages.ACL{creatorOnly}})},
	} {
		_, line := p.ask("node/acl/preview", request+"}")
		if _, err := c.Multi(t.Context(), change...); err != nil {
			t.Fatal(err)
		}
		p.wants("node/acl", fmt.Sprintf(`%s,"digest":%q}`, request, line["result"].(map[string]any)["digest"]), 409, "no ACL was set")
	}
}

// TestACLSparesANodeThatChanges tightens an ACL between the final comparison and the writes.
func TestACLSparesANodeThatChanges(t *testing.T) {
	t.Parallel()
	_, c := openConsole(t, nil)
	createWithACL(t, c, "/a", "")
	createWithACL(t, c, "/a/b", "")
	open := messages.WorldACL(messages.PermAll)
	for _, guards := range []bool{true, false} {
		unused := func(string) messages.Stat { return messages.Stat{} }
		r, err := subtree.Counter{Guards: guards, Stat: unused, Place: subtree.Place{Client: c, Path: "/a"}}.CompareACL(t.Context(), open)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.SetACL(t.Context(), "/a/b", []messages.ACL{creatorOnly}, -1); err != nil {
			t.Fatal(err)
		}
		if n, err := r.SetACL(t.Context(), c, open, subtree.ACLOptions{Version: -1}); n != 1 || err != nil {
			t.Errorf("guards %t: changed %d nodes: %v", guards, n, err)
		}
	}
}
