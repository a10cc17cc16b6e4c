package history_test

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// lines returns a short form of each change, newest first.
func (k *kit) lines(q history.Query) (lines []string) {
	k.t.Helper()
	if q.Limit == 0 {
		q.Limit = 100
	}
	found, err := history.Read(k.t.Context(), k.source(), q)
	disktest.Must(k.t, err)
	for _, c := range found.Changes {
		line := fmt.Sprintf("%s %s v%d %s", c.Path, c.Change, c.Version, c.Text)
		for _, mark := range []struct {
			word string
			on   bool
		}{{" ended", c.SessionEnded}, {" snapshot", c.FromSnapshot}, {" put", c.PutBack}} {
			if mark.on {
				line += mark.word
			}
		}
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines
}

func (k *kit) expect(what string, got []string, want ...string) {
	k.t.Helper()
	if !slices.Equal(got, want) {
		k.t.Errorf("%s:\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestChangesOfANode(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/app", "1")
	k.create(ann, "/application", "another")
	k.do(bob, messages.OpMulti, &messages.MultiTxn{Ops: []messages.MultiOp{
		{Op: messages.OpCheck},
		{Op: messages.OpSetData, Body: &messages.SetDataTxn{Path: "/app", Data: []byte("2"), Version: 1}},
		{Op: messages.OpCreate, Body: &messages.CreateTxn{Path: "/app/x", Data: []byte("x"), ParentCreates: 1}},
	}})
	k.ephemeral(bob, "/app/lock")
	k.do(bob, messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/app/lock"}})
	k.do(ann, messages.OpSetACL, &messages.SetACLTxn{Path: "/app", Version: 1})
	k.delete(ann, "/app/x", "/app")
	k.expect("the node", k.lines(history.Query{Path: "/app"}), "/app deleted v0", "/app acl v1", "/app changed v1 2", "/app created v0 1")
	k.expect("all below", k.lines(history.Query{Path: "/app", Below: true}),
		"/app deleted v0", "/app/x deleted v0", "/app acl v1", "/app/lock deleted v0  ended", "/app/lock created v0",
		"/app changed v1 2", "/app/x created v0 x", "/app created v0 1")
	k.expect("the newest two", k.lines(history.Query{Path: "/app", Limit: 2}), "/app deleted v0", "/app acl v1")
	k.expect("since a time", k.lines(history.Query{Path: "/app", SinceMs: 9000}), "/app deleted v0")
	k.expect("since a zxid", k.lines(history.Query{Path: "/app", Since: messages.MakeZxid(1, 8)}), "/app deleted v0", "/app acl v1")
}

// TestHistoryReachesBeforePurgedLogs queries nodes whose changes remain only in snapshots.
func TestHistoryReachesBeforePurgedLogs(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/old", "1")
	changed := k.set(ann, "/old", "2")
	k.create(ann, "/gone", "gone")
	for i := range 5 {
		k.snapshot()
		k.create(ann, fmt.Sprintf("/n%d", i), "")
	}
	removed, err := k.store.Purge(3, "")
	if err != nil || removed == 0 {
		t.Fatalf("%d files purged, %v", removed, err)
	}
	k.delete(ann, "/gone")
	k.set(ann, "/n1", "1")
	k.snapshot()
	k.set(ann, "/n1", "2")
	k.expect("changed before and after a snapshot", k.lines(history.Query{Path: "/n1"}),
		"/n1 changed v2 2", "/n1 changed v1 1", "/n1 created v0  snapshot")
	k.expect("unchanged since", k.lines(history.Query{Path: "/old"}), "/old changed v1 2 snapshot")
	k.expect("deleted since", k.lines(history.Query{Path: "/gone"}), "/gone deleted v0", "/gone created v0 gone snapshot")
	if data, err := history.Value(t.Context(), k.source(), "/old", k.state.Tree.LastZxid()); err != nil || string(data) != "2" {
		t.Errorf("the value now: %q, %v", data, err)
	}
	if data, err := history.Value(t.Context(), k.source(), "/old", changed-1); !errors.Is(err, history.ErrNoValue) {
		t.Errorf("a value that nobody knows any more: %q, %v", data, err)
	}
	found, err := history.Find(t.Context(), k.source(), "/gone", 0)
	if err != nil || len(nodesOf(found)) != 1 || string(nodesOf(found)[0].Data) != "gone" {
		t.Errorf("the deleted node: %+v, %v", found, err)
	}
}

func TestValues(t *testing.T) {
	k := newKit(t)
	binary := "\x00\xff\n"
	first := k.create(ann, "/a", "1")
	k.create(ann, "/b", "")
	k.snapshot()
	second := k.set(ann, "/a", binary)
	gone := k.delete(ann, "/a")
	for at, want := range map[messages.Zxid]string{first: "1", second - 1: "1", second: binary} {
		if data, err := history.Value(t.Context(), k.source(), "/a", at); err != nil || string(data) != want {
			t.Errorf("at %v: %q, %v, want %q", at, data, err, want)
		}
	}
	for _, at := range []messages.Zxid{first - 1, gone} {
		if data, err := history.Value(t.Context(), k.source(), "/a", at); !errors.Is(err, history.ErrNoValue) {
			t.Errorf("at %v: %q, %v", at, data, err)
		}
	}
}

// TestHistoryKnowsARestore restores an earlier state of all data, which no log records.
func TestHistoryKnowsARestore(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "1")
	k.snapshot()
	files, err := snapshot.List(k.fs, k.store.Dir().SnapshotDir)
	disktest.Must(t, err)
	backup, err := persistence.LoadSnapshot(k.fs, files[0].Path, 0, nil)
	disktest.Must(t, err)
	k.set(ann, "/a", "2")
	k.create(ann, "/b", "1")
	disktest.Must(t, k.state.Log.Sync())
	restored, err := k.store.PrepareReplacement(backup, persistence.RestoreZxid(1, backup.LastZxid()), k.state.Tree.ConfigNode())
	disktest.Must(t, err)
	k.state, err = restored.Install(k.state)
	disktest.Must(t, err)
	k.expect("an earlier value", k.lines(history.Query{Path: "/a"}), "/a changed v2 1 snapshot put", "/a changed v1 2", "/a created v0 1")
	k.expect("a node that it has deleted", k.lines(history.Query{Path: "/b"}), "/b deleted v0  snapshot", "/b created v0 1")
	for path, want := range map[string]string{"/a": "1", "/b": ""} {
		data, err := history.Value(t.Context(), k.source(), path, restored.Zxid())
		if string(data) != want || errors.Is(err, history.ErrNoValue) != (want == "") {
			t.Errorf("%s: %q, %v", path, data, err)
		}
	}
}

// The nodes of a snapshot get their paths after the newest have been selected. The stored users must not show even then.
func TestSubtreeListFromASnapshot(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/0", "")
	leader := newKit(t)
	for i := range 50 {
		leader.create(ann, fmt.Sprint("/", i), "")
	}
	for _, path := range []string{"/7/x", "/7/x/y", messages.UsersPath, messages.UsersTablePath} {
		leader.create(ann, path, "text")
	}
	disktest.Must(t, k.store.WriteSnapshot(leader.state.Tree))
	from := k.source()
	from.Upto = leader.state.Tree.LastZxid()
	found, err := history.Read(t.Context(), from, history.Query{Path: "/", Below: true, Limit: 3})
	disktest.Must(t, err)
	var got []string
	for _, c := range found.Changes {
		got = append(got, c.Path+" "+c.Text)
	}
	k.expect("the newest", got, messages.UsersTablePath+" ", messages.UsersPath+" text", "/7/x/y text")
}

// TestArchiveReachesFurther purges a server's log while an archive holds a copy of it, continued by another server's log.
func TestArchiveReachesFurther(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "1")
	k.create(ann, "/gone", "x")
	k.set(ann, "/a", "2")
	for range 5 {
		k.snapshot()
		k.set(ann, "/a", "more")
	}
	from := k.source()
	from.Archive = "/backups"
	logs := from.Archive + "/log/" + fmt.Sprintf("%016x", uint64(disktest.DatabaseID))
	disktest.Must(t, disk.MkdirDurable(k.fs, logs))
	segments, err := txnlog.ListSegments(k.fs, k.store.Dir().LogDir)
	disktest.Must(t, err)
	for _, s := range segments[:3] {
		copyFile(t, k.fs, s.Path, logs+"/"+path.Base(s.Path))
	}
	k.delete(ann, "/gone")
	_, err = k.store.Purge(3, "")
	disktest.Must(t, err)
	from.Upto = k.state.Tree.LastZxid()
	for _, archive := range []string{"", from.Archive} {
		from.Archive = archive
		found, err := history.Read(t.Context(), from, history.Query{Path: "/a", Limit: 100})
		disktest.Must(t, err)
		if complete := len(found.Changes) == 7; complete != (archive != "") {
			t.Errorf("archive %q: %d changes from %s on", archive, len(found.Changes), found.Reach)
		}
	}
}

func copyFile(t *testing.T, fsys disk.FS, from, to string) {
	t.Helper()
	in, err := fsys.Open(from)
	disktest.Must(t, err)
	defer in.Close()
	out, err := disk.CreateFresh(fsys, to)
	disktest.Must(t, err)
	_, err = io.Copy(struct{ io.Writer }{out}, struct{ io.Reader }{in})
	disktest.Must(t, errors.Join(err, out.Sync(), out.Close()))
}
