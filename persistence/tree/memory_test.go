package tree

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestMemorySizeFollowsTheContents(t *testing.T) {
	d, random := newTestTree(t), rand.New(rand.NewPCG(1, 2))
	d.create("/p", "")
	d.create("/p/stays", "")
	empty := d.MemorySize()
	value := func() string { return strings.Repeat("x", random.IntN(2*arenaOwnBlock)) }
	const nodes = 500
	for i := range nodes {
		txn := d.createTxn(fmt.Sprint("/p/", i), value())
		txn.ACL = []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: fmt.Sprint("user", i%50)}}}
		d.do(0, txn)
	}
	for range 5 * nodes { // values shrink in place, move, and cause blocks to be evacuated
		d.set(fmt.Sprint("/p/", random.IntN(nodes)), value())
	}
	if size, data := d.MemorySize(), d.DataSize(); size < data || size > data*5/4 {
		t.Errorf("%d bytes of memory for %d bytes of data", size, data)
	}
	for _, i := range random.Perm(nodes) {
		before := d.MemorySize()
		d.remove(fmt.Sprint("/p/", i))
		if after := d.MemorySize(); after >= before {
			t.Fatalf("a delete changed the size from %d to %d", before, after)
		}
	}
	if size := d.MemorySize(); size != empty {
		t.Errorf("%d bytes after all deletes, want %d", size, empty)
	}
}

func TestResultFreesTheMemoryOfALargeMulti(t *testing.T) {
	d := newTestTree(t)
	d.do(0, &messages.MultiTxn{Ops: make([]messages.MultiOp, maxReusedResults+1)})
	d.create("/a", "")
	if cap(d.out.Ops) > maxReusedResults || cap(d.out.Changes) > maxReusedResults {
		t.Errorf("the result keeps memory for %d operations and %d changes", cap(d.out.Ops), cap(d.out.Changes))
	}
}
