package txnlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disktest"
)

// TestWhatBatchesWrite checks that zeros are written ahead only for small batches, and that without fsync the log still starts
// writeback in small pieces.
func TestWhatBatchesWrite(t *testing.T) {
	const small, large = 1 << 10, 100 << 10 // including the record header
	zeros := DefaultOptions().ZeroAheadBytes
	zeroWrites := []string{fmt.Sprintf("write [1088,%d)", zeroPiece)}
	for at := int64(zeroPiece); at < 1088+zeros; at += zeroPiece {
		zeroWrites = append(zeroWrites, fmt.Sprintf("write [%d,%d)", at, min(at+zeroPiece, 1088+zeros)))
	}
	for name, c := range map[string]struct {
		batch   int64
		batches uint64
		noSync  bool
		want    []string
	}{
		"small":      {small, 2, false, slices.Concat([]string{"write [64,1088)"}, zeroWrites, []string{"sync", "write [1088,2112)", "sync"})},
		"large":      {large, 2, false, []string{"write [64,102464)", "sync", "write [102464,204864)", "sync"}},
		"not synced": {large, 21, true, []string{"writeback [64,1126464)"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := disktest.NewFaultFS(disktest.New(t, logDir))
			o := testLogOptions(f, logDir)
			o.SegmentBytes, o.ZeroAheadBytes, o.NoSync = 16<<20, zeros, c.noSync
			l := mustOpenLog(t, o)
			for z := uint64(1); z <= c.batches; z++ {
				disktest.Must(t, l.Append(z, make([]byte, c.batch-recordHeaderSize)))
				if z == 1 {
					f.TakeTrace() // ignore the creation of the segment
				}
				disktest.Must(t, l.Sync())
			}
			got := f.TakeTrace()
			for i, op := range got {
				got[i] = strings.Replace(op, " "+segmentName(1), "", 1)
			}
			if c.noSync {
				got = slices.DeleteFunc(got, func(op string) bool { return strings.HasPrefix(op, "write [") })
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("it does\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(c.want, "\n  "))
			}
		})
	}
}

// Zeros would double the bytes written for large batches. Neither a mark nor an occasional small batch between them may cause zeros.
func TestLargeBatchesAreWrittenOnce(t *testing.T) {
	o := testLogOptions(disktest.New(t, logDir), logDir)
	o.SegmentBytes, o.ZeroAheadBytes = 16<<20, DefaultOptions().ZeroAheadBytes
	l := mustOpenLog(t, o)
	for i, size := range []int{400 << 10, 400 << 10, 10, 400 << 10} {
		disktest.Must(t, l.Append(uint64(i+1), make([]byte, size)))
		disktest.Must(t, l.Sync())
		disktest.Must(t, l.Mark())
		if l.zeroed > l.off {
			t.Fatalf("%d zeros follow batch %d", l.zeroed-l.off, i)
		}
	}
}
