package history_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/persistence/tree"
)

func (f countingFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.fs.read += n
	return n, err
}

func (k *kit) roll() { disktest.Must(k.t, k.state.Log.Roll()) }

// queryCosts returns the bytes that each query reads from files and objects, if dir has the given number of old segments.
func queryCosts(t *testing.T, dir string, segments int) map[string]int {
	k, store, ctx := newKit(t), buckettest.Start(t), t.Context()
	k.create(ann, "/bulk", "")
	k.create(ann, "/old", "kept")
	k.create(ann, "/still", "")
	_, err := backup.SaveTree(k.fs, "/first", k.state.Tree, disktest.DatabaseID, backup.Of(k.state.Tree.Summary(), time.Unix(4, 0), "", ""))
	disktest.Must(t, err)
	saved, err := disk.ReadSmallFile(k.fs, "/first", 1<<20)
	disktest.Must(t, err)
	disktest.Must(t, bucket.WriteFile(bucket.Mount(ctx, k.fs, dir), dir, "first.backup", saved))
	for i := range segments {
		k.set(bob, "/bulk", strings.Repeat("x", 80<<10))
		k.roll()
		if i >= segments-3 {
			k.snapshot()
		}
	}
	deleted := k.delete(ann, "/old")
	k.roll()
	s := k.source()
	_, err = new(archive.Copier).Copy(archive.Place{FS: k.fs, Backups: "/backups", Store: k.store, Upto: s.Upto}, 1)
	disktest.Must(t, err)
	for _, suffix := range []string{"", "-current"} {
		log := fmt.Sprintf("/log/%016x%s/", uint64(disktest.DatabaseID), suffix)
		names, err := k.fs.ReadDir("/backups" + log)
		disktest.Must(t, err)
		for _, name := range names {
			data, err := disk.ReadSmallFile(k.fs, "/backups"+log+name, 1<<20)
			disktest.Must(t, err)
			store.Put("p"+log+name, data)
		}
	}
	_, err = k.store.Purge(3, "")
	disktest.Must(t, err)

	var fetched atomic.Int64
	objects, counter := store.Objects(), &countingFS{FS: k.fs}
	store.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		var from, to int
		if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &from, &to); err == nil {
			_, key, _ := strings.Cut(r.URL.Path[1:], "/")
			fetched.Add(int64(min(to+1, len(objects[key])) - from))
		}
		return false
	})
	s.FS, s.Archive = counter, dir
	costs := map[string]int{}
	record := func(name string, correct bool) {
		if !correct {
			t.Fatalf("%s has a wrong result: %v", name, err)
		}
		costs[name], counter.read = counter.read+int(fetched.Swap(0)), 0
	}
	c, err := archive.Place{FS: counter, Backups: dir}.Catalog(ctx, true)
	record("ranges", err == nil && len(c.Ranges) == 1 && c.Ranges[0].ToZxid == deleted.String())
	for name, q := range map[string]history.Query{
		"since a zxid": {Path: "/old", Limit: 9, Since: deleted},
		"since a time": {Path: "/old", Limit: 9, SinceMs: int64(deleted.Counter()) * 1000},
		"limit":        {Path: "/", Below: true, Limit: 1},
		"exact limit":  {Path: "/old", Limit: 1}, // the next older change is in the first segment
	} {
		found, err := history.Read(ctx, s, q)
		record(name, err == nil && len(found.Changes) == 1 && found.More && found.ReachMs == 1000)
	}
	s.Tree = tree.NewShared(k.state.Tree)
	still, err := history.Read(ctx, s, history.Query{Path: "/still", Limit: 9})
	record("unchanged node", err == nil && len(still.Changes) == 1 && !still.More)
	data, err := history.Value(ctx, s, "/old", deleted-1)
	record("value", string(data) == "kept")
	found, err := history.Find(ctx, s, "/old", 0)
	record("undelete", err == nil && found.At == deleted)
	return costs
}

func TestCostDoesNotGrowWithTheArchive(t *testing.T) {
	for _, dir := range []string{"/backups", buckettest.URL + "/p"} {
		small, large := queryCosts(t, dir, 4), queryCosts(t, dir, 40)
		for name := range small {
			if 2*large[name] > 3*small[name] {
				t.Errorf("%s, %s: %d bytes, and %d with a tenth of the archive", dir, name, large[name], small[name])
			}
		}
	}
}

// randomHistory changes a few nodes, takes snapshots at random points, and loses one segment.
func randomHistory(t *testing.T, seed uint64) *kit {
	k, random := newKit(t), rand.New(rand.NewPCG(seed, 0))
	for i := range 60 {
		path := []string{"/a", "/a/b", "/a/c", "/d"}[random.IntN(4)]
		n, exists := k.state.Tree.LookupString(path)
		switch _, parent := k.state.Tree.LookupString(messages.ParentPath(path)); {
		case !parent:
			continue
		case !exists:
			k.create(bob, path, fmt.Sprint(i))
		case n.NumChildren() == 0 && random.IntN(3) > 0:
			k.delete(ann, path)
		default:
			k.set(bob, path, fmt.Sprint(i))
		}
		if random.IntN(4) == 0 {
			k.snapshot()
		}
	}
	dir := k.store.Dir().LogDir
	names, err := k.fs.ReadDir(dir)
	disktest.Must(t, err)
	disktest.Must(t, k.fs.Remove(dir+"/"+names[random.IntN(len(names)-2)]))
	return k
}

