package tree

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestScanVisitsOldNodesOnceAndParentsFirst(t *testing.T) {
	d := newTestTree(t)
	const leaves = 2 * scanSteps
	for i := range leaves {
		d.create(fmt.Sprint("/filler", i), "")
	}
	for _, path := range []string{"/a", "/ab", "/a/b", "/a/b/c"} {
		d.create(path, "")
	}
	for i := range leaves { // the leaves get lower slots than their ancestors
		d.remove(fmt.Sprint("/filler", i))
		d.create(fmt.Sprint("/a/b/c/", i), "")
	}
	scan, seen, removed := d.NewScan("/a"), map[string]bool{}, 0
	visit := func(n Node) bool {
		path := n.Path()
		if seen[path] || string(n.Data()) == "new" || (path != "/a" && !seen[messages.ParentPath(path)]) {
			t.Fatalf("%s is repeated, new, outside the subtree or before its parent", path)
		}
		seen[path] = true
		return len(seen)%100 != 1
	}
	for i := leaves - 1; scan.Next(d.Tree, visit); i-- {
		path := fmt.Sprint("/a/b/c/", i)
		if !seen[path] {
			removed++
		}
		d.remove(path)
		d.create(path, "new")
	}
	if want := 3 + leaves - removed; len(seen) != want || removed == 0 {
		t.Errorf("visited %d nodes, want %d; %d were removed", len(seen), want, removed)
	}
	if d.NewScan("/missing").Next(d.Tree, visit) {
		t.Error("the scan of a missing subtree continues")
	}
}
