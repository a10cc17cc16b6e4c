package persistence

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestKeptFilesGiveWayToASynchronization(t *testing.T) {
	_, leader := historyStore(t, disk.NewMemFS(), 20000)
	chunk := snapshotChunk(t, leader.Tree)
	for _, way := range []string{"install", "log", "save"} {
		t.Run(way, func(t *testing.T) {
			mem := disktest.New(t, "data")
			s, r := historyStore(t, mem, 1)
			for n := range 128 {
				disktest.Must(t, disk.WriteFileAtomic(s.o.FS, fmt.Sprintf("%s/kept.000001.log.%d", s.dir.LogDir, n), make([]byte, 256<<10)))
			}
			disktest.LeaveFree(t, mem, 64<<10)
			attempt := map[string]func() error{
				"install": func() error { _, err := installFrom(s, r, leader.Tree.LastZxid(), chunk); return err },
				"log":     func() error { return r.ApplyHistory(history(1, int(r.Log.LastZxid()&0xffff)+1, 20000)) },
				"save":    func() error { return (&Shortage{store: s, log: r.Log}).save(leader.Tree) },
			}[way]
			err := attempt()
			for errors.Is(err, disk.ErrFull) && way != "save" && s.Shortage(r.Log, 0).Over(0) {
				err = attempt()
			}
			if kept := len(s.dir.quarantine.List()); err != nil || kept == 0 || kept == 128 {
				t.Errorf("%d kept files remain: %v", kept, err)
			}
		})
	}
}

// twoDisks reports separate free space for the log, and the sizes of files that are too large for a test.
type twoDisks struct {
	disk.FS
	logFree, dataFree int64
	sizes             map[string]int64
}

func (d *twoDisks) Free(dir string) (int64, error) {
	if strings.HasPrefix(dir, "logs") {
		return d.logFree, nil
	}
	return d.dataFree, nil
}

func (d *twoDisks) Stat(name string) (disk.FileInfo, error) {
	info, err := d.FS.Stat(name)
	info.Size = max(info.Size, d.sizes[path.Base(name)])
	return info, err
}

func TestOnlyKeptFilesThatHelpAreRemoved(t *testing.T) {
	const gib = 1 << 30
	for name, c := range map[string]struct {
		logFree, dataFree int64
		failed            string
		want              []int
	}{
		"no room for a snapshot on the log's disk": {gib, 9 * gib, "", []int{5, 4, 2, 1}},
		"short data disk":                          {9 * gib, gib, "", []int{1, 4, 2}},
		"failed snapshot":                          {gib, 9 * gib, "data/troupe/snapshots", []int{1, 4, 2}},
		"full log disk":                            {0, 9 * gib, "logs/troupe/log", []int{5, 2, 1}},
	} {
		d := &twoDisks{FS: disktest.New(t, "data"), logFree: 9 * gib, dataFree: 9 * gib, sizes: map[string]int64{}}
		s, err := OpenStore(StoreOptions{FS: d, DataDir: "data", LogDir: "logs", NewDatabaseID: 7, SegmentBytes: 64 << 10})
		disktest.Must(t, err)
		s.o.SegmentBytes = 64 << 20
		file := func(dir, name string, size int64) {
			d.sizes[name] = size
			disktest.Must(t, disk.WriteFileAtomic(s.o.FS, path.Join(dir, name), nil))
		}
		file(s.dir.SnapshotDir, path.Base(s.dir.snapshotPath(1)), 2*gib)
		file(s.dir.EpochDir, "kept.000001.identity", 200)
		file(s.dir.LogDir, "kept.000002.truncated.log.2", 200)
		file(s.dir.LogDir, "kept.000003.truncated.log.3", 2*gib)
		file(s.dir.LogDir, "kept.000004.truncated.log.4", 2*gib)
		file(s.dir.SnapshotDir, "kept.000005.snapshot.5", gib)
		d.logFree, d.dataFree = c.logFree, c.dataFree
		s.space.trim(c.failed)
		var got []int
		for _, f := range s.dir.quarantine.List() {
			number, _ := strconv.Atoi(strings.Split(f.Path, ".")[1])
			got = append(got, number)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the numbers %v remain, want %v", name, got, c.want)
		}
	}
}
