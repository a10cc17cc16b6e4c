package server_test

import (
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

func TestEndOfAShareNamesTheGuestsLocks(t *testing.T) {
	t.Parallel()
	k := newPolicyKit(t)
	for _, c := range []struct {
		name, action, user string
		change             func(roots []string) users.SubtreeChange
		warns              bool
	}{
		{"removed", "remove", "guest", func(r []string) users.SubtreeChange { return users.SubtreeChange{Share: r} }, true},
		{"made read-only", "add", "guest", func(r []string) users.SubtreeChange { return users.SubtreeChange{ShareRead: r} }, true},
		{"subtree released", "remove", "owner", func(r []string) users.SubtreeChange { return users.SubtreeChange{Paths: r} }, true},
		{"repeated", "add", "guest", func(r []string) users.SubtreeChange { return users.SubtreeChange{Share: r} }, false},
		{"another share removed", "remove", "reader", func(r []string) users.SubtreeChange { return users.SubtreeChange{Share: r} }, false},
	} {
		root := k.sharedSubtree(false)
		for _, user := range []string{"guest", "owner"} {
			_, err := k.clients[user].Create(t.Context(), root+"/"+user, nil, client.Ephemeral)
			k.must(err)
		}
		report := k.change(c.action, c.user, c.change([]string{root}))
		for user, want := range map[string]bool{"guest": c.warns, "owner": false} {
			if session, _ := k.clients[user].Session(); strings.Contains(report, session.String()) != want {
				t.Errorf("%s: want the session of %s to be named: %v; got %s", c.name, user, want, report)
			}
		}
	}
	report := k.change("remove", "guest", users.SubtreeChange{Share: []string{k.sharedSubtree(false)}})
	if strings.Contains(report, "ephemeral") {
		t.Errorf("the guest has locks only in other subtrees: %s", report)
	}
}

func TestSharesEndWithTheirUser(t *testing.T) {
	t.Parallel()
	k := newPolicyKit(t)
	root := k.sharedSubtree(false)
	password, err := users.NewPassword("guest", "secret")
	k.must(err)
	add := users.Change{Action: "add", Name: "guest", Password: password}
	want := func(when string, shared bool) {
		t.Helper()
		_, _, err := k.clients["guest"].Get(t.Context(), root)
		if (err == nil) != shared {
			t.Errorf("%s: the guest's read returned %v", when, err)
		}
		_, _, err = k.clients["reader"].Get(t.Context(), root)
		k.must(err)
	}
	k.post("admin", "/users", k.json(add))
	want("after a repeated add", true)
	shares, _, err := k.store.Get(t.Context(), messages.SubtreesPath)
	k.must(err)

	report := k.post("admin", "/users", k.json(users.Change{Action: "remove", Name: "guest"}))
	if !strings.Contains(report, root+" is no longer shared with guest") || strings.Contains(report, `"guest":`) {
		t.Errorf("the removal did not end the share: %s", report)
	}
	_, err = k.store.Set(t.Context(), messages.SubtreesPath, shares, -1) // as after a removal through a member of 0.7
	k.must(err)
	k.post("admin", "/users", k.json(add))
	k.clients["guest"], err = k.member.Server().Env().Connect(t.Context(), "127.0.0.1", []messages.Identity{{Scheme: "sasl", ID: "guest"}})
	k.must(err)
	want("after adding the name again", false)
}

func TestOwnersAndGuestsSeeTheMetricsOfTheirSubtree(t *testing.T) {
	t.Parallel()
	k := newPolicyKit(t)
	root, other := k.sharedSubtree(false), k.place(k.newPath(""), "admin:cdrwa")
	for _, route := range []string{"/metrics", "/commands/mntr"} {
		for user, want := range map[string][2]bool{"admin": {true, true}, "owner": {true}, "reader": {true}, "former": {}} {
			body := k.http(user, http.MethodGet, route, "").Body
			if got := [2]bool{strings.Contains(body, root[1:]), strings.Contains(body, other[1:])}; got != want {
				t.Errorf("%s shows %s the subtree and another node: %v, want %v", route, user, got, want)
			}
		}
	}
}

// Each sweep deletes at most one node here, so protected nodes could starve the others.
func TestSweeperKeepsThePathToASubtree(t *testing.T) {
	t.Parallel()
	k, ctx := newPolicyKit(t, "znode.container.checkIntervalMs=10", "znode.container.maxPerMinute=1"), t.Context()
	for _, path := range []string{"/first", "/root", "/above", "/last"} {
		_, err := k.admin.Create(ctx, path, nil, client.Container)
		k.must(err)
		k.place(path+"/child", "world:cdrwa")
	}
	k.give("/root", "owner", false)
	k.give("/above/child", "owner", false)
	awaitSweep := func(path string) {
		servertest.Await(t, path+" is deleted", func() error {
			if _, err := k.admin.Exists(ctx, path); !errors.Is(err, messages.ErrNoNode) {
				return errors.Join(err, fmt.Errorf("%s exists", path))
			}
			return nil
		})
	}
	for _, path := range []string{"/root", "/above", "/first", "/last"} {
		k.must(k.admin.Delete(ctx, path+"/child", -1))
	}
	awaitSweep("/first")
	awaitSweep("/last")
	for _, path := range []string{"/root", "/above"} {
		_, err := k.admin.Exists(ctx, path)
		k.must(err)
	}
	k.release("/root", "owner")
	awaitSweep("/root")
}

// TestConsoleRefusesToOpenASubtree checks that an ACL which the server would rewrite is refused with its reason.
func TestConsoleRefusesToOpenASubtree(t *testing.T) {
	t.Parallel()
	k := newPolicyKit(t, "console.write=true")
	root := k.sharedSubtree(false)
	stat, err := k.admin.Exists(t.Context(), root)
	k.must(err)
	for _, c := range [][2]string{{"rw", "private subtree"}, {"r", `"nodes":1`}} {
		body := fmt.Sprintf(`{"path":%q,"czxid":"%v","aversion":%d,"acl":[{"scheme":"world","id":"anyone","perms":%q}]}`,
			root, stat.Czxid, stat.Aversion, c[0])
		r := k.member.HTTP(http.MethodPost, "/console/api/node/acl", body, "Authorization", "digest owner:secret", "X-Troupe-Write", "on")
		if !strings.Contains(r.Body, c[1]) {
			t.Errorf("world:anyone:%s: %d %s", c[0], r.Status, r.Body)
		}
	}
}
