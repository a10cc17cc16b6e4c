package prep

import (
	"fmt"
	"maps"
	"reflect"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestLargeMultiTakesOneChangePerNodeAndLeavesNoMemory(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	d.apply()
	ops := make([]jute.MultiOp, maxKept+1)
	for i := range ops {
		ops[i] = creation(messages.OpCreate, fmt.Sprintf("/a/%d", i), 0)
	}
	d.wantInMulti(messages.ErrOK, ops...)
	p := d.prep.pending
	if got, want := d.prep.Outstanding(), len(ops)+1; got != want {
		t.Errorf("the overlay has %d changes for %d nodes", got, want)
	}
	for i := range ops {
		ops[i] = anyVersion(messages.OpDelete, fmt.Sprintf("/a/%d", i))
	}
	d.wantInMulti(messages.ErrNoNode, append(ops, ops[0])...)
	if cap(p.undo) > maxKept {
		t.Errorf("the overlay keeps memory for %d undo steps", cap(p.undo))
	}
	d.apply()
	if p.nodes.count > 0 || len(p.nodes.chunks)+len(p.nodes.buckets) > 0 {
		t.Errorf("the overlay has %d nodes, or keeps its large map", p.nodes.count)
	}
}

func TestShrinkingKeepsLaterProposals(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	d.apply()
	p := d.prep.pending
	for i := range maxKept + 1 {
		p.set(fmt.Sprint("/gone", i), &record{}, d.tree.LastZxid())
	}
	d.mustCreate("/a/x", "/a/y", "/a/y/z")
	if d.prep.Applied(d.tree.LastZxid()); p.nodes.used != 4 {
		t.Fatalf("the overlay keeps %d entries for 4 nodes", p.nodes.used)
	}
	d.want(messages.ErrOK, removal("/a"))
	d.apply()
}

func TestFailedMultiRestoresNodesThatItChangedRepeatedly(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/stored")
	d.apply()
	d.mustCreate("/proposed", "/proposed/a")
	p := d.prep.pending
	nodes, changes := maps.Collect(p.nodes.all), d.prep.Outstanding()
	d.wantInMulti(messages.ErrNoNode,
		creation(messages.OpCreate, "/stored/a", 1), creation(messages.OpCreate, "/stored/b", 0), removal("/stored"), removal("/proposed"),
		creation(messages.OpCreate, "/proposed", 1), anyVersion(messages.OpCheck, "/missing"))
	if !reflect.DeepEqual(maps.Collect(p.nodes.all), nodes) || d.prep.Outstanding() != changes || len(p.owned)+len(p.owning) > 0 {
		t.Errorf("the overlay has %+v and %d changes, want %+v and %d", maps.Collect(p.nodes.all), d.prep.Outstanding(), nodes, changes)
	}
	d.want(messages.ErrOK, removal("/proposed"))
	d.apply()
}

func TestManyPendingChangesPostponeRequests(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	for d.prep.Outstanding() < maxChanges {
		d.prep.pending.queue.Add(pendingChange{zxid: d.prep.last, path: "/a"})
	}
	items := []messages.Request{{Session: kitSession, Conn: 1, Op: messages.OpSync}}
	if d.prep.Validate(d.tree, items, d.now) != 0 {
		t.Error("a request was validated although the overlay is full")
	}
	d.apply()
	if d.prep.Validate(d.tree, items, d.now) != 1 {
		t.Error("a request is still postponed after the overlay was applied")
	}
}
