package tree

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// A restored tree has the backup's nodes with all their counters and the ensemble's membership, but no sessions or ephemeral nodes.
func TestRestoredTree(t *testing.T) {
	d := sampleTree(t)
	running := newTestTree(t)
	running.set(messages.ConfigPath, "server.1=a:1:2\nversion=1")
	was, _ := d.LookupString("/a")
	before := was.Stat()
	d.Restore(messages.MakeZxid(9, 5), running.ConfigNode())

	a, _ := d.LookupString("/a")
	after := a.Stat()
	before.Pzxid, before.NumChildren, before.Cversion = d.LastZxid(), 0, before.Cversion+1 // its ephemeral child is deleted
	if after != before || string(a.Data()) != "more" {
		t.Errorf("/a has %+v, want %+v", after, before)
	}
	if d.SessionCount() != 0 || d.EphemeralCount() != 0 {
		t.Errorf("%d sessions, %d ephemerals are left", d.SessionCount(), d.EphemeralCount())
	}
	if q, ok := d.Quota("/a"); !ok || q.UsedCount != 1 {
		t.Errorf("the quota is %+v %v", q, ok)
	}
	if !d.ConfigNode().Same(running.ConfigNode()) {
		t.Error("the members aren't those of the running ensemble")
	}
	if _, marked := d.LookupString(messages.RecoveryPath); marked {
		t.Error("it has the mark of a recovery that there was none of")
	}
	running.create(messages.RecoveryPath, "a mark")
	for range 2 {
		d.Restore(d.LastZxid()+1, running.ConfigNode())
		if n, ok := d.LookupString(messages.RecoveryPath); !ok || string(n.Data()) != "a mark" {
			t.Error("the mark of the ensemble's recovery is gone")
		}
	}
	if l, err := load(d.snapshotRecords()); err != nil || l.Digest() != d.Digest() || l.DataSize() != d.DataSize() {
		t.Errorf("its snapshot gives another tree: %v", err)
	}
}
