package actors_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// When a standalone server restores a backup, sessions are closed, zxids continue above all that clients have seen, and the restored
// state survives a restart.
func TestRestoreOfAServerThatRunsAlone(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	create := func(c *client, path string) {
		if r := c.call(messages.OpCreate, createRequest(path, 0)); r.err != messages.ErrOK {
			t.Fatal(r)
		}
	}
	exists := func(c *client, path string) bool {
		return c.call(messages.OpExists, getRequest(path, false)).err == messages.ErrOK
	}
	create(c, "/kept")
	other := newPipeline(t, pipelineOptions{disk: p.disk.CrashClone(nil)}) // its snapshot is the backup
	var backup *tree.Tree
	var config tree.ConfigNode
	other.view.Load().Tree.Read(func(t *tree.Tree) { backup, config = t, t.ConfigNode() })
	create(c, "/later")
	create(c, "/kept/"+strings.Repeat("n", 20_000))
	listed := func(c *client) int { return len(c.call(messages.OpGetChildren, getRequest("/kept", false)).body) }
	if size := listed(c); size < 20_000 { // the list is now cached
		t.Fatalf("the list has %d bytes", size)
	}
	seen := c.Zxid

	prepared, err := p.store.PrepareReplacement(backup, persistence.RestoreZxidAlone(seen, backup.LastZxid()), config)
	if err != nil {
		t.Fatal(err)
	}
	var was *tree.Tree
	answers := 0
	p.rt.System.Root.Send(p.role, actors.ReplaceState{With: prepared, Done: func(t *tree.Tree, e error) {
		was, err = t, e
		answers++
	}})
	p.settle()
	prepared.Abort()
	if answers != 1 || err != nil || was == nil || was.LastZxid() != seen {
		t.Fatalf("%d answers, %v, or not the state before", answers, err)
	}
	again := p.dial(c)
	p.settle()
	again.take()
	if !again.Rejected {
		t.Error("a session outlives the restore")
	}
	c = p.connect(nil)
	if !exists(c, "/kept") || exists(c, "/later") || c.Zxid <= seen {
		t.Errorf("the backup's state isn't served, at %v after %v", c.Zxid, seen)
	}
	if size := listed(c); size != 4 {
		t.Errorf("a list of %d bytes outlives the restore", size)
	}
	create(c, "/new")
	p.stop()
	p = newPipeline(t, pipelineOptions{disk: p.disk.CrashClone(nil)})
	if c = p.connect(nil); !exists(c, "/kept") || exists(c, "/later") || !exists(c, "/new") {
		t.Error("a restart finds another state")
	}
}
