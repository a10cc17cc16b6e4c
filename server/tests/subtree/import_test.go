//go:build full

package subtree_test

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// TestImportElsewhere imports a few thousand nodes into another ensemble. For the superuser only the zxids differ; for other users,
// versions and timestamps differ too. In both cases the next sequential node gets the next number.
func TestImportElsewhere(t *testing.T) {
	t.Parallel()
	from, to := login(start(t), super), start(t)
	root := login(to, super)
	grow(t, from, "/app", 3000)
	text := export(t, from, "/app")
	for _, user := range []string{super, ""} {
		c := login(to, user)
		top := "/" + map[string]string{super: "copy", "": "plain"}[user]
		p := compare(t, text, subtree.Place{Client: c, Path: top})
		if p.Added != 3016 || p.Ephemerals != 1 || p.Counters != (user == super) {
			t.Fatalf("preview: %+v", p)
		}
		r, err := p.Apply(t.Context(), subtree.ApplyOptions{})
		if err != nil || r.Added != p.Added || r.Left != 0 || r.Bytes != p.Bytes {
			t.Fatalf("%+v: %v", r, err)
		}
		same(t, describe(t, root, top, user == super), describe(t, from, "/app", user == super))
		next := create(t, c, top+"/queue/job-", nil, client.CreateOptions{Mode: client.PersistentSequential})
		if next != top+"/queue/job-0000000005" {
			t.Errorf("the next sequential node is %s", next)
		}
		if p := compare(t, text, subtree.Place{Client: c, Path: top}); p.Added != 0 || p.Changed != 0 || p.Surplus != 1 {
			t.Errorf("imported again it would change: %+v", p)
		}
	}
}

// TestImportOverNodes checks that an import changes only what the preview saw, and deletes only nodes that other clients have not
// touched.
func TestImportOverNodes(t *testing.T) {
	t.Parallel()
	e := start(t)
	c := login(e, "")
	grow(t, c, "/app", 0)
	text := export(t, c, "/app")
	for _, path := range []string{"/app/set", "/app/none", "/app/binary"} {
		set(t, c, path, "new")
	}
	must(t, c.Delete(t.Context(), "/app/empty", -1))
	for _, path := range []string{"/app/more", "/app/more/a", "/app/more/b", "/app/held", "/ab"} {
		create(t, c, path, nil, client.CreateOptions{})
	}
	create(t, c, "/app/held/lock", nil, client.CreateOptions{Mode: client.Ephemeral})
	p := compare(t, text, subtree.Place{Client: c, Path: "/app"})
	if p.Added != 1 || p.Changed != 3 || p.Surplus != 3 || p.Kept != 2 || len(p.Examples) != 3 {
		t.Fatalf("preview: %+v", p)
	}
	set(t, c, "/app/set", "somebody was faster")
	set(t, c, "/app/more/a", "and wants this")
	left := map[string]bool{}
	r, err := p.Apply(t.Context(), subtree.ApplyOptions{Overwrite: true, Delete: true, Left: func(path string, err error) {
		left[path] = errors.Is(err, subtree.ErrSinceChanged)
	}})
	if err != nil || r.Added != 1 || r.Changed != 2 || r.Deleted != 1 ||
		len(left) != 3 || !left["/app/set"] || !left["/app/more/a"] || !left["/app/more"] {
		t.Fatalf("%+v, left %v: %v", r, left, err)
	}
	for path, want := range map[string]string{
		"/app/set": "somebody was faster", "/app/binary": "\xff\x00\x01", "/app/held/lock": "", "/ab": "",
	} {
		if got, _, err := c.Get(t.Context(), path); err != nil || string(got) != want {
			t.Errorf("%s is %q (%v), want %q", path, got, err, want)
		}
	}
}

// TestImportNeedsAPlace checks that an import rejects a reserved destination and one whose parent is missing.
func TestImportNeedsAPlace(t *testing.T) {
	t.Parallel()
	c := login(start(t), "")
	f, err := file(`{"format":"troupe-export/1"}` + "\n" + `{"path":"."}` + "\n" + `{"nodes":1}`)
	must(t, err)
	for path, want := range map[string]error{"/zookeeper/x": subtree.ErrSystem, "/a/b": subtree.ErrParentMissing} {
		if _, err := subtree.Compare(t.Context(), f, subtree.Place{Client: c, Path: path}, nil); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", path, err, want)
		}
	}
}

// TestMaskedACL checks that ACLs whose password hashes the server has hidden are rejected.
func TestMaskedACL(t *testing.T) {
	t.Parallel()
	e := start(t)
	root, c := login(e, super), login(e, "")
	grow(t, root, "/app", 0)
	p := compare(t, export(t, c, "/app"), subtree.Place{Client: c, Path: "/copy"})
	if _, err := p.Apply(t.Context(), subtree.ApplyOptions{}); p.Masked != 1 || !errors.Is(err, subtree.ErrMasked) {
		t.Fatalf("%d masked: %v", p.Masked, err)
	}
	if _, err := c.Exists(t.Context(), "/copy"); !errors.Is(err, messages.ErrNoNode) {
		t.Fatalf("something was made: %v", err)
	}
}
