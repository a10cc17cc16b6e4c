package txnlog

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// TestLogFailureIsFinal fails each kind of operation on the way to durability: the
// error must surface, later calls must repeat it without touching the disk, and a
// new start must find every record that was synced before.
func TestLogFailureIsFinal(t *testing.T) {
	cases := map[string]disktest.Fault{
		"fsync":            {Op: disktest.OpSync, Pattern: "log.*", Nth: 2, Err: disktest.ErrIO},
		"write":            {Op: disktest.OpWrite, Pattern: "log.*", Nth: 2, Err: disktest.ErrIO},
		"short write":      {Op: disktest.OpWrite, Pattern: "log.*", Nth: 2, Err: disktest.ErrIO, Short: 30},
		"full disk, write": {Op: disktest.OpWrite, Pattern: "log.*", Nth: 2, Err: disk.ErrFull, Short: 100},
		"header write":     {Op: disktest.OpWrite, Pattern: "next.tmp", Nth: 2, Err: disktest.ErrIO},
		"header fsync":     {Op: disktest.OpSync, Pattern: "next.tmp", Nth: 2, Err: disktest.ErrIO},
		"rename":           {Op: disktest.OpRename, Nth: 2, Err: disktest.ErrIO},
		"folder fsync":     {Op: disktest.OpSyncDir, Nth: 3, Err: disktest.ErrIO},
		"truncate":         {Op: disktest.OpTruncate, Nth: 1, Err: disktest.ErrIO},
	}
	for name, fault := range cases {
		t.Run(name, func(t *testing.T) {
			m := disktest.New(t, logDir)
			f := disktest.NewFaultFS(m)
			f.Inject(fault)
			l := mustOpenLog(t, testLogOptions(f, logDir))
			var synced uint64
			var err error
			for z := uint64(1); err == nil && z < 500; z++ {
				if err = l.Append(z, body(z)); err == nil {
					if err = l.Sync(); err == nil {
						synced = z
					}
				}
			}
			if !errors.Is(err, ErrFailed) || !errors.Is(err, fault.Err) {
				t.Fatalf("after zxid %d: %v", synced, err)
			}
			if f.Failed() != 1 || l.SyncedZxid() != synced {
				t.Errorf("%d failures, synced %d, want %d", f.Failed(), l.SyncedZxid(), synced)
			}
			f.TakeTrace()
			_, truncateErr := l.TruncateAfter(1)
			_, headErr := l.Headroom()
			for i, again := range []error{l.Append(synced+1, nil), l.Sync(), l.Flush(), l.Roll(), truncateErr, headErr, l.Mark()} {
				if again == nil || again.Error() != err.Error() {
					t.Errorf("call %d after the failure: %v", i, again)
				}
			}
			if trace := f.TakeTrace(); len(trace) > 0 {
				t.Errorf("after the failure: %v", trace)
			}
			l, _, err = Open(testLogOptions(m.CrashClone(nil), logDir))
			disktest.Must(t, err)
			if l.LastZxid() < synced {
				t.Errorf("log ends at %d, synced were %d", l.LastZxid(), synced)
			}
		})
	}
}

