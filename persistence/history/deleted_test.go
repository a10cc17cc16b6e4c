package history_test

import (
	"errors"
	"fmt"
	"path"
	"reflect"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
)

type node struct {
	Path         string
	Data         []byte
	ACL          []messages.ACL
	Ctime, Mtime int64
	Version      int32
	Creates      int64
}

func nodesOf(s *history.Subtree) (nodes []node) {
	top, _ := s.Tree.LookupString(s.Path)
	for path, n := range top.Sorted {
		nodes = append(nodes, node{path, n.Data(), n.ACL(), n.Stat().Ctime, n.Stat().Mtime, n.Version(), n.Creates()})
	}
	return nodes
}

func (k *kit) find(path string, at messages.Zxid) (paths []string) {
	k.t.Helper()
	found, err := history.Find(k.t.Context(), k.source(), path, at)
	disktest.Must(k.t, err)
	for _, n := range nodesOf(found) {
		paths = append(paths, n.Path)
	}
	return paths
}

// TestDeletedSubtreeIsPutTogether deletes a subtree node by node while another client keeps working, and expects the earlier state
// back.
func TestDeletedSubtreeIsPutTogether(t *testing.T) {
	for _, withSnapshot := range []bool{false, true} {
		k := newKit(t)
		k.create(ann, "/app", "1")
		k.create(ann, "/app/a", "")
		k.create(ann, "/app/a/x", "x")
		k.create(ann, "/app/job", "")
		k.create(ann, "/apple", "")
		k.ephemeral(bob, "/app/lock")
		k.set(bob, "/app/a/x", "y")
		k.delete(bob, "/app/job") // a normal delete by another client
		before := k.state.Tree.LastZxid()
		if withSnapshot {
			k.snapshot()
		}
		k.delete(ann, "/app/a/x")
		k.create(bob, "/app/status", "bob is at work")
		k.do(bob, messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/app/lock"}})
		if withSnapshot {
			k.snapshot() // in the middle of the deletion
		}
		k.delete(ann, "/app/a", "/app/status", "/app")
		k.expect("deleted", k.find("/app", 0), "/app", "/app/a", "/app/a/x", "/app/status")
		k.expect("before", k.find("/app", before), "/app", "/app/a", "/app/a/x")
		k.create(bob, "/app", "by somebody who needs it")
		found, err := history.Find(t.Context(), k.source(), "/app", 0)
		disktest.Must(t, err)
		open := messages.WorldACL(messages.PermAll)
		want := []node{
			{Path: "/app", Data: []byte("1"), ACL: open, Ctime: 3000, Mtime: 3000, Creates: 4},
			{Path: "/app/a", Data: []byte{}, ACL: open, Ctime: 4000, Mtime: 4000, Creates: 1},
			{Path: "/app/a/x", Data: []byte("y"), ACL: open, Ctime: 5000, Mtime: 9000, Version: 1},
		}
		for i := range want {
			got := nodesOf(found)[i]
			if !reflect.DeepEqual(got, want[i]) {
				t.Errorf("snapshot %v: %+v, want %+v", withSnapshot, got, want[i])
			}
		}
	}
}

// TestEarlierDeletesStayDeleted separates a client's deletes with pauses and other writes.
func TestEarlierDeletesStayDeleted(t *testing.T) {
	k := newKit(t)
	for _, path := range []string{"/app", "/app/a", "/app/b", "/app/c"} {
		k.create(ann, path, "")
	}
	k.delete(ann, "/app/a")
	k.set(ann, "/app/b", "works on")
	at := int64(k.next) * 1000
	k.doAt(at, ann, messages.OpDelete, &messages.DeleteTxn{Path: "/app/b"})
	k.doAt(at+61_000, ann, messages.OpDelete, &messages.DeleteTxn{Path: "/app/c"})
	k.doAt(at+62_000, ann, messages.OpDelete, &messages.DeleteTxn{Path: "/app"})
	k.expect("deleted at last", k.find("/app", 0), "/app", "/app/c")
	if _, err := history.Find(t.Context(), k.source(), "/other", 0); !errors.Is(err, history.ErrNotDeleted) {
		t.Errorf("a node that never was: %v", err)
	}
}

// A subtree or a value needs no transactions from before its creation, and all later ones.
func TestMissingSegment(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "")
	k.roll()
	lost := k.create(ann, "/a/child", "")
	k.roll()
	k.create(ann, "/a/new", "")
	last := k.create(ann, "/a/new/child", "")
	disktest.Must(t, k.fs.Remove(fmt.Sprintf("%s/log.%016x", k.store.Dir().LogDir, uint64(lost))))
	for _, path := range []string{"/", "/a", "/a/child"} {
		if found, err := history.Find(t.Context(), k.source(), path, last); err == nil || errors.Is(err, history.ErrNoValue) {
			t.Errorf("%s: %+v, %v", path, found, err)
		}
	}
	if _, err := history.Value(t.Context(), k.source(), "/a", last); err == nil {
		t.Error("got a value that the missing segment may have changed")
	}
	k.expect("created after the gap", k.find("/a/new", last), "/a/new", "/a/new/child")
}

