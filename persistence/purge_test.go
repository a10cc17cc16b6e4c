package persistence

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// TestPlanPurge draws histories of snapshots, damaged ones among them, and log
// segments, and checks what must hold for every plan.
func TestPlanPurge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zxids := rapid.SliceOfNDistinct(rapid.Uint64Range(0, 60), 0, 12, rapid.ID).Draw(t, "snapshots")
		slices.Sort(zxids)
		slices.Reverse(zxids)
		damaged := rapid.SliceOfDistinct(rapid.Uint64Range(0, 60), rapid.ID).Draw(t, "damaged")
		firsts := rapid.SliceOfNDistinct(rapid.Uint64Range(1, 70), 0, 10, rapid.ID).Draw(t, "segments")
		slices.Sort(firsts)
		in := PurgeInput{Retain: rapid.IntRange(0, 6).Draw(t, "retain")}
		in.Valid = func(s snapshot.File) bool { return !slices.Contains(damaged, s.Zxid) }
		for _, z := range zxids {
			in.Snapshots = append(in.Snapshots, snapshot.File{Path: fmt.Sprint("snapshot ", z), Zxid: z})
		}
		for _, z := range firsts {
			in.Segments = append(in.Segments, txnlog.Segment{Path: fmt.Sprint("segment ", z), First: z})
		}
		checkPlan(t, in, PlanPurge(in))
	})
}

func checkPlan(t *rapid.T, in PurgeInput, plan PurgePlan) {
	left := slices.DeleteFunc(slices.Clone(in.Snapshots), func(s snapshot.File) bool { return slices.Contains(plan.Snapshots, s) })
	valid := slices.DeleteFunc(slices.Clone(left), func(s snapshot.File) bool { return !in.Valid(s) })
	retain := max(in.Retain, MinRetain)
	if len(plan.Snapshots) > 0 && len(valid) != retain {
		t.Fatalf("%d valid snapshots stay, want %d", len(valid), retain)
	}
	if len(valid) < retain && len(plan.Snapshots)+len(plan.Segments) > 0 {
		t.Fatalf("too few valid snapshots, but the plan is %+v", plan)
	}
	if len(plan.Segments) == 0 {
		return
	}
	oldest := valid[len(valid)-1].Zxid
	stays := in.Segments[len(plan.Segments):]
	if !slices.Equal(plan.Segments, in.Segments[:len(plan.Segments)]) || len(stays) == 0 || stays[0].First > oldest+1 {
		t.Fatalf("recovery from %d needs what goes: %+v", oldest, plan.Segments)
	}
}

const (
	purgeLogs      = "/log"
	purgeSnapshots = "/snapshots"
)

// purgeDisk has n snapshots, the first of zxid 0, each followed by a log segment of ten transactions.
func purgeDisk(t *testing.T, n uint64) *disk.MemFS {
	t.Helper()
	m := disktest.New(t, purgeLogs)
	disktest.Must(t, disk.MkdirDurable(m, purgeSnapshots))
	l, _, err := txnlog.Open(smallSegments(m, purgeLogs, disktest.DatabaseID))
	disktest.Must(t, err)
	for zxid := uint64(0); zxid < 10*n; {
		w, err := snapshot.Create(snapshot.Options{FS: m, Dir: purgeSnapshots, DatabaseID: disktest.DatabaseID, Zxid: zxid})
		disktest.Must(t, err)
		disktest.Must(t, w.Append(1, []byte("a record")))
		_, err = w.Commit()
		disktest.Must(t, err)
		for range 10 {
			zxid++
			disktest.Must(t, l.Append(zxid, []byte("a transaction")))
		}
		disktest.Must(t, l.Roll())
	}
	disktest.Must(t, l.Close())
	return m
}

func snapshotAt(zxid uint64) string { return fmt.Sprintf("snapshot.%016x", zxid) }

