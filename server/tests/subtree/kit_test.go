//go:build full

package subtree_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// start starts a server whose superuser has the password "secret".
func start(t *testing.T) *servertest.Member {
	t.Helper()
	return servertest.Standalone(t, "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=", "extendedTypesEnabled=true")
}

// login opens a session, with digest credentials if user is not empty.
func login(m *servertest.Member, user string) *client.Client {
	return m.Connect(func(o *client.Options) {
		if user != "" {
			o.Auth = []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte(user)}}
		}
	})
}

const super = "super:secret"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func create(t *testing.T, c *client.Client, path string, data []byte, o client.CreateOptions) string {
	t.Helper()
	created, err := c.CreateWith(t.Context(), path, data, o)
	must(t, err)
	return created
}

func set(t *testing.T, c *client.Client, path, data string) {
	t.Helper()
	_, err := c.Set(t.Context(), path, []byte(data), -1)
	must(t, err)
}

// grow creates a subtree with n leaves, in which every kind of counter has advanced.
func grow(t *testing.T, c *client.Client, top string, n int) {
	t.Helper()
	plain := client.CreateOptions{}
	create(t, c, top, []byte("top"), plain)
	for name, data := range map[string][]byte{
		"none": nil, "empty": {}, "binary": {0xff, 0, 1}, "markup": []byte("<b>\"é\"</b>\r\n\x1b[31m\u2028"), "set": []byte("0"), "queue": nil,
	} {
		create(t, c, top+"/"+name, data, plain)
	}
	for i := range 3 {
		set(t, c, top+"/set", fmt.Sprint(i))
	}
	for range 5 {
		create(t, c, top+"/queue/job-", []byte("job"), client.CreateOptions{Mode: client.PersistentSequential})
	}
	must(t, c.Delete(t.Context(), top+"/queue/job-0000000004", -1))
	create(t, c, top+"/closed", nil, client.CreateOptions{ACL: append(messages.WorldACL(messages.PermRead),
		messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: "ann:Pm+4hqFsGnbqZC0lBmOFJCBwl9Q="}})})
	_, err := c.SetACL(t.Context(), top+"/set", messages.WorldACL(messages.PermAll), -1)
	must(t, err)
	create(t, c, top+"/session", nil, client.CreateOptions{Mode: client.Ephemeral})
	create(t, c, top+"/leaves", nil, plain)
	create(t, c, top+"/box", nil, client.CreateOptions{Mode: client.Container})
	create(t, c, top+"/box/x", nil, plain)
	create(t, c, top+"/ttl", nil, client.CreateOptions{Mode: client.PersistentTTL, TTL: time.Hour})
	calls := make([]*client.Call, n)
	for i := range calls {
		path := c.ServerPath(fmt.Sprintf("%s/leaves/%d", top, i))
		calls[i] = c.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, client.NewCreate(path, []byte(path), client.Persistent)))
	}
	for _, call := range calls {
		must(t, call.Wait(t.Context()))
	}
}

// describe returns everything about a subtree that a copy must preserve, one node per line.
func describe(t *testing.T, c *client.Client, top string, counters bool) string {
	t.Helper()
	var b strings.Builder
	err := c.Walk(t.Context(), top, client.WalkOptions{Data: true, ACL: true}, func(n *client.Walked) error {
		s := n.Stat
		if s.EphemeralOwner != 0 {
			return nil
		}
		fmt.Fprintf(&b, "%s %q nil=%t %v %x", strings.TrimPrefix(n.Path, top), n.Data, n.Data == nil, n.ACL, n.Owner)
		if counters {
			fmt.Fprintf(&b, " %d %d %d %d", s.Version, s.Aversion, s.Ctime, s.Mtime)
		}
		fmt.Fprintf(&b, " creates %d\n", (s.Cversion+s.NumChildren)/2)
		return nil
	})
	must(t, err)
	lines := strings.Split(b.String(), "\n")
	slices.Sort(lines) // servers return children in any order
	return strings.Join(lines, "\n")
}

// same compares the descriptions of two subtrees line by line.
func same(t *testing.T, got, want string) {
	t.Helper()
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(g), len(w)) {
		if g[i] != w[i] {
			t.Fatalf("node %d is\n%s\nwant\n%s", i, g[i], w[i])
		}
	}
	if len(g) != len(w) {
		t.Fatalf("%d nodes, want %d", len(g), len(w))
	}
}

func export(t *testing.T, c *client.Client, path string) string {
	t.Helper()
	var b bytes.Buffer
	_, err := subtree.Export(t.Context(), subtree.Place{Client: c, Path: path}, &b)
	must(t, err)
	return b.String()
}

// file returns a File with the given text.
func file(text string) (*subtree.File, error) {
	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	return subtree.OpenFile(context.Background(), "app.jsonl", open)
}

func compare(t *testing.T, text string, to subtree.Place) *subtree.Plan {
	t.Helper()
	f, err := file(text)
	must(t, err)
	p, err := subtree.Compare(t.Context(), f, to, nil)
	must(t, err)
	return p
}