func TestOthersWriteDuringADeletion(t *testing.T) {
	k := newKit(t)
	for _, path := range []string{"/app", "/app/again", "/app/theirs", "/app/theirs/x"} {
		k.create(ann, path, "first")
	}
	k.delete(ann, "/app/again", "/app/theirs/x")
	k.delete(bob, "/app/theirs")
	k.create(bob, "/app/again", "second")
	k.delete(ann, "/app/again", "/app")
	found, err := history.Find(t.Context(), k.source(), "/app", 0)
	disktest.Must(t, err)
	if got := nodesOf(found); len(got) != 2 || string(got[1].Data) != "second" {
		t.Errorf("got %+v", got)
	}
}

func TestSweptNodesHaveTheirReason(t *testing.T) {
	k := newKit(t)
	owners := map[string]messages.Owner{
		"/ttl": messages.TTLOwner(500), "/container": messages.ContainerOwner, "/client": messages.ContainerOwner,
		"/replaced": messages.TTLOwner(500),
	}
	create := func(path string, owner messages.Owner) {
		root, _ := k.state.Tree.LookupString("/")
		k.do(ann, messages.OpCreate, &messages.CreateTxn{Path: path, Owner: owner, ParentCreates: root.Creates() + 1})
	}
	for path, owner := range owners {
		create(path, owner)
	}
	k.delete(ann, "/replaced")
	create("/replaced", messages.ContainerOwner)
	k.snapshot()
	k.create(ann, "/other", "")
	k.snapshot()
	k.do(bob, messages.OpDeleteContainer, &messages.DeleteTxn{Path: "/client"})
	for _, path := range []string{"/ttl", "/container", "/replaced"} {
		k.do(0, messages.OpDeleteContainer, &messages.DeleteTxn{Path: path})
	}
	for path, want := range map[string]string{"/ttl": "ttl", "/container": "container", "/client": "", "/replaced": "container"} {
		for _, limit := range []int{1, 20} { // the lower limit does not reach the creation
			got, err := history.Read(t.Context(), k.source(), history.Query{Path: path, Limit: limit})
			if err != nil || got.Changes[0].Swept != want {
				t.Errorf("%s with the limit %d: got %+v, %v, want %q", path, limit, got, err, want)
			}
		}
	}
}

func TestSweepAfterAnInterruptedUndeleteIsIgnored(t *testing.T) {
	k := newKit(t)
	container := func(op messages.OpCode) {
		root, _ := k.state.Tree.LookupString("/")
		k.do(ann, op, &messages.CreateTxn{Path: "/app", Owner: messages.ContainerOwner, ParentCreates: root.Creates() + 1})
	}
	container(messages.OpCreate)
	k.create(ann, "/app/a", "")
	k.delete(ann, "/app/a", "/app")
	container(messages.OpPut)
	k.do(0, messages.OpDeleteContainer, &messages.DeleteTxn{Path: "/app"})
	k.expect("after a put", k.find("/app", 0), "/app", "/app/a")
	container(messages.OpCreate)
	k.do(0, messages.OpDeleteContainer, &messages.DeleteTxn{Path: "/app"})
	k.expect("after a create", k.find("/app", 0), "/app")
}

