package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A guard detects that a node was deleted and recreated with the same version, even before those changes are applied.
func TestGuardedDelete(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	remove := func(czxid messages.Zxid) messages.ErrCode {
		r, g := jute.PathVersion{Path: "/a", Version: jute.GuardedVersion}, jute.Guard{Czxid: czxid}
		return d.code(messages.OpDelete, g.Append(r.Append(nil)))
	}
	d.mustCreate("/a")
	first := d.prep.last
	if code := d.delete("/a", -1); code != messages.ErrOK {
		t.Fatal(code)
	}
	d.mustCreate("/a")
	second := d.prep.last
	if code := remove(first); code != messages.ErrBadVersion {
		t.Errorf("the guard of the first node: %v", code)
	}
	if code := remove(second); code != messages.ErrOK {
		t.Errorf("the guard of the second node: %v", code)
	}
}

// When a put recreates a node, the node's counters are higher than those of the deleted node, whether or not the delete has been
// applied.
func TestPutContinuesAboveADeletedNode(t *testing.T) {
	for _, applied := range []bool{false, true} {
		d := newKit(t, stage.PrepOptions{})
		d.mustCreate("/a", "/a/b")
		for _, code := range []messages.ErrCode{d.set("/a", "x", -1), d.delete("/a/b", -1), d.delete("/a", -1)} {
			if code != messages.ErrOK {
				t.Fatal(code)
			}
		}
		if applied {
			d.apply()
		}
		if code := d.put(jute.PutRequest{Path: "/a"}); code != messages.ErrOK {
			t.Fatal(code)
		}
		d.apply()
		if s := d.stat("/a"); s.Version <= 1 || s.Cversion <= 2 {
			t.Errorf("applied %v: %+v", applied, s)
		}
	}
}
