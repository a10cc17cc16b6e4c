//go:build full

package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// service starts a server with some data. It returns the connection options and a client that can change the data.
func service(t *testing.T) (client.Options, *client.Client) {
	t.Helper()
	m := servertest.Standalone(t)
	o := client.Options{
		Servers: []string{m.Address()}, Timeout: servertest.Timeout, Auth: []client.Auth{{Scheme: "digest", Auth: []byte("ann:geheim")}},
	}
	c := m.Connect(func(own *client.Options) { own.Auth = o.Auth })
	var ops []jute.MultiOp
	for _, path := range []string{"/app", "/app/full", "/app/empty"} {
		ops = append(ops, client.CreateOp(path, []byte(path), client.CreateOptions{}))
	}
	for i := range 900 {
		ops = append(ops, client.CreateOp(fmt.Sprintf("/app/full/node-%03d", i), []byte("x"), client.CreateOptions{}))
	}
	private := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}
	ops = append(ops, client.CreateOp("/app/private", []byte("x"), client.CreateOptions{ACL: private}),
		client.CreateOp("/app/private/below", []byte("x"), client.CreateOptions{ACL: private}))
	if _, err := c.Multi(t.Context(), ops...); err != nil {
		t.Fatal(err)
	}
	return o, c
}

// breakingConn is a connection that breaks after a number of bytes.
type breakingConn struct {
	net.Conn
	left int
}

func (c *breakingConn) Read(p []byte) (int, error) {
	if c.left <= 0 {
		c.Close()
	}
	n, err := c.Conn.Read(p[:min(len(p), max(c.left, 1))])
	c.left -= n
	return n, err
}

// TestServices compares two servers, with and without the necessary permissions, while one connection breaks repeatedly.
func TestServices(t *testing.T) {
	t.Parallel()
	a, _ := service(t)
	b, changing := service(t)
	set := func(path, data string) {
		if _, err := changing.Set(t.Context(), path, []byte(data), -1); err != nil {
			t.Fatal(err)
		}
	}
	set("/app/full/node-007", "y")
	set("/app/private/below", "y")
	var connections atomic.Int32
	b.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			return nil, err
		}
		connections.Add(1)
		return &breakingConn{conn, 60_000}, nil
	}
	var found []string
	var lost int
	o := Options{
		A: a, B: b, What: Everything &^ (Ctime | Mtime), recheckDelay: time.Millisecond,
		Found: func(f Finding) {
			found = append(found, fmt.Sprint(f.Path, " ", f.Verdict, " ", f.A, " ", len(f.Differences)))
		},
		Lost: func(string, error) { lost++ },
	}
	sum := func(want ...string) Counts {
		t.Helper()
		found = nil
		c, err := ConnectComparison(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		slices.Sort(found)
		if !slices.Equal(found, want) {
			t.Errorf("found %s, want %s", strings.Join(found, "; "), strings.Join(want, "; "))
		}
		return c.Progress().Counts
	}
	if s := sum("/app/full/node-007 different <nil> 3", "/app/private/below different <nil> 3"); s.Nodes != 908 || s.HiddenACLs != 0 {
		t.Errorf("%+v", s)
	}
	if lost == 0 || connections.Load() < 3 {
		t.Errorf("%d connections, %d of them lost", connections.Load(), lost)
	}
	o.A.Auth, o.A.Chroot, o.B.Chroot, o.B.Dial = nil, "/app", "/app", nil
	sum("/full/node-007 different <nil> 3", "/private unreadable not authorised 0")
	o.A.Chroot, o.Path = "/app/full", "/node-007"
	o.B.Chroot = "/app/full"
	sum("/node-007 different <nil> 3")
	o.Path = "/nothing"
	c, err := ConnectComparison(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Run(t.Context()); !errors.Is(err, ErrNothing) {
		t.Errorf("a path that neither side has: %v", err)
	}
}
