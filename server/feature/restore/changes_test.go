package restore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// treeOf returns a tree in which each node's data is its own path. A path prefixed with ~ is ephemeral.
func treeOf(t *testing.T, paths ...string) *tree.Tree {
	t.Helper()
	tr, out := tree.New(), tree.Result{}
	for i, path := range paths {
		b := &messages.CreateTxn{Path: path, Data: []byte(path), ParentCreates: int64(i)}
		if path[0] == '~' {
			b.Path, b.Owner = path[1:], messages.SessionOwner(7)
		}
		if err := tr.Apply(&messages.TxnHeader{Zxid: tr.LastZxid() + 1}, b, &out); err != nil {
			t.Fatal(err)
		}
	}
	return tr
}

func TestChanges(t *testing.T) {
	live := treeOf(t, "/same", "/app", "/app/changed", "/app/mine", "/gone", "/gone/a", "/gone/a/b", "~/lock")
	backup := treeOf(t, "/same", "/app", "/app/changed", "~/app/mine", "/new", "/new/a", "/new/a/b", "/new/a/c", "~/other")
	set := &messages.SetDataTxn{Path: "/app/changed", Data: []byte("before"), Version: 1}
	if err := backup.Apply(&messages.TxnHeader{Zxid: backup.LastZxid() + 1}, set, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	got := compare(tree.NewShared(live), backup, UsersKept)
	want := []Subtree{
		{"/new/a", Counts{Added: 3}}, {"/gone/a", Counts{Deleted: 2}}, {"/app/changed", Counts{Changed: 1}}, {"/app/mine", Counts{Deleted: 1}},
		{"/gone", Counts{Deleted: 1}}, {"/new", Counts{Added: 1}},
	}
	if !slices.Equal(got.Subtrees, want) || got.Counts != (Counts{4, 1, 4}) {
		t.Errorf("%+v", got)
	}
}

// The list stays short and its totals complete, whatever the number and layout of the nodes.
func TestManyChanges(t *testing.T) {
	for name, form := range map[string]string{"below the root": "/n%d", "below one node": "/a/n%d", "deep": "/a/b/n%d"} {
		paths := []string{"/a", "/a/b"}
		for i := range 3000 {
			paths = append(paths, fmt.Sprintf(form, i))
		}
		got := compare(tree.NewShared(tree.New()), treeOf(t, paths...), UsersKept)
		if got.Added != 3002 || len(got.Subtrees) > maxSubtrees {
			t.Errorf("%s: %d added, %d subtrees", name, got.Added, len(got.Subtrees))
		}
	}
}
