package final

import (
	"testing"
	"time"
)

// TestPace simulates one snapshot. The snapshot slows down while log fsyncs are slow, but does not stay slow forever.
func TestPace(t *testing.T) {
	var disk fsyncs
	sync := func(count, each int64) { disk.count, disk.time = disk.count+count, disk.time+count*each }
	p := pace{}
	sync(100, 1500)
	p.begin(disk)
	s := workPeriod{worked: 500, written: 10 << 20, maxLogBytes: 4 << 30}
	for _, step := range []struct {
		what string
		do   func()
		want int64
	}{
		{"a disk as usual", func() { sync(minRecentFsyncs, 1600) }, 12},
		{"too few fsyncs to tell", func() { sync(minRecentFsyncs-1, 9000) }, 12},
		{"a slow one", func() { sync(1, 9000) }, 48},
		{"somebody waits", func() { s.awaited = true }, 3},
		{"nobody does", func() { s.awaited = false }, 48},
		{"the log grows faster than half of the snapshot", func() { s.grown = 5<<20 + 1 }, 3},
		{"the snapshot has caught up", func() { s.written += 2 }, 48},
		{"the log may grow by little", func() { s.maxLogBytes = 8 << 20 }, 3},
		{"it may grow again", func() { s.maxLogBytes = 4 << 30 }, 48},
		{"the disk has recovered", func() { sync(minRecentFsyncs, 2900) }, 12},
		{"counters were reset", func() { disk = fsyncs{}; sync(minRecentFsyncs, 9000) }, 48},
	} {
		step.do()
		s.fsyncs = disk
		if got := p.rest(s); got != time.Duration(step.want*s.worked)*time.Microsecond {
			t.Errorf("%s: it rests for %v after %d µs of work, want %d times as long", step.what, got, s.worked, step.want)
		}
	}
	for range maxRestsPerAssessment { // no writes
		s.worked = 1e9
		p.rest(s)
	}
	if got := p.rest(s); p.slow || got != maxRest*time.Microsecond {
		t.Errorf("without fsyncs: slow %v, it rests for %v", p.slow, got)
	}
	p.end(disk)
	sync(minBaselineFsyncs, 40_000)
	p.begin(disk)
	if p.baseline != 40_000 {
		t.Errorf("without a snapshot an fsync took 40 ms, it takes %d µs for usual", p.baseline)
	}
}
