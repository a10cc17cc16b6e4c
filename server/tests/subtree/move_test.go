//go:build full

package subtree_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

func copyTree(t *testing.T, from, to subtree.Place) {
	t.Helper()
	p, err := subtree.Compare(t.Context(), from, to, nil)
	must(t, err)
	_, err = p.Apply(t.Context(), subtree.ApplyOptions{})
	must(t, err)
}

// TestDeleteCopied checks that a subtree is deleted only if a complete copy exists.
func TestDeleteCopied(t *testing.T) {
	t.Parallel()
	e := start(t)
	c := login(e, super)
	grow(t, c, "/app", 300)
	create(t, c, "/ab", nil, client.CreateOptions{})
	from, to := subtree.Place{Client: c, Path: "/app"}, subtree.Place{Client: c, Path: "/moved"}
	copyTree(t, from, to)

	set(t, c, "/app/set", "newer than the copy")
	if d, err := subtree.DeleteCopied(t.Context(), from, to, nil); !errors.Is(err, subtree.ErrDiffers) || d.Deleted != 0 {
		t.Fatalf("%+v: %v", d, err)
	}
	set(t, c, "/moved/set", "newer than the copy")
	// Another client writes after the first nodes have been deleted. The top node is deleted last.
	_, err := subtree.DeleteCopied(t.Context(), from, to, func(d subtree.Deletion) {
		if d.Deleted == 1 {
			set(t, c, "/app", "mine")
		}
	})
	if !errors.Is(err, subtree.ErrSinceChanged) {
		t.Fatalf("a node was changed meanwhile: %v", err)
	}
	if data, _, err := c.Get(t.Context(), "/app"); err != nil || string(data) != "mine" {
		t.Fatalf("the change is lost: %q, %v", data, err)
	}
	set(t, c, "/moved", "mine")
	_, err = subtree.DeleteCopied(t.Context(), from, to, nil)
	must(t, err)
	if names, err := c.ChildNames(t.Context(), "/"); err != nil || len(names) != 3 {
		t.Fatalf("left are %v (%v), want /ab, /moved and /zookeeper", names, err)
	}
}

// TestMoveNamesWhatChanged lets a client delete one node and recreate another with the same data and version, both before the move's
// deletes start and between them.
func TestMoveNamesWhatChanged(t *testing.T) {
	t.Parallel()
	c := login(start(t), super)
	for top, late := range map[string]bool{"/early": false, "/late": true} {
		for _, path := range []string{top, top + "/a-consumed", top + "/b-replaced"} {
			create(t, c, path, nil, client.CreateOptions{})
		}
		grow(t, c, top+"/z", 300)
		from := subtree.Place{Client: c, Path: top}
		p, err := subtree.Compare(t.Context(), from, subtree.Place{Client: c, Path: top + "-moved"}, nil)
		must(t, err)
		_, err = p.Apply(t.Context(), subtree.ApplyOptions{Move: true})
		must(t, err)
		interfere := func() {
			must(t, c.Delete(t.Context(), top+"/a-consumed", -1))
			must(t, c.Delete(t.Context(), top+"/b-replaced", -1))
			create(t, c, top+"/b-replaced", nil, client.CreateOptions{})
		}
		if !late {
			interfere()
		}
		named := map[string]error{}
		_, err = p.DeleteMoved(t.Context(), from, func(path string, err error) { named[path] = err }, func(d subtree.Deletion) {
			if d.Deleted == 1 {
				interfere()
			}
		})
		if err == nil || !errors.Is(named[top+"/a-consumed"], subtree.ErrConsumed) ||
			!errors.Is(named[top+"/b-replaced"], subtree.ErrSinceChanged) {
			t.Errorf("%s: %v, named %v", top, err, named)
		}
		_, err = c.Exists(t.Context(), top+"/b-replaced")
		must(t, err)
	}
}

// TestMoveWithoutTarget stops the destination ensemble in the middle of a copy and checks that the source stays intact.
func TestMoveWithoutTarget(t *testing.T) {
	t.Parallel()
	far := start(t)
	c, to := login(start(t), super), login(far, super)
	grow(t, c, "/app", 2000)
	want := describe(t, c, "/app", true)
	p, err := subtree.Compare(t.Context(), subtree.Place{Client: c, Path: "/app"}, subtree.Place{Client: to, Path: "/app"}, nil)
	must(t, err)
	r, err := p.Apply(t.Context(), subtree.ApplyOptions{Progress: func(a subtree.Applied) {
		if a.Added == 500 {
			far.Stop()
			to.Abandon()
		}
	}})
	if err == nil || r.Added < 500 || r.Added >= p.Added {
		t.Fatalf("%+v of %d: %v", r, p.Added, err)
	}
	same(t, describe(t, c, "/app", true), want)
}