// TestDeletedChildren checks that neither other changes nor repeated deletions of one name count against the limit.
func TestDeletedChildren(t *testing.T) {
	k := newKit(t)
	for _, path := range []string{"/app", "/app/old", "/app/old/x", "/app/back"} {
		k.create(ann, path, "")
	}
	k.ephemeral(bob, "/app/lock")
	k.delete(ann, "/app/old/x", "/app/old", "/app/back")
	k.do(ann, messages.OpPut, &messages.CreateTxn{Path: "/app/back", ParentCreates: 4})
	k.do(bob, messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/app/lock"}})
	for range 10 {
		k.snapshot()
		k.create(ann, "/app/busy", "")
		k.delete(ann, "/app/busy")
	}
	for limit, want := range map[int][]string{1: {"/app/busy"}, 3: {"/app/busy", "/app/old"}} {
		got, err := history.Read(t.Context(), k.source(), history.Query{Path: "/app", Deleted: true, Limit: limit})
		disktest.Must(t, err)
		var paths []string
		for _, c := range got.Changes {
			paths = append(paths, c.Path)
		}
		k.expect(fmt.Sprint("limit ", limit), paths, want...)
		if limit == 1 && !got.More {
			t.Error("the list does not indicate older deletions")
		}
	}
}

// TestListedNodesHaveTheirValues includes a value that was written during the deletion.
func TestListedNodesHaveTheirValues(t *testing.T) {
	k := newKit(t)
	for _, path := range []string{"/app", "/app/a", "/app/b"} {
		k.create(ann, path, path)
	}
	k.snapshot()
	k.delete(ann, "/app/a")
	k.set(bob, "/app/b", "late")
	k.delete(ann, "/app/b", "/app")
	found, err := history.Find(t.Context(), k.source(), "/app", 0)
	disktest.Must(t, err)
	var values []string
	for _, n := range found.List(1, 5, nil).Nodes {
		data, err := history.Value(t.Context(), k.source(), n.Path, n.Zxid)
		disktest.Must(t, err)
		values = append(values, string(data))
	}
	k.expect("values", values, "/app/a", "late")
	if l := found.List(0, 1, nil); len(l.Nodes) != 1 || l.Total != 3 {
		t.Errorf("the first page is %+v", l)
	}
}

// TestCommandsOfOneSession deletes the children a to d of /app, and then /app, which is written as a dot. In a script, "a" is a single
// delete, "[ab]" a multi, "read" a request that is not logged, "pause" five seconds, and "stall" two.
func TestCommandsOfOneSession(t *testing.T) {
	for _, c := range []struct{ name, script, restored, note string }{
		{"delete and deleteall", "a pause read [bcd.]", "bcd", "/app/a are not included"},
		{"two deletealls", "[a] pause read [b] pause read [cd.]", "cd", "/app/b are not included"},
		{"deleteall and delete", "[abc] read [d] pause .", "", "/app/d are not included"},
		{"no pause, or a batch sent again", "a read [bcd.]", "abcd", "/app/a are included"},
		{"Kazoo or Curator", "a read b read c read d .", "abcd", ""},
		{"Kazoo or Curator with a retry", "a read b pause read c read d .", "abcd", "/app/b are included"},
		{"a delete, and Kazoo with a retry", "a pause read b read c stall read d .", "abcd", "/app/a are included (1 of 5)"},
		{"batches", "[ab] read [cd] [.]", "abcd", ""},
		{"batches with a stall", "[ab] pause read [cd] [.]", "abcd", "/app/b are included"},
		{"batches of one with a stall", "[a] pause [b] pause read [c] [d] [.]", "abcd", "/app/b are included"},
		{"batches with a lost reply", "[ab] pause read c d [.]", "abcd", "/app/b are included"},
	} {
		k := newKit(t)
		for _, path := range []string{"/app", "/app/a", "/app/b", "/app/c", "/app/d"} {
			k.create(ann, path, "")
		}
		now := int64(k.next) * 1000
		for step := range strings.FieldsSeq(c.script) {
			if ms := map[string]int64{"pause": 5000, "stall": 2000}[step]; ms > 0 {
				now += ms
				continue
			}
			k.xid++
			var multi messages.MultiTxn
			for _, name := range strings.Trim(step, "[]") {
				multi.Ops = append(multi.Ops, messages.MultiOp{Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: path.Join("/app", string(name))}})
			}
			if step[0] == '[' {
				k.doAt(now, ann, messages.OpMulti, &multi)
			} else if step != "read" {
				k.doAt(now, ann, messages.OpDelete, multi.Ops[0].Body)
			}
		}
		found, err := history.Find(t.Context(), k.source(), "/app", 0)
		disktest.Must(t, err)
		restored := ""
		for _, n := range nodesOf(found)[1:] {
			restored += messages.BaseName(n.Path)
		}
		notes := strings.Join(found.Notes, " ")
		if restored != c.restored || !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
			t.Errorf("%s: restored %q, want %q; notes: %s", c.name, restored, c.restored, notes)
		}
	}
}
