package server_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// policyKit is a server with a closed root, and a client for each actor of testdata/access_policy.txt.
type policyKit struct {
	t       *testing.T
	member  *servertest.Member
	clients map[string]*client.Client
	admin   *client.Client
	store   *client.Client // has the identity of the user store
	names   int
}

var policyActors = []string{"owner", "certificate", "guest", "reader", "admin", "former", "outsider"}

func newPolicyKit(t *testing.T, keys ...string) *policyKit {
	keys = append(keys, "superUser.stored=role:admin")
	k := &policyKit{t: t, member: servertest.Standalone(t, keys...), clients: map[string]*client.Client{}}
	env := k.member.Server().Env()
	env.Auth.SASL().CertLogins = true
	for _, name := range []string{"admin", "owner", "guest", "reader", "former", "outsider", "third"} {
		password, err := users.NewPassword(name, "secret")
		k.must(err)
		caller, change := "admin", users.Change{Action: "add", Name: name, Role: users.Viewer, Password: password}
		if name == "admin" {
			caller, change.Role = "", users.Admin
		}
		k.post(caller, "/users", k.json(change))
	}
	for _, name := range policyActors {
		ids := []messages.Identity{{Scheme: "sasl", ID: name}, {Scheme: messages.SchemeDigest, ID: name + ":hash"}}
		switch name {
		case "certificate":
			ids = []messages.Identity{{Scheme: "x509", ID: "CN=owner"}}
		case "admin":
			ids = append(ids, messages.Identity{Scheme: messages.SchemeSuper})
		}
		ids = append(ids, messages.Identity{Scheme: messages.SchemeIP, ID: "127.0.0.1"})
		c, err := env.Connect(t.Context(), "127.0.0.1", ids)
		k.must(err)
		t.Cleanup(func() { _ = c.Close() })
		k.clients[name] = c
	}
	store, err := env.Connect(t.Context(), "127.0.0.1", []messages.Identity{messages.UserStore()})
	k.must(err)
	t.Cleanup(func() { _ = store.Close() })
	k.store = store
	k.admin = k.clients["admin"]
	k.place("/", "admin:cdrwa")
	return k
}

func (k *policyKit) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *policyKit) json(value any) string {
	text, err := json.Marshal(value)
	k.must(err)
	return string(text)
}

func (k *policyKit) http(user, method, route, body string) servertest.Response {
	if user == "" {
		return k.member.HTTP(method, route, body)
	}
	return k.member.HTTP(method, route, body, "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user+":secret")))
}

// post returns the last line of a successful response.
func (k *policyKit) post(user, route, body string) string {
	k.t.Helper()
	r := k.http(user, http.MethodPost, route, body)
	if r.Status != http.StatusOK || strings.Contains(r.Body, `"error"`) {
		k.t.Fatalf("POST %s: %d %s", route, r.Status, r.Body)
	}
	text := strings.TrimSpace(r.Body)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

func (k *policyKit) change(action, user string, c users.SubtreeChange) string {
	k.t.Helper()
	c.Action, c.Name, c.Adopt = action, user, true
	return k.post("admin", "/users/subtrees", k.json(c))
}

func (k *policyKit) give(root, user string, sealed bool) {
	k.change("add", user, users.SubtreeChange{Paths: []string{root}, Sealed: &sealed})
}

func (k *policyKit) release(root, user string) {
	k.change("remove", user, users.SubtreeChange{Paths: []string{root}})
}

// sharedSubtree returns a new subtree that has passed from former to owner, who shares it with guest and reader.
func (k *policyKit) sharedSubtree(sealed bool) string {
	root := k.newPath("")
	k.give(root, "former", false)
	k.release(root, "former")
	k.give(root, "owner", sealed)
	k.change("add", "guest", users.SubtreeChange{Share: []string{root}})
	k.change("add", "reader", users.SubtreeChange{ShareRead: []string{root}})
	return root
}

func (k *policyKit) newPath(parent string) string {
	k.names++
	return fmt.Sprintf("%s/n%05d", parent, k.names)
}

// place gives a node exactly this ACL. It creates the node if necessary, and returns its path.
func (k *policyKit) place(path, acl string) string {
	if _, err := k.admin.Create(k.t.Context(), path, nil, client.Persistent); !errors.Is(err, messages.ErrNodeExists) {
		k.must(err)
	}
	if strings.Contains(acl, "world") {
		defer k.hideSubtrees()()
	}
	_, err := k.admin.SetACL(k.t.Context(), path, parsePolicyACL(acl), -1)
	k.must(err)
	return path
}

// hideSubtrees empties the record of the subtrees until its result is called, so that a test can store an ACL that opens one.
func (k *policyKit) hideSubtrees() (restore func()) {
	ctx := k.t.Context()
	record, _, err := k.store.Get(ctx, messages.SubtreesPath)
	if errors.Is(err, messages.ErrNoNode) {
		return func() {}
	}
	k.must(err)
	set := func(value []byte) {
		_, err := k.store.Set(ctx, messages.SubtreesPath, value, -1)
		k.must(err)
	}
	set(nil)
	return func() { set(record) }
}

// outcome describes the error of a write or, if there is none, the node's ACL.
func (k *policyKit) outcome(path string, err error) string {
	k.t.Helper()
	if errors.Is(err, messages.ErrNoAuth) {
		return "denied"
	}
	k.must(err)
	acl, _, err := k.admin.ACL(k.t.Context(), path)
	k.must(err)
	var entries []string
	for _, entry := range acl {
		entries = append(entries, entry.String())
	}
	return strings.NewReplacer("sasl:", "", ":anyone", "", "digest:", "#", ":hash", "", ":127.0.0.1", "").Replace(strings.Join(entries, ","))
}

func parsePolicyACL(text string) (acl []messages.ACL) {
	for part := range strings.SplitSeq(text, ",") {
		name, letters, _ := strings.Cut(part, ":")
		entry := messages.ACL{ID: messages.Identity{Scheme: "sasl", ID: name}}
		switch {
		case name == messages.SchemeWorld:
			entry.ID = messages.Identity{Scheme: name, ID: messages.WorldAnyone}
		case name == messages.SchemeAuth:
			entry.ID = messages.Identity{Scheme: name}
		case name == messages.SchemeIP:
			entry.ID = messages.Identity{Scheme: name, ID: "127.0.0.1"}
		case name[0] == '#':
			entry.ID = messages.Identity{Scheme: messages.SchemeDigest, ID: name[1:] + ":hash"}
		}
		for _, letter := range letters {
			entry.Perms |= 1 << strings.IndexRune("rwcda", letter)
		}
		acl = append(acl, entry)
	}
	return acl
}
