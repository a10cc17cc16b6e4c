//go:build full

package commands

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
)

// TestUsage checks that totals cover whole subtrees, that /ab does not count toward /a, and that the largest growth since a backup
// comes first. The backup has the server's full paths, even if the session uses a chroot.
func TestUsage(t *testing.T) {
	c, err := client.Connect(t.Context(), client.Options{Servers: []string{cmdtest.StartServer(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	then := tree.New()
	for _, n := range []struct {
		path      string
		then, now int // size in bytes; -1 if the node does not exist
	}{{"/s", 0, 0}, {"/s/a", 5, 5}, {"/s/a/x", 10, 2048}, {"/s/a/y", -1, 1}, {"/s/ab", 2000, 2000}, {"/s/gone", 7, -1}} {
		if n.now >= 0 {
			if _, err := c.Create(t.Context(), n.path, make([]byte, n.now), client.Persistent); err != nil {
				t.Fatal(err)
			}
		}
		txn := &messages.CreateTxn{Path: n.path, Data: make([]byte, max(n.then, 0)), ACL: messages.WorldACL(messages.PermAll), ParentCreates: -1}
		if n.then >= 0 {
			if err := then.Apply(&messages.TxnHeader{Zxid: then.LastZxid() + 1}, txn, &tree.Result{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	file := filepath.Join(t.TempDir(), "then.backup")
	if _, err := backup.SaveTree(disk.OSFS{}, file, then, 1, backup.Of(then.Summary(), time.UnixMilli(1), "", "")); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ line, want string }{
		{"du /s", `
/s: 4.0 KiB in 5 nodes

  BYTES  NODES  LARGEST SUBTREES
2.0 KiB      3  /s/a
2.0 KiB      1  /s/a/x
2.0 KiB      1  /s/ab
    1 B      1  /s/a/y

CHILDREN  MOST CHILDREN
       2  /s
       2  /s/a
`},
		{"du /s -b -d 1 -n 1 -against " + file, `
/s: 4054 in 5 nodes, +2032 and +0 nodes since the backup

GROWN  BYTES  NODES  LARGEST GROWTH
+2039   2054     +1  /s/a

GROWN  CHILDREN  MOST NEW CHILDREN
   +1         2  /s/a
`},
		{"du /s/ab", "\n/s/ab: 2.0 KiB in 1 node\n\n"},
		{"du /s/a -o json", `
{"path":"/s/a","nodes":3,"bytes":2054,"children":2,"largest":[` +
			`{"path":"/s/a/x","nodes":1,"bytes":2048,"children":0},{"path":"/s/a/y","nodes":1,"bytes":1,"children":0}],` +
			`"widest":[{"path":"/s/a","nodes":3,"bytes":2054,"children":2}]}
`},
	} {
		var out strings.Builder
		if err := run(t.Context(), &Env{Client: c, Out: &out}, test.line); err != nil || "\n"+out.String() != test.want {
			t.Errorf("%s: %v\n%s", test.line, err, out.String())
		}
	}
}