// TestLogTrace pins the order of what reaches the disk, on which every promise
// about crashes rests.
func TestLogTrace(t *testing.T) {
	m := disktest.New(t, logDir)
	f := disktest.NewFaultFS(m)
	o := testLogOptions(f, logDir)
	l := mustOpenLog(t, o)
	expect := func(step string, want ...string) {
		t.Helper()
		if got := f.TakeTrace(); !slices.Equal(got, want) {
			t.Errorf("%s:\n  %s\nwant:\n  %s", step, strings.Join(got, "\n  "), strings.Join(want, "\n  "))
		}
	}
	names := []string{"remove next.tmp", "remove names.tmp", "create names.tmp", "remove names.tmp", "syncdir log"}
	expect("open", names...)
	disktest.Must(t, l.Append(1, []byte("12345678")))
	expect("first append", "remove next.tmp", "create next.tmp", "preallocate next.tmp [0,4096)",
		"write next.tmp [0,64)", "sync next.tmp", "rename next.tmp log.0000000000000001", "syncdir log")
	disktest.Must(t, l.Append(2, []byte("12345678")))
	disktest.Must(t, l.Append(3, nil))
	expect("more appends")
	disktest.Must(t, l.Sync())
	expect("one batch", "write log.0000000000000001 [64,152)", "sync log.0000000000000001")
	disktest.Must(t, l.Sync())
	expect("nothing new")
	disktest.Must(t, l.Mark())
	expect("mark", "write log.0000000000000001 [152,176)")
	disktest.Must(t, l.Append(4, make([]byte, 2000)))
	disktest.Must(t, l.Sync())
	expect("half of the segment used", "write log.0000000000000001 [176,2200)", "sync log.0000000000000001",
		"remove next.tmp", "create next.tmp", "preallocate next.tmp [0,4096)")
	disktest.Must(t, l.Append(5, make([]byte, 2000)))
	expect("roll", "write log.0000000000000001 [2200,2224)", "truncate log.0000000000000001 2224", "sync log.0000000000000001",
		"write next.tmp [0,64)", "sync next.tmp", "rename next.tmp log.0000000000000005", "syncdir log")
	disktest.Must(t, l.Close())
	expect("close", "write log.0000000000000005 [64,2088)", "sync log.0000000000000005",
		"write log.0000000000000005 [2088,2112)", "truncate log.0000000000000005 2112", "sync log.0000000000000005")
	l = mustOpenLog(t, o)
	expect("open again", append(names, "write log.0000000000000005 [2088,2112)", "sync log.0000000000000005",
		"preallocate log.0000000000000005 [2112,4096)")...)
	_, err := l.TruncateAfter(2)
	disktest.Must(t, err)
	expect("truncate", "truncate log.0000000000000005 2112", "sync log.0000000000000005",
		"remove log.0000000000000005", "syncdir log", "remove log.0000000000000001.tmp", "create log.0000000000000001.tmp",
		"write log.0000000000000001.tmp [0,128)", "sync log.0000000000000001.tmp",
		"rename log.0000000000000001.tmp log.0000000000000001", "syncdir log")
}

// TestDiskFull fills the disk: the log says so while there is still reserved room,
// takes what fits, refuses the rest without harm, and recovers with the space.
func TestDiskFull(t *testing.T) {
	m := disktest.New(t, logDir)
	o := testLogOptions(m, logDir)
	l := mustOpenLog(t, o)
	if bytes, err := l.Headroom(); err != nil || bytes < 3000 {
		t.Fatalf("empty log: %d, %v", bytes, err)
	}
	mustAppend(t, l, 1, 3)
	disktest.Must(t, l.Sync())
	disktest.LeaveFree(t, m, 100)
	zxid := uint64(4)
	for ; zxid < 1000; zxid++ {
		if _, err := l.Headroom(); err != nil {
			if !errors.Is(err, disk.ErrFull) {
				t.Fatal(err)
			}
			break
		}
		mustAppend(t, l, zxid, zxid)
		disktest.Must(t, l.Sync())
	}
	bytes, _ := l.Headroom()
	if bytes < o.SegmentBytes/2-400 {
		t.Fatalf("full is reported with only %d bytes left", bytes)
	}
	for ; bytes > 400; bytes -= 200 { // records already under way
		disktest.Must(t, l.Append(zxid, body(zxid)))
		disktest.Must(t, l.Sync())
		zxid++
	}
	var refused error
	for ; refused == nil; zxid++ {
		refused = l.Append(zxid, body(zxid))
	}
	if !errors.Is(refused, disk.ErrFull) || errors.Is(refused, ErrFailed) {
		t.Fatalf("no space left: %v", refused)
	}
	zxid--
	disktest.Must(t, l.Sync())
	wantRange(t, m, logDir, 0, 1, zxid-1)
	m.Capacity += 2 * o.SegmentBytes
	if bytes, err := l.Headroom(); err != nil || bytes < 3000 {
		t.Errorf("space is back: %d, %v", bytes, err)
	}
	mustAppend(t, l, zxid, zxid+20)
	disktest.Must(t, l.Close())
	wantRange(t, m, logDir, 0, 1, zxid+20)

	// A server that starts on a full disk can still read, and says that it is full.
	disktest.LeaveFree(t, m, 0)
	l = mustOpenLog(t, o)
	if _, err := l.Headroom(); !errors.Is(err, disk.ErrFull) {
		t.Errorf("started on a full disk: %v", err)
	}
}