// TestPurgeRun purges a folder and recovers from each snapshot that is left.
func TestPurgeRun(t *testing.T) {
	m := purgeDisk(t, 6)
	disktest.Flip(t, m, path.Join(purgeSnapshots, snapshotAt(40)), 70, 1)
	for _, temp := range []uint64{10, 50, 60} {
		_, err := m.Create(path.Join(purgeSnapshots, snapshotAt(temp)) + ".tmp")
		disktest.Must(t, err)
	}
	f := disktest.NewFaultFS(m)
	p := &Purger{FS: f, SnapshotDir: purgeSnapshots, LogDir: purgeLogs, DatabaseID: disktest.DatabaseID, Retain: 3}
	plan, err := p.Run()
	disktest.Must(t, err)
	if plan.Kept != 3 {
		t.Errorf("plan %+v", plan)
	}
	names, err := m.ReadDir(purgeSnapshots)
	disktest.Must(t, err)
	// 40 is damaged, but newer than the oldest that counts; 50.tmp and 60.tmp may be
	// in the making.
	want := []string{
		snapshotAt(20), snapshotAt(30), snapshotAt(40), snapshotAt(50), snapshotAt(50) + ".tmp", snapshotAt(60) + ".tmp",
	}
	if !slices.Equal(names, want) {
		t.Errorf("left are %v", names)
	}
	for _, zxid := range []uint64{20, 30, 50} {
		behind := records(t, m, purgeLogs, zxid)
		if len(behind) != int(60-zxid) || behind[0].Zxid != zxid+1 || behind[len(behind)-1].Zxid != 60 {
			t.Errorf("behind the snapshot of %d the log has %+v", zxid, behind)
		}
	}
	trace := strings.Join(f.TakeTrace(), "; ")
	wantTrace := fmt.Sprintf("remove %s.tmp; remove %s; remove %s; syncdir snapshots; "+
		"remove log.%016x; syncdir log; remove log.%016x; syncdir log", snapshotAt(10), snapshotAt(0), snapshotAt(10), 1, 11)
	if trace != wantTrace {
		t.Errorf("trace %s\nwant %s", trace, wantTrace)
	}
	// A second run has nothing to do, and reads only what is not known to be valid.
	f.Inject(disktest.Fault{Op: disktest.OpOpen, Pattern: snapshotAt(50), Err: disktest.ErrIO})
	plan, err = p.Run()
	disktest.Must(t, err)
	if plan.Kept != 3 || len(plan.Snapshots)+len(plan.Segments)+len(plan.Temps) > 0 {
		t.Errorf("second run: %+v", plan)
	}
}

// TestPurgeReadsOnlyWhatItMustKnow: a start with nothing to remove costs no reading of snapshots, which may be large.
func TestPurgeReadsOnlyWhatItMustKnow(t *testing.T) {
	m := purgeDisk(t, 5)
	p := &Purger{FS: m, SnapshotDir: purgeSnapshots, LogDir: purgeLogs, DatabaseID: disktest.DatabaseID}
	if _, err := p.Run(); err != nil || len(p.valid) != 3 {
		t.Fatalf("%d snapshots were read to remove one, %v", len(p.valid), err)
	}
	p.valid = nil
	if _, err := p.Run(); err != nil || len(p.valid) != 0 {
		t.Errorf("%d snapshots were read to remove nothing, %v", len(p.valid), err)
	}
}

func TestPurgerForgetsRemovedSnapshots(t *testing.T) {
	m := purgeDisk(t, 3)
	p := &Purger{FS: m, SnapshotDir: purgeSnapshots, LogDir: purgeLogs, DatabaseID: disktest.DatabaseID}
	name := path.Join(purgeSnapshots, snapshotAt(10))
	p.Trust(name)
	disktest.Must(t, m.Remove(name))
	_, err := p.Run()
	if _, kept := p.valid[name]; kept || err != nil {
		t.Errorf("remembered: %v; error: %v", kept, err)
	}
}

// TestPurgeNeverDropsTheLast keeps the only valid snapshot however old it is.
func TestPurgeNeverDropsTheLast(t *testing.T) {
	m := purgeDisk(t, 8)
	for zxid := uint64(10); zxid < 80; zxid += 10 {
		disktest.Flip(t, m, path.Join(purgeSnapshots, snapshotAt(zxid)), 66, 1)
	}
	before := disktest.Files(m)
	p := &Purger{FS: m, SnapshotDir: purgeSnapshots, LogDir: purgeLogs, DatabaseID: disktest.DatabaseID}
	plan, err := p.Run()
	disktest.Must(t, err)
	if plan.Kept != 1 || disktest.Files(m) != before {
		t.Errorf("plan %+v, files:\n%s", plan, disktest.Files(m))
	}
}

func TestCrowded(t *testing.T) {
	const gib = 1 << 30
	for _, test := range []struct {
		used, kept, free int64
		want             bool
	}{
		{used: 30 << 20, free: 34 << 20},
		{used: 33 << 20, free: 31 << 20, want: true}, // a small disk
		{used: gib, kept: 1, free: 100 * gib},
		{used: gib + 1, kept: 1, free: 100 * gib, want: true},
		{used: 40 * gib, free: 100 * gib}, // nothing is ever purged
		{used: 4 * gib, kept: gib, free: 100 * gib},
		{used: 4*gib + 1, kept: gib, free: 100 * gib, want: true},
	} {
		if got := crowded(test.used, test.kept, test.free); got != test.want {
			t.Errorf("%+v: %v", test, got)
		}
	}
}
