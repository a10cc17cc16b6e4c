package tree

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func applyAll(t *testing.T, to *Tree, bodies ...messages.TxnBody) {
	t.Helper()
	for _, body := range bodies {
		if err := to.Apply(&messages.TxnHeader{Zxid: to.LastZxid() + 1}, body, &Result{}); err != nil {
			t.Fatal(err)
		}
	}
}

func createCounting(path string, parentCreates int64) *messages.CreateTxn {
	c := &messages.CreateTxn{Path: path}
	c.ParentCreates = parentCreates
	return c
}

// reloaded returns the tree that a snapshot restores, and the snapshot's version.
func reloaded(t *testing.T, from *Tree) (to *Tree, version byte) {
	t.Helper()
	s, l := from.BeginSnapshot(), NewLoader()
	defer s.Close()
	_, err := s.Next(func(kind byte, record []byte) error {
		if kind == KindHeader {
			version = record[1]
		}
		return l.Add(kind, record)
	}, math.MaxInt)
	if err == nil {
		to, err = l.Finish()
	}
	if err != nil {
		t.Fatal(err)
	}
	return to, version
}

func TestOutliersFollowTheTree(t *testing.T) {
	tr := New()
	check := func(want string) {
		t.Helper()
		loaded, _ := reloaded(t, tr)
		for _, one := range []*Tree{tr, loaded} {
			var got []string
			for _, list := range [][]Outlier{one.LargeValues(), one.LongLists(), one.HighCounts()} {
				for _, o := range list {
					got = append(got, fmt.Sprint(o.Node.Path(), "=", o.Size))
				}
			}
			if strings.Join(got, " ") != want {
				t.Fatalf("got %v, want %s", got, want)
			}
		}
	}
	long := strings.Repeat("n", LargeReply/2)
	applyAll(t, tr, &messages.CreateTxn{Path: "/v", Data: make([]byte, LargeReply-1)}, createCounting("/q", 2),
		createCounting("/q/a"+long, HighCreates-1))
	check("")
	applyAll(t, tr, &messages.SetDataTxn{Path: "/v", Data: make([]byte, LargeReply)}, createCounting("/q/b"+long, HighCreates),
		&messages.CreateTxn{Path: "/w", Data: make([]byte, 1<<20)})
	const header = 16
	names := jute.AppendString(jute.AppendString(jute.AppendInt(nil, 2), "a"+long), "b"+long)
	check(fmt.Sprintf("/w=1048576 /v=786432 /q=%d /q=1610612736", header+len(names)+jute.StatSize))
	applyAll(t, tr, &messages.SetDataTxn{Path: "/v"}, &messages.DeleteTxn{Path: "/w"}, &messages.DeleteTxn{Path: "/q/a" + long})
	check("/q=1610612736")
	applyAll(t, tr, &messages.DeleteTxn{Path: "/q/b" + long}, &messages.DeleteTxn{Path: "/q"}, createCounting("/q", 4),
		createCounting("/q/a", 1))
	check("")
}

func TestListsAboveFourGiB(t *testing.T) {
	if size := unsafe.Sizeof(dir{}); size != 48 {
		t.Errorf("a dir has %d bytes", size)
	}
	tr := New()
	root := Node{tr, rootSlot}
	want := root.ListReplySize()
	for _, bytes := range []int{1 << 30, -1 << 30} {
		for range 9 {
			tr.outliers.trackList(rootSlot, root.dir(), bytes)
			want += int64(bytes)
			if got := root.ListReplySize(); got != want || (len(tr.LongLists()) == 1) != (want >= LargeReply) {
				t.Fatalf("size %d, want %d; outliers %v", got, want, tr.LongLists())
			}
		}
	}
}

func TestLongCounts(t *testing.T) {
	build := func(count int64) *Tree {
		tr := New()
		applyAll(t, tr, createCounting("/q", 1), createCounting("/q/a", count), &messages.DeleteTxn{Path: "/q/a"})
		return tr
	}
	if build(5).Digest() == build(1<<32+5).Digest() || build(1<<32+5).Digest() == build(1<<33+5).Digest() {
		t.Error("the digest ignores the upper bits")
	}
	for count, want := range map[int64]byte{math.MaxInt32: recordVersion, 1 << 31: recordVersion64, 1 << 40: recordVersion64} {
		tr, version := reloaded(t, build(count))
		if n, _ := tr.LookupString("/q"); n.Creates() != count || version != want {
			t.Errorf("%d was loaded as %d from version %d", count, n.Creates(), version)
		}
		applyAll(t, tr, &messages.DeleteTxn{Path: "/q"})
		if tr, version = reloaded(t, tr); tr.Deleted("/q").Creates != count || version != want {
			t.Errorf("the tombstone of %d was loaded as %+v from version %d", count, tr.Deleted("/q"), version)
		}
		restored := build(7)
		source := restored.LastZxid()
		restored.Restore(100, tr.ConfigNode())
		restored.Supersede(source).Finish(tr, 0)
		restored, _ = reloaded(t, restored)
		if n, _ := restored.LookupString("/q"); n.Creates() < count || n.Creates() > count+1 {
			t.Errorf("a restore turned %d into %d", count, n.Creates())
		}
	}
}
