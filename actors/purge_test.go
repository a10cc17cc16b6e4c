package actors_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// oldFiles returns a server that has written several snapshots and purges once an hour.
func oldFiles(t *testing.T, fs *disk.MemFS) (*pipeline, *client) {
	p := newPipeline(t, pipelineOptions{disk: fs, set: func(o *stage.Options) { o.SnapCount, o.PurgeInterval = 20, time.Hour }})
	c := p.connect(nil)
	for i := range 200 {
		if r := c.call(messages.OpCreate, createRequest(fmt.Sprintf("/%d", i), 0)); r.err != messages.ErrOK {
			t.Fatal(r)
		}
	}
	return p, c
}

func wantSnapshots(t *testing.T, fs disk.FS, when string, minCount, maxCount int) {
	t.Helper()
	names, err := fs.ReadDir("data/troupe/snapshots")
	disktest.Must(t, err)
	n := 0
	for _, name := range names {
		if !strings.HasSuffix(name, disk.TempSuffix) {
			n++
		}
	}
	if n < minCount || n > maxCount {
		t.Errorf("%s there are %d snapshots, want %d to %d", when, n, minCount, maxCount)
	}
}

func TestOldFilesArePurgedInIntervals(t *testing.T) {
	fs := disk.NewMemFS()
	p, _ := oldFiles(t, fs)
	wantSnapshots(t, fs, "between purges", 10, 20)
	p.pass(59 * time.Minute)
	wantSnapshots(t, fs, "before the interval is over", 10, 20)
	p.pass(time.Minute)
	wantSnapshots(t, fs, "when it is over", 3, 3)

	p, _ = oldFiles(t, disk.NewMemFS())
	fs = p.disk.CrashClone(nil)
	newPipeline(t, pipelineOptions{disk: fs, set: func(o *stage.Options) { o.PurgeInterval = time.Hour }})
	wantSnapshots(t, fs, "after a start", 3, 3)
}

// A full disk triggers a purge without waiting for the interval.
func TestOldFilesMakeRoomOnAFullDisk(t *testing.T) {
	fs := disk.NewMemFS()
	p, c := oldFiles(t, fs)
	disktest.LeaveFree(t, fs, 100)
	value := strings.Repeat("x", 100<<10)
	for range 50 {
		c.call(messages.OpSetData, setRequest("/1", value, -1))
	}
	wantSnapshots(t, fs, "when the disk is full", 3, 4)
	p.pass(2 * time.Second)
}

// An idle server needs no snapshot, so only a retry can clear the failure that the status reports.
func TestFailedSnapshotIsReportedUntilARetrySucceeds(t *testing.T) {
	fs := disk.NewMemFS()
	p, _ := oldFiles(t, fs)
	failure := func() error { return p.rt.Metrics.Jobs.Failure(engine.Job{Name: engine.JobSnapshot}) }
	disktest.LeaveFree(t, fs, 100)
	p.rt.System.Root.Send(p.view.Load().Snapshotter, final.TakeSnapshot{Done: func(*final.TakenSnapshot, error) {}})
	p.pass(time.Minute)
	if attempts := p.rt.Metrics.SnapshotErrors.Load(); !errors.Is(failure(), disk.ErrFull) || attempts != 2 {
		t.Fatalf("after %d attempts on a full disk, the failure is %v", attempts, failure())
	}
	disktest.LeaveFree(t, fs, 1<<30)
	p.pass(time.Minute)
	if err := failure(); err != nil {
		t.Errorf("with free space, the failure is %v", err)
	}
}