func TestSearchReturnsTheEndOfTheWholeHistory(t *testing.T) {
	for seed := range uint64(4) {
		k := randomHistory(t, seed)
		k.roll()
		live := k.source()
		live.Tree = tree.NewShared(k.state.Tree)
		for _, path := range []string{"/a", "/a/b", "/d"} {
			all, err := history.Read(t.Context(), k.source(), history.Query{Path: path, Limit: 100})
			disktest.Must(t, err)
			for i, c := range all.Changes {
				for _, q := range []history.Query{{Path: path, Limit: i + 1}, {Path: path, Limit: 100, Since: c.Zxid}} {
					got, err := history.Read(t.Context(), live, q)
					disktest.Must(t, err)
					if !slices.Equal(got.Changes, all.Changes[:i+1]) || (!got.Uncertain && got.More != (i+1 < len(all.Changes))) {
						t.Fatalf("seed %d, %+v:\ngot  %v\nwant %v", seed, q, got, all.Changes[:i+1])
					}
				}
			}
		}
	}
}

func TestOlderChanges(t *testing.T) {
	k := newKit(t)
	for _, path := range []string{"/changed", "/deleted", "/still", "/p", "/p/again", "/p/again/child"} {
		k.create(ann, path, "")
	}
	k.delete(ann, "/p/again/child", "/p/again")
	k.roll()
	since := k.set(ann, "/changed", "x")
	for _, path := range []string{"/new", "/new/child", "/p/again", "/p/again/child"} {
		k.create(ann, path, "")
	}
	check := func(more, uncertain bool, paths ...string) {
		s := k.source()
		s.Tree = tree.NewShared(k.state.Tree)
		for _, path := range paths {
			got, err := history.Read(t.Context(), s, history.Query{Path: path, Limit: 9, Since: since})
			if err != nil || got.More != more || got.Uncertain != uncertain {
				t.Errorf("%s: %+v, %v", path, got, err)
			}
		}
	}
	check(false, false, "/new", "/new/child")
	check(true, true, "/p/again", "/p/again/child", "/never")
	k.delete(ann, "/deleted")
	check(true, false, "/changed", "/still", "/deleted")
	check(true, true, "/new")
}

func TestACLChangeAfterTheLastValue(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "")
	k.roll()
	k.do(ann, messages.OpSetACL, &messages.SetACLTxn{Path: "/a", ACL: messages.WorldACL(messages.PermRead), Version: 1})
	s := k.source()
	s.Tree = tree.NewShared(k.state.Tree)
	if got, err := history.Read(t.Context(), s, history.Query{Path: "/a", Limit: 9}); err != nil || len(got.Changes) != 2 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestUndeleteAtTheStartOfASegmentHasATime(t *testing.T) {
	k := newKit(t)
	k.roll()
	create := &messages.CreateTxn{Path: "/a", ACL: messages.WorldACL(messages.PermAll), ParentCreates: 1}
	put := k.do(ann, messages.OpPut, &messages.MultiTxn{Ops: []messages.MultiOp{{Op: messages.OpCreate, Body: create}}})
	got, err := history.Read(t.Context(), k.source(), history.Query{Path: "/a", Limit: 9, Since: put})
	if err != nil || len(got.Changes) != 1 || got.Changes[0].TimeMs != 2000 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestDeletionAcrossSegments(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "")
	for i := range 21 {
		k.create(ann, fmt.Sprint("/a/", i), "")
	}
	k.delete(ann, "/a/20") // too long before the others
	for i := range int64(20) {
		k.snapshot()
		k.doAt(100_000+i*50_000, ann, messages.OpDelete, &messages.DeleteTxn{Path: fmt.Sprint("/a/", i)})
	}
	k.doAt(1_100_000, ann, messages.OpDelete, &messages.DeleteTxn{Path: "/a"})
	if found, err := history.Find(t.Context(), k.source(), "/a", 0); err != nil || len(nodesOf(found)) != 21 {
		t.Errorf("got %+v, %v", found, err)
	}
}

func TestSinceAfterTheClockWentBack(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "old")
	k.roll()
	k.doAt(900_000, ann, messages.OpSetData, &messages.SetDataTxn{Path: "/a", Data: []byte("new"), Version: 1})
	k.fs.Now = func() time.Time { return time.Unix(900, 0) }
	k.snapshot()
	for i := range 4 {
		k.create(ann, fmt.Sprint("/n", i), "")
		k.roll()
	}
	k.expect("since", k.lines(history.Query{Path: "/a", SinceMs: 800_000}), "/a changed v1 new")
}

// The clock passes the requested time and then goes back, at every position in a segment. No snapshot shows it.
func TestSinceAfterTheClockWentBackInTheLog(t *testing.T) {
	for peak := range int64(9) {
		k := newKit(t)
		for i := range int64(24) {
			if i%3 == 0 {
				k.roll()
			}
			ms := 900_000 + i
			if i > peak {
				ms -= 500_000
			}
			k.doAt(ms, ann, messages.OpCreate, &messages.CreateTxn{Path: fmt.Sprint("/n", i), ParentCreates: i + 1})
		}
		if got := k.lines(history.Query{Path: "/", Below: true, SinceMs: 900_000 + peak}); int64(len(got)) != 24-peak {
			t.Errorf("peak %d: %v", peak, got)
		}
	}
}

func TestSearchEndsWithItsCaller(t *testing.T) {
	k := newKit(t)
	k.create(ann, "/a", "")
	at := k.delete(ann, "/a") - 1
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for name, read := range logReaders {
		if _, err := read(ctx, k.source(), at); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
