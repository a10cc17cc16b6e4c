package tree

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestWalkGivesParentsFirst(t *testing.T) {
	d := newTestTree(t)
	for _, p := range []string{"/a", "/a/b", "/a/b/c", "/a/d", "/e", "/e/f"} {
		d.create(p, "")
	}
	d.remove("/a/d")
	var got []string
	for path, n := range d.Walk {
		if string(path) != n.Path() && n.Path() != messages.RootPath {
			t.Errorf("%s comes as %s", n.Path(), path)
		}
		got = append(got, string(path))
	}
	want := []string{"", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/a", "/a/b", "/a/b/c", "/e", "/e/f"}
	if !slices.Equal(got, want) {
		t.Errorf("the nodes are %v, want %v", got, want)
	}
	for path := range d.Walk {
		if string(path) == "/a" {
			break
		}
	}
}

func TestACLsAreThoseOfNodes(t *testing.T) {
	d := newTestTree(t)
	d.create("/a", "")
	d.do(0, &messages.SetACLTxn{Path: "/a", ACL: messages.WorldACL(messages.PermWrite), Version: 1})
	lists := map[uint32][]messages.ACL{}
	for id, list := range d.ACLs {
		lists[id] = list
	}
	if len(lists) != 3 { // the open ACL, the read-only ACL of /zookeeper/config, and the ACL of /a
		t.Errorf("there are %d lists: %v", len(lists), lists)
	}
	for path, n := range d.Walk {
		if !slices.Equal(lists[n.ACLID()], n.ACL()) {
			t.Errorf("%s has %v, its list is %v", path, n.ACL(), lists[n.ACLID()])
		}
	}
}