func TestMinFreeBytes(t *testing.T) {
	m := disktest.New(t, logDir)
	o := testLogOptions(m, logDir)
	o.MinFreeBytes = 1000
	m.Capacity = o.SegmentBytes + 999
	l := mustOpenLog(t, o)
	if _, err := l.Headroom(); !errors.Is(err, disk.ErrFull) || !strings.Contains(err.Error(), "5095 bytes are free") {
		t.Errorf("%v", err)
	}
	m.Capacity++
	if _, err := l.Headroom(); err != nil {
		t.Error(err)
	}
}

func TestHugeRecord(t *testing.T) {
	m := disktest.New(t, logDir)
	l := mustOpenLog(t, testLogOptions(m, logDir))
	huge := []byte(strings.Repeat("x", 9<<20))
	disktest.Must(t, l.Append(1, body(1)))
	disktest.Must(t, l.Append(2, huge))
	disktest.Must(t, l.Append(3, body(3)))
	disktest.Must(t, l.Close())
	r, err := OpenReader(ReaderOptions{FS: m, Dir: logDir, After: 1})
	disktest.Must(t, err)
	rec, err := r.Next()
	if err != nil || rec.Zxid != 2 || string(rec.Body) != string(huge) {
		t.Errorf("zxid %d, %d bytes, %v", rec.Zxid, len(rec.Body), err)
	}
	rec, err = r.Next()
	if err != nil || rec.Zxid != 3 {
		t.Errorf("zxid %d, %v", rec.Zxid, err)
	}
	disktest.Must(t, r.Close())
}

// TestLostPagesAreWrittenAgain lets an fsync fail and lose what it was to write. The next start reads it all the same, and what
// is built on it must not fall with the next power cut.
func TestLostPagesAreWrittenAgain(t *testing.T) {
	for _, op := range []disktest.Op{disktest.OpSync, disktest.OpSyncDir} {
		m := disktest.New(t, logDir)
		f := disktest.NewFaultFS(m)
		l := mustOpenLog(t, testLogOptions(f, logDir))
		if op == disktest.OpSync {
			mustAppend(t, l, 1, 3)
			disktest.Must(t, l.Sync())
		}
		f.Inject(disktest.Fault{Op: op, Nth: 1, Err: disktest.ErrIO, Lose: true})
		err := l.Append(l.LastZxid()+1, body(l.LastZxid()+1))
		if err == nil {
			err = l.Sync()
		}
		if !errors.Is(err, ErrFailed) {
			t.Fatalf("%s fails: %v", op, err)
		}
		l = mustOpenLog(t, testLogOptions(m, logDir))
		next := l.LastZxid() + 1
		if want := map[disktest.Op]uint64{disktest.OpSync: 5, disktest.OpSyncDir: 1}[op]; next != want {
			t.Fatalf("%s has failed: the next start goes on with %d, want %d", op, next, want)
		}
		mustAppend(t, l, next, 9)
		disktest.Must(t, l.Sync())
		wantRange(t, m.CrashClone(nil), logDir, 0, 1, 9)
	}
}

// TestMarkKeepsTheLastBatch damages the last batch after a kill: with a mark behind it that is no unfinished write.
func TestMarkKeepsTheLastBatch(t *testing.T) {
	for _, marked := range []bool{false, true} {
		m := disktest.New(t, logDir)
		l := mustOpenLog(t, testLogOptions(m, logDir))
		mustAppend(t, l, 1, 3)
		disktest.Must(t, l.Sync())
		at := l.Size()
		mustAppend(t, l, 4, 5)
		disktest.Must(t, l.Sync())
		if marked {
			disktest.Must(t, l.Mark())
		}
		disktest.Flip(t, m, logDir+"/log.0000000000000001", at+30, 1)
		if _, _, err := Open(testLogOptions(m, logDir)); errors.Is(err, disk.ErrDamaged) != marked {
			t.Errorf("marked %v: %v", marked, err)
		}
	}
}

// TestReservedSpaceIsRemoved lets somebody clean up the file that waits for the next segment.
func TestReservedSpaceIsRemoved(t *testing.T) {
	m := disktest.New(t, logDir)
	l := mustOpenLog(t, testLogOptions(m, logDir))
	for z := uint64(1); z < 200; z++ {
		disktest.Must(t, l.Append(z, body(z)))
		disktest.Must(t, l.Sync())
		disktest.Must(t, disk.RemoveIfExists(m, logDir+"/"+nextName))
	}
	wantRange(t, m, logDir, 0, 1, 199)
}
