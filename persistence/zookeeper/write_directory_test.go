package zookeeper

import (
	"errors"
	"path"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
)

// TestRoundTrip reads real data directories, exports them for the same release, and reads the export.
func TestRoundTrip(t *testing.T) {
	for _, name := range []string{"3.4.14", "3.5.10", "3.8.4", "3.9.5"} {
		t.Run(name, func(t *testing.T) {
			from := fixturetest.Folder(t, name)
			before, err := Read(disk.OSFS{}, ReadOptions{DataDir: path.Join(from, "data")})
			if err != nil {
				t.Fatal(err)
			}
			release, err := ParseRelease(name)
			if err != nil {
				t.Fatal(err)
			}
			fsys, report := disk.NewMemFS(), Report{}
			if _, _, err := WriteFolder(fsys, "/export", before.Tree, WriteOptions{Release: release, Report: &report}); err != nil {
				t.Fatal(err)
			}
			after, err := Read(fsys, ReadOptions{DataDir: "/export"})
			if err != nil {
				t.Fatal(err)
			}
			if after.Last != before.Last || after.Current != before.Last.Epoch() || after.Tree.Digest() != before.Tree.Digest() {
				t.Errorf("%v of epoch %d is read back, %v was written; the trees are the same: %v", after.Last, after.Current, before.Last,
					after.Tree.Digest() == before.Tree.Digest())
			}
			if report.Strangers != 0 || report.Sessions == 0 || report.Ephemerals == 0 || report.Large.Count != 0 {
				t.Errorf("the report is %+v", report)
			}
		})
	}
}

func names(t *testing.T, fsys disk.FS) []string {
	t.Helper()
	names, err := fsys.ReadDir("/zk/version-2")
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func write(t *testing.T, fsys disk.FS, name string) {
	t.Helper()
	if err := disk.WriteFileAtomic(fsys, "/zk/version-2/"+name, nil); err != nil {
		t.Fatal(err)
	}
}

func TestTheOldSnapshotGoesWhenTheNewOneIsThere(t *testing.T) {
	fsys := disktest.NewFaultFS(disk.NewMemFS())
	tr := sampleTree(t)
	export := func() error {
		_, _, err := WriteFolder(fsys, "/zk", tr, WriteOptions{})
		return err
	}
	if err := fsys.MkdirAll("/zk/version-2"); err != nil {
		t.Fatal(err)
	}
	write(t, fsys, "snapshot.1") // not written by an export
	if err := export(); err != nil {
		t.Fatal(err)
	}
	want := []string{"acceptedEpoch", "currentEpoch", "snapshot.1", "snapshot.10000000a"}
	if got := names(t, fsys); !slices.Equal(got, want) {
		t.Fatalf("the folder has %v, want %v", got, want)
	}
	if err := tr.Apply(&messages.TxnHeader{Zxid: tr.LastZxid() + 1}, &messages.MultiTxn{}, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	fsys.Inject(disktest.Fault{Op: disktest.OpSync, Pattern: "snapshot.*", Err: disk.ErrFull})
	if err := export(); !errors.Is(err, disk.ErrFull) {
		t.Errorf("with a full disk: %v", err)
	}
	if got := names(t, fsys); !slices.Equal(got, want) {
		t.Errorf("after a failure the folder has %v, want %v", got, want)
	}
	fsys.Clear()
	if err := export(); err != nil {
		t.Fatal(err)
	}
	want[3] = "snapshot.10000000b"
	if got := names(t, fsys); !slices.Equal(got, want) {
		t.Errorf("after the second export the folder has %v, want %v", got, want)
	}
}

func TestFoldersOfOthersAreRejected(t *testing.T) {
	for _, name := range []string{"log.1", "snapshot.10000000b", "snapshot.10000000b.gz"} {
		fsys := disk.NewMemFS()
		if err := fsys.MkdirAll("/zk/version-2"); err != nil {
			t.Fatal(err)
		}
		write(t, fsys, name)
		if _, _, err := WriteFolder(fsys, "/zk", sampleTree(t), WriteOptions{}); !errors.Is(err, ErrOccupied) {
			t.Errorf("beside %s: %v", name, err)
		}
		if got := names(t, fsys); len(got) != 1 {
			t.Errorf("beside %s there is now %v", name, got)
		}
	}
}
