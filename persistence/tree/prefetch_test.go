package tree

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// dirTree returns a tree with n nodes of 100 bytes, a thousand per parent, and their paths.
func dirTree(tb testing.TB, n int) (*Tree, []string) {
	t, paths := New(), make([]string, n)
	creates := map[string]int64{}
	create := func(path string) {
		parent := messages.ParentPath(path)
		creates[parent]++
		txn := &messages.CreateTxn{Path: path, Data: make([]byte, 100), ACL: messages.WorldACL(messages.PermAll), ParentCreates: creates[parent]}
		if err := t.Apply(&messages.TxnHeader{Zxid: t.zxid + 1}, txn, &Result{}); err != nil {
			tb.Fatal(err)
		}
	}
	create("/bench")
	for i := range paths {
		if i%1000 == 0 {
			create(fmt.Sprintf("/bench/%04d", i/1000))
		}
		paths[i] = fmt.Sprintf("/bench/%04d/%08d", i/1000, i)
		create(paths[i])
	}
	return t, paths
}

func prefetch(t *Tree, paths ...string) Hints {
	return t.Prefetch(len(paths), func(i int) string { return paths[i] })
}

// Each path in a group gets the hint for its own node, regardless of its depth and its neighbors. A path without a node gets no hint.
func TestPrefetchFindsNodes(t *testing.T) {
	tr, paths := dirTree(t, 2*prefetchNodes)
	group := []string{
		paths[7], "", "/", "/bench", paths[7], "/bench/", "/bench/0001", "//", "bench/0001", paths[5000], "/bench/0001/00000007", "/other/n",
		paths[7] + "/below", "/zookeeper/quota", "/bench//0001", strings.Repeat("/bench", 100), paths[len(paths)-1],
	}
	for i, hint := range prefetch(tr, group...) {
		want := Hint(0)
		if i < len(group) {
			if n, ok := tr.LookupString(group[i]); ok {
				want = Hint(n.slot)
			}
		}
		if hint != want || want != 0 && !tr.isAt(group[i], hint) {
			t.Errorf("path %d of %q has the hint %d, want %d", i, group, hint, want)
		}
	}
	if hints := prefetch(tr, paths...); !tr.isAt(paths[PrefetchGroup-1], hints[PrefetchGroup-1]) {
		t.Errorf("of many paths the first ones have the hints %v", hints)
	}
}

// A hint never changes the result of a lookup.
func TestWrongHints(t *testing.T) {
	tr, paths := dirTree(t, 1100)
	ask := []string{
		paths[0], paths[1099], "", "/", "/bench", "/bench/", "bench", "/0000", "/0000/00000000", "/bench/0001/00000000", "/x" + paths[0],
		"/bench/0000/0000000", "/bench/0000x00000000", "/bench/0000//00000000", "/" + paths[0], "/quota",
	}
	for _, path := range ask {
		want, exists := tr.LookupString(path)
		for hint := range Hint(3 * chunkSize) { // includes free slots and slots in unallocated chunks
			if got, ok := tr.LookupHinted([]byte(path), hint); got != want || ok != exists {
				t.Fatalf("%q with the hint %d is at %d, %v; want %d, %v", path, hint, got.slot, ok, want.slot, exists)
			}
		}
	}
}

// An earlier transaction in the group may have deleted the hinted node and reused its slot for another node.
func TestOutdatedHints(t *testing.T) {
	tr, paths := dirTree(t, 2*prefetchNodes)
	hint := prefetch(tr, paths[0], paths[1])[0]
	apply := func(body messages.TxnBody) error {
		tr.Expect(hint)
		return tr.Apply(&messages.TxnHeader{Zxid: tr.zxid + 1}, body, &Result{})
	}
	set := &messages.SetDataTxn{Path: paths[0], Data: []byte("new"), Version: 1}
	if err := apply(&messages.DeleteTxn{Path: paths[0]}); err != nil {
		t.Fatal(err)
	}
	if apply(set) == nil {
		t.Fatal("a deleted node was set")
	}
	acl := messages.WorldACL(messages.PermAll)
	for !tr.nodes.inUse(uint32(hint)) {
		if err := apply(&messages.CreateTxn{Path: fmt.Sprintf("/other%d", tr.zxid), ACL: acl}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(apply(&messages.CreateTxn{Path: paths[0], ACL: acl}), apply(set)); err != nil {
		t.Fatal(err)
	}
	n, _ := tr.LookupString(paths[0])
	if other := (Node{tr, uint32(hint)}); string(n.Data()) != "new" || other.Data() != nil {
		t.Errorf("the node has %q, the one in its former slot %q", n.Data(), other.Data())
	}
}

// A multi uses the hints of its check, although its own operations have given the slot to another node.
func TestOutdatedHintsInAMulti(t *testing.T) {
	tr, paths := dirTree(t, 2*prefetchNodes)
	acl := messages.WorldACL(messages.PermAll)
	multi := &messages.MultiTxn{Ops: []messages.MultiOp{
		{Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: paths[0]}},
		{Op: messages.OpCreate, Body: &messages.CreateTxn{Path: "/other", Data: []byte("other"), ACL: acl}},
		{Op: messages.OpCreate, Body: &messages.CreateTxn{Path: paths[0], ACL: acl}},
		{Op: messages.OpSetData, Body: &messages.SetDataTxn{Path: paths[0], Data: []byte("new")}},
	}}
	if err := tr.Apply(&messages.TxnHeader{Zxid: tr.LastZxid() + 1}, multi, &Result{}); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{paths[0]: "new", "/other": "other"} {
		if n, ok := tr.LookupString(path); !ok || string(n.Data()) != want {
			t.Errorf("%s does not have the value %q", path, want)
		}
	}
}

func BenchmarkLookupsInGroups(b *testing.B) {
	for _, n := range []int{5000, 10_000, 100_000, benchNodes} {
		t, paths := dirTree(b, n)
		rng := rand.New(rand.NewPCG(1, 2))
		for _, ahead := range []bool{false, true} {
			b.Run(strconv.Itoa(n)+"/prefetch="+strconv.FormatBool(ahead), func(b *testing.B) {
				group, value := make([]string, 1<<14), make([]byte, 100)
				for i := range group {
					group[i] = strings.Clone(paths[rng.IntN(n)])
				}
				var hints Hints
				for i := 0; b.Loop(); i = (i + 1) % len(group) {
					if ahead && i%PrefetchGroup == 0 {
						hints = t.Prefetch(PrefetchGroup, func(j int) string { return group[i+j] })
					}
					node, _ := t.LookupStringHinted(group[i], hints[i%PrefetchGroup])
					copy(value, node.Data())
				}
			})
		}
	}
}
