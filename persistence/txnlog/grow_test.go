package txnlog

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// TestSegmentsGrow checks that a segment reserves space in steps, ahead of the records, and still ends at its size limit.
func TestSegmentsGrow(t *testing.T) {
	m := disktest.New(t, logDir)
	o := testLogOptions(m, logDir)
	o.SegmentBytes, o.GrowBytes = 16<<10, 1<<10
	l := mustOpenLog(t, o)
	zxid, sizes := uint64(0), map[int64]bool{}
	for zxid < 400 {
		zxid++
		mustAppend(t, l, zxid, zxid)
		disktest.Must(t, l.Sync())
		info, err := m.Stat(l.curPath)
		disktest.Must(t, err)
		if sizes[info.Size] = true; info.Size > o.SegmentBytes || info.Size-l.Size() > 2*o.GrowBytes {
			t.Fatalf("a segment with %d bytes in use has %d", l.Size(), info.Size)
		}
		if bytes, err := l.Headroom(); err != nil || bytes < o.GrowBytes/2-recordSize(0) {
			t.Fatalf("%d bytes are reserved, %v", bytes, err)
		}
	}
	segments, err := ListSegments(m, logDir)
	disktest.Must(t, err)
	if len(segments) != 3 || len(sizes) < 10 {
		t.Errorf("%d segments with %d sizes", len(segments), len(sizes))
	}
	wantRange(t, m, logDir, 0, 1, zxid)
	l = mustOpenLog(t, o) // reopen as after a crash
	mustAppend(t, l, zxid+1, zxid+100)
	disktest.Must(t, l.Close())
	wantRange(t, m, logDir, 0, 1, zxid+100)
}

// TestSegmentLimitIsLowered checks that a segment that reserved more space under earlier options ends at the new limit.
func TestSegmentLimitIsLowered(t *testing.T) {
	m := disktest.New(t, logDir)
	o := testLogOptions(m, logDir)
	o.SegmentBytes = 1 << 20
	l := mustOpenLog(t, o)
	mustAppend(t, l, 1, 10)
	disktest.Must(t, l.Sync())
	o.SegmentBytes = 8 << 10
	l = mustOpenLog(t, o) // reopen as after a crash
	mustAppend(t, l, 11, 200)
	disktest.Must(t, l.Close())
	segments, err := ListSegments(m, logDir)
	disktest.Must(t, err)
	for _, s := range segments {
		if info, err := m.Stat(s.Path); err != nil || info.Size > o.SegmentBytes {
			t.Errorf("%s has %d bytes, %v", s.Path, info.Size, err)
		}
	}
	wantRange(t, m, logDir, 0, 1, 200)
}

// TestAcceptedRecordsMayUseAllSpace checks that records accepted before the log reported a full disk may use the MinFreeBytes reserve.
func TestAcceptedRecordsMayUseAllSpace(t *testing.T) {
	m := disktest.New(t, logDir)
	o := testLogOptions(m, logDir)
	o.SegmentBytes, o.GrowBytes, o.MinFreeBytes = 1<<20, 1<<10, 10<<10
	l := mustOpenLog(t, o)
	mustAppend(t, l, 1, 1)
	disktest.Must(t, l.Sync())
	disktest.LeaveFree(t, m, o.MinFreeBytes+100)
	zxid := uint64(1)
	for _, err := l.Headroom(); err == nil; _, err = l.Headroom() {
		zxid++
		mustAppend(t, l, zxid, zxid)
		disktest.Must(t, l.Sync())
	}
	mustAppend(t, l, zxid+1, zxid+80)
	var err error
	for zxid += 80; err == nil; zxid++ {
		err = l.Append(zxid+1, body(zxid+1))
	}
	if !errors.Is(err, disk.ErrFull) || errors.Is(err, ErrFailed) {
		t.Fatal(err)
	}
	disktest.Must(t, l.Sync())
	wantRange(t, m, logDir, 0, 1, zxid-1)
}
