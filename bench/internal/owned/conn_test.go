//go:build full

package owned

import (
	"testing"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

func TestEveryStepOutlastsABrokenConnection(t *testing.T) {
	m, ctx := servertest.Standalone(t), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	down, proxy := servertest.NewProxy(t, m.Address()), servertest.NewProxy(t, m.Address())
	down.Refuse(true)
	c := &Conn{Servers: []string{down.Address(), proxy.Address()}, Timeout: servertest.Timeout, Progress: func(int) { proxy.Cut() }}
	defer c.Close()
	keys, tree, paths := keyspace.Keyspace{Root: "/a/b", Count: 3}, &Tree{Conn: c}, []string{"/a/b/kept", "/a/b/replaced"}
	must(c.MakeDirs(ctx, keys))
	must(c.MakeKeys(ctx, keys))
	for _, path := range paths {
		must(tree.Create(ctx, path, nil, ACL(0)))
	}
	must(tree.Finish(ctx))

	other := m.Connect()
	must(other.Delete(ctx, paths[1], -1))
	_, err := other.CreateWith(ctx, paths[1], nil, client.CreateOptions{})
	must(err)
	must(tree.Remove(ctx, paths))
	removed, err := c.Remove(ctx, keys.Root)
	must(err)
	if c.singleReads {
		t.Error("a multiRead has failed")
	}
	if names, _, err := other.Children(ctx, keys.Root); err != nil || len(names) != 1 || names[0] != "replaced" || removed.Foreign != 1 {
		t.Errorf("left %v, %+v, %v", names, removed, err)
	}
}
