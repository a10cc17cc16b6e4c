package restore

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func apply(t *testing.T, nodes *tree.Tree, body messages.TxnBody) {
	disktest.Must(t, nodes.Apply(&messages.TxnHeader{Zxid: nodes.LastZxid() + 1}, body, &tree.Result{}))
}

func treeWith(t *testing.T, paths ...string) *tree.Tree {
	nodes := tree.New()
	for _, path := range paths {
		apply(t, nodes, &messages.CreateTxn{Path: path, Data: []byte("value")})
	}
	return nodes
}

// targetOf returns a target for previews that calls between before each read.
func targetOf(nodes *tree.Tree, between func()) Target {
	return Target{Read: func(f func(*tree.Tree)) error {
		between()
		f(nodes)
		return nil
	}}
}

func liveBytes() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestPreviewsOfManyChildrenKeepLittle(t *testing.T) {
	const children = 50_000
	empty := treeWith(t, "/a")
	wide := treeWith(t, "/a", "/a/z", "/a/z/z")
	for i := range children {
		apply(t, wide, &messages.CreateTxn{Path: fmt.Sprint("/a/", strings.Repeat("n", 50), i)})
	}
	start := liveBytes()
	reads := 0
	measure := func() {
		reads++
		if reads%(children/4) != 0 {
			return
		}
		if kept := liveBytes() - start; kept > children*20 {
			t.Fatalf("the preview keeps %d bytes", kept)
		}
	}
	for live, backup := range map[*tree.Tree]*tree.Tree{empty: wide, wide: empty} {
		d, err := Compare(t.Context(), targetOf(live, measure), "/a", backup)
		if err != nil || d.total() != children+2 || len(d.Subtrees) != MostSubtrees || d.Subtrees[0].Path != "/a/z" {
			t.Errorf("%d differences in %d subtrees, %v", d.total(), len(d.Subtrees), err)
		}
	}
	u, err := Undelete(t.Context(), targetOf(empty, measure), &history.Subtree{Path: "/a", Tree: wide}, "/a", true, nil)
	if err != nil || u.Missing != children+2 {
		t.Errorf("%+v, %v", u, err)
	}
}

// The slots of deleted children are reused elsewhere while the preview has released the lock.
func TestPreviewOfAChangingTree(t *testing.T) {
	const children = 1000
	live := treeWith(t, "/a", "/other")
	for i := range children {
		apply(t, live, &messages.CreateTxn{Path: fmt.Sprint("/a/", i)})
	}
	reads := 0
	replaceSecondHalf := func() {
		reads++
		for i := children / 2; i < children && reads == 10; i++ {
			apply(t, live, &messages.DeleteTxn{Path: fmt.Sprint("/a/", i)})
			apply(t, live, &messages.CreateTxn{Path: fmt.Sprint("/other/", i-children/2)})
		}
	}
	d, err := Compare(t.Context(), targetOf(live, replaceSecondHalf), "/a", treeWith(t, "/a"))
	if err != nil || d.Deleted != children/2 {
		t.Errorf("%d nodes would be deleted, %v", d.Deleted, err)
	}
}

func TestUndeleteCopiesNoPasswords(t *testing.T) {
	users := &history.Subtree{Path: messages.UsersTablePath, Tree: treeWith(t, messages.UsersPath, messages.UsersTablePath)}
	u, err := Undelete(t.Context(), targetOf(tree.New(), func() {}), users, "/copy", true, nil)
	if err != nil || u.Missing != 1 || u.Bytes != 0 {
		t.Errorf("%+v, %v", u, err)
	}
}
