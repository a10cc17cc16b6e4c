package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// forest is a server with a client that traverses its tree.
type forest struct {
	*client.Client
	t   *testing.T
	m   *servertest.Member
	ctx context.Context //nolint:containedctx // it is the test's context
}

func newForest(t *testing.T) *forest {
	t.Helper()
	m := servertest.Standalone(t)
	return &forest{Client: m.Connect(), t: t, m: m, ctx: servertest.Context(t)}
}

func (f *forest) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// plant creates nodes.
func (f *forest) plant(paths ...string) {
	f.t.Helper()
	for some := range slices.Chunk(paths, 500) {
		var ops []jute.MultiOp
		for _, p := range some {
			ops = append(ops, client.CreateOp(p, []byte(p), client.CreateOptions{}))
		}
		_, err := f.Multi(f.ctx, ops...)
		f.must(err)
	}
}

func numbered(prefix string, n int) []string {
	paths := make([]string, n)
	for i := range paths {
		paths[i] = fmt.Sprintf("%s%d", prefix, i)
	}
	return paths
}

func (f *forest) below(path string) []string {
	f.t.Helper()
	var paths []string
	f.must(f.Walk(f.ctx, path, client.WalkOptions{}, func(n *client.Walked) error {
		paths = append(paths, n.Path)
		return nil
	}))
	return paths
}

func TestDeleteTree(t *testing.T) {
	t.Parallel()
	f := newForest(t)
	f.plant("/a", "/ab", "/a/b", "/a/b/c", "/a/b-2", "/a-b")
	f.plant(numbered("/a/b/c/", 1000)...)
	last := 0
	n, err := f.DeleteTree(f.ctx, "/a", client.DeleteTreeOptions{Progress: func(deleted int) { last = deleted }})
	if err != nil || n != 1004 || last != n {
		t.Fatalf("deleted %d nodes, told %d: %v", n, last, err)
	}
	if _, err = f.DeleteTree(f.ctx, "/a", client.DeleteTreeOptions{}); !errors.Is(err, messages.ErrNoNode) {
		t.Fatalf("deleting what isn't there: %v", err)
	}
	if _, err = f.DeleteTree(f.ctx, "/zookeeper", client.DeleteTreeOptions{}); !errors.Is(err, messages.ErrBadArguments) {
		t.Fatalf("deleting /zookeeper: %v", err)
	}
	if n, err = f.DeleteTree(f.ctx, "/", client.DeleteTreeOptions{}); err != nil || n != 2 {
		t.Fatalf("deleted %d nodes: %v", n, err)
	}
	left := f.below("/")
	if slices.Sort(left); !slices.Equal(left, []string{"/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"}) {
		t.Fatalf("left are %v", left)
	}
}

// TestDeleteTreeKeepsToTheACLs checks that a node without read permission can be deleted only if it has no children.
func TestDeleteTreeKeepsToTheACLs(t *testing.T) {
	t.Parallel()
	f := newForest(t)
	f.plant("/a", "/a/hidden", "/a/kept", "/a/kept/x")
	hide := func(path string, perms messages.Perm) {
		_, err := f.SetACL(f.ctx, path, messages.WorldACL(perms), -1)
		f.must(err)
	}
	hide("/a/hidden", messages.PermCreate)
	hide("/a/kept", messages.PermRead)
	n, err := f.DeleteTree(f.ctx, "/a", client.DeleteTreeOptions{Batch: 1})
	var denied *client.Error
	if !errors.As(err, &denied) || denied.Path != "/a/kept/x" || denied.Err != error(messages.ErrNoAuth) || n != 1 {
		t.Fatalf("deleted %d nodes: %v", n, err)
	}
	f.plant("/b", "/b/hidden", "/b/hidden/x")
	hide("/b/hidden", messages.PermDelete)
	if n, err = f.DeleteTree(f.ctx, "/b", client.DeleteTreeOptions{}); !errors.Is(err, messages.ErrNoAuth) || n != 0 {
		t.Fatalf("deleted %d nodes: %v", n, err)
	}
}

func TestWalkGivesAllOfANode(t *testing.T) {
	t.Parallel()
	f := newForest(t)
	f.plant("/a", "/ab", "/a/b", "/a/c")
	_, err := f.Create(f.ctx, "/a/b/", []byte("x"), client.PersistentSequential)
	f.must(err)
	app := f.m.Connect(func(o *client.Options) { o.Chroot = "/a" })
	nodes := map[string]client.Walked{}
	f.must(app.Walk(f.ctx, "/", client.WalkOptions{Data: true, ACL: true}, func(n *client.Walked) error {
		nodes[n.Path] = *n
		return nil
	}))
	for _, path := range []string{"/", "/b", "/b/0000000000", "/c"} {
		data, stat, err := app.Get(f.ctx, path)
		f.must(err)
		n := nodes[path]
		if string(n.Data) != string(data) || n.Stat != stat || len(n.ACL) != 1 {
			t.Errorf("%s is %+v, want %q, %+v", path, n, data, stat)
		}
	}
	if len(nodes) != 4 || nodes["/b"].Creates != 1 {
		t.Errorf("%d nodes, %+v", len(nodes), nodes["/b"])
	}
	stop := errors.New("stop")
	if err = app.Walk(f.ctx, "/", client.WalkOptions{}, func(*client.Walked) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("a walk that is stopped gives %v", err)
	}
}

func TestUsage(t *testing.T) {
	t.Parallel()
	f := newForest(t)
	f.plant("/a", "/ab", "/a/b", "/a/b/c", "/a/d")
	f.plant(numbered("/a/d/", 1500)...)
	last := 0
	r, err := f.Usage(f.ctx, "/a", client.UsageOptions{Most: 2, Progress: func(seen int) { last = seen }})
	f.must(err)
	bytes := int64(2 + 4 + 6 + 4 + 1500*5 + 10 + 90*2 + 900*3 + 500*4)
	if want := (client.Usage{Path: "/a", Nodes: 1504, Bytes: bytes, Children: 2}); r.Total != want || last != 1504 {
		t.Errorf("total %+v, want %+v; told %d", r.Total, want, last)
	}
	if r.Largest[0].Path != "/a/d" || r.Largest[1].Path != "/a/b" || r.Widest[0].Path != "/a/d" || r.Widest[1].Path != "/a" {
		t.Errorf("largest %+v, widest %+v", r.Largest, r.Widest)
	}
}

// TestPagesOfManyChildren checks that pages are in order even if the server has to sort the children first.
func TestPagesOfManyChildren(t *testing.T) {
	t.Parallel()
	f := newForest(t)
	const many = 3000
	f.plant("/a")
	f.plant(numbered("/a/", many)...)
	want := make([]string, many)
	for i := range want {
		want[i] = fmt.Sprint(i)
	}
	slices.Sort(want)
	var got []string
	for after, more := "", true; more; after = got[len(got)-1] {
		p, err := f.ChildrenPage(f.ctx, "/a", client.PageOptions{After: after, Limit: client.MostPage})
		f.must(err)
		if p.First != len(got) || p.Matching != many {
			t.Fatalf("%+v behind %d names", p, len(got))
		}
		for _, c := range p.Children {
			got = append(got, c.Name)
		}
		more = p.More
	}
	if !slices.Equal(got, want) {
		t.Fatalf("%d names, want %d", len(got), many)
	}
}