// TestLostConnections breaks the connection while a subtree is copied and while it is deleted. Later requests that depend on the lost
// ones fail, and must be retried.
func TestLostConnections(t *testing.T) {
	t.Parallel()
	e := start(t)
	line := &lossyLine{}
	c := e.Connect(func(o *client.Options) { o.Dial = line.dial })
	create(t, c, "/app", nil, client.CreateOptions{})
	for i := range 210 {
		parent := create(t, c, fmt.Sprintf("/app/%03d", i), nil, client.CreateOptions{})
		for j := range 2 {
			create(t, c, fmt.Sprintf("%s/%d", parent, j), []byte("x"), client.CreateOptions{})
		}
	}
	from, to := subtree.Place{Client: c, Path: "/app"}, subtree.Place{Client: c, Path: "/moved"}
	p, err := subtree.Compare(t.Context(), from, to, nil)
	must(t, err)
	r, err := p.Apply(t.Context(), subtree.ApplyOptions{Progress: func(a subtree.Applied) {
		if a.Added == 10 {
			line.lose.Store(5000)
		}
	}})
	if err != nil || r.Added != 631 || r.Left != 0 {
		t.Fatalf("%+v: %v", r, err)
	}
	d, err := subtree.DeleteCopied(t.Context(), from, to, func(d subtree.Deletion) {
		if d.Deleted == 10 {
			line.lose.Store(5000)
		}
	})
	if err != nil || d.Deleted != 631 {
		t.Fatalf("%+v: %v", d, err)
	}
}

// TestCheckApart detects a destination inside the source, including through another session or a chroot.
func TestCheckApart(t *testing.T) {
	t.Parallel()
	e, other := start(t), start(t)
	c := login(e, "")
	for _, path := range []string{"/a", "/a/b", "/ab"} {
		create(t, c, path, nil, client.CreateOptions{})
	}
	below := e.Connect(func(o *client.Options) { o.Chroot = "/a" })
	far := login(other, "")
	create(t, far, "/a", nil, client.CreateOptions{})
	for _, test := range []struct {
		to     *client.Client
		path   string
		within bool
	}{
		{c, "/a/x", true}, {c, "/a/b/x", true}, {c, "/ab/x", false}, {c, "/abc", false}, {login(e, ""), "/a/x", true},
		{below, "/x", true}, {far, "/a/x", false}, {far, "/a", false},
	} {
		err := subtree.CheckApart(t.Context(), subtree.Place{Client: c, Path: "/a"}, subtree.Place{Client: test.to, Path: test.path})
		if errors.Is(err, subtree.ErrWithin) != test.within || !test.within && err != nil {
			t.Errorf("%s: %v", test.path, err)
		}
	}
}

// TestSetACLBelow checks that a node that cannot be changed is reported and does not stop the others.
func TestSetACLBelow(t *testing.T) {
	t.Parallel()
	e := start(t)
	root, c := login(e, super), login(e, "ann:secret")
	grow(t, root, "/app", 100)
	closed := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: "bob:Pm+4hqFsGnbqZC0lBmOFJCBwl9Q="}}}
	_, err := root.SetACL(t.Context(), "/app/set", closed, -1)
	must(t, err)
	acl := messages.WorldACL(messages.PermRead)
	r, err := subtree.CompareACL(t.Context(), subtree.Place{Client: c, Path: "/app"}, acl, nil)
	if err != nil || r.Nodes != 116 || r.Denied != 1 {
		t.Fatalf("%+v: %v", r, err)
	}
	var left []string
	n, err := r.SetACL(t.Context(), c, acl, subtree.ACLOptions{Version: -1, Left: func(path string, _ error) { left = append(left, path) }})
	if err != nil || n != 115 || len(left) != 2 {
		t.Fatalf("%d changed, %v left: %v", n, left, err)
	}
	for user, want := range map[string]bool{super: false, "ann:secret": true} {
		if out, err := subtree.LocksOut(t.Context(), login(e, user), acl); err != nil || out != want {
			t.Errorf("%s is locked out: %t, %v", user, out, err)
		}
	}
	ann := append(acl, messages.ACL{Perms: messages.PermAdmin, ID: messages.Identity{Scheme: "digest", ID: "ann:x"}})
	if out, err := subtree.LocksOut(t.Context(), c, ann); err != nil || out {
		t.Errorf("ann is locked out by an ACL that names her: %v", err)
	}
}

// TestMeasure checks the counts of what would be deleted with a subtree.
func TestMeasure(t *testing.T) {
	t.Parallel()
	e := start(t)
	c := login(e, "")
	grow(t, c, "/app", 10)
	id, _ := c.Session()
	m, err := subtree.Measure(t.Context(), subtree.Place{Client: c, Path: "/app"})
	if err != nil || m.Nodes != 27 || m.Ephemerals != 1 || len(m.Holders) != 1 || m.Holders[0] != (subtree.Holder{
		Session: id.String(), Ephemerals: 1, Example: "/app/session",
	}) {
		t.Fatalf("%+v: %v", m, err)
	}
}

// A stage at the destination may replace a value. The move must then keep the source, without blaming a change of it.
func TestMoveReportsACopyWithAnotherValue(t *testing.T) {
	t.Parallel()
	c := login(start(t), super)
	create(t, c, "/app", nil, client.CreateOptions{})
	from := subtree.Place{Client: c, Path: "/app"}
	p, err := subtree.Compare(t.Context(), from, subtree.Place{Client: c, Path: "/moved"}, nil)
	must(t, err)
	_, err = p.Apply(t.Context(), subtree.ApplyOptions{Move: true})
	must(t, err)
	set(t, c, "/moved", "replaced")
	d, err := p.DeleteMoved(t.Context(), from, func(string, error) {}, nil)
	if !errors.Is(err, subtree.ErrDiffers) || errors.Is(err, subtree.ErrSinceChanged) || d.Deleted != 0 {
		t.Errorf("%+v: %v", d, err)
	}
}
