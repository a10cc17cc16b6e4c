package actors_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

const firstSegment = "data/troupe/log/log.0000000000000001"

// losses lists the damage that a cleanup job or an operator may do to the files of a running server.
var losses = map[string]func(t *testing.T, m *disk.MemFS){
	"log deleted": func(t *testing.T, m *disk.MemFS) { disktest.RemoveAll(t, m, firstSegment) },
	"log replaced": func(t *testing.T, m *disk.MemFS) {
		disktest.Must(t, disk.WriteFileAtomic(m, firstSegment, []byte("x")))
	},
	"log truncated": func(t *testing.T, m *disk.MemFS) {
		f, err := m.OpenRW(firstSegment)
		disktest.Must(t, err)
		disktest.Must(t, errors.Join(f.Truncate(0), f.Close()))
	},
	"log directory deleted":  func(t *testing.T, m *disk.MemFS) { disktest.RemoveAll(t, m, "data/troupe/log") },
	"snapshots deleted":      func(t *testing.T, m *disk.MemFS) { disktest.RemoveAll(t, m, "data/troupe/snapshots") },
	"data directory deleted": func(t *testing.T, m *disk.MemFS) { disktest.RemoveAll(t, m, "data") },
}

func (c *client) mustCreate(path string) {
	c.p.t.Helper()
	if r := c.call(messages.OpCreate, createRequest(path, 0)); r.err != messages.ErrOK {
		c.p.t.Fatalf("create %s: %v", path, r)
	}
}

// mustSurvive starts a server on the disk as a power failure would leave it, and checks that the nodes exist.
func mustSurvive(t *testing.T, m *disk.MemFS, paths ...string) {
	t.Helper()
	c := newPipeline(t, pipelineOptions{disk: m.CrashClone(nil)}).connect(nil)
	for _, path := range paths {
		if r := c.call(messages.OpGetData, getRequest(path, false)); r.err != messages.ErrOK {
			t.Errorf("%s after a restart: %v", path, r)
		}
	}
}

func TestLostFilesAreWrittenAgain(t *testing.T) {
	for loss, lose := range losses {
		for when, then := range map[string]func(p *pipeline, c *client) []string{
			"before the next write": func(p *pipeline, c *client) []string {
				c.mustCreate("/after")
				return []string{"/after"}
			},
			"when idle": func(p *pipeline, _ *client) []string {
				p.pass(time.Second)
				return nil
			},
			"at a stop": func(p *pipeline, _ *client) []string {
				p.stop()
				disktest.Must(p.t, p.store.Close())
				return nil
			},
		} {
			t.Run(loss+"/"+when, func(t *testing.T) {
				p := newPipeline(t, pipelineOptions{})
				c := p.connect(nil)
				c.mustCreate("/before")
				p.pass(10 * time.Millisecond)
				lose(t, p.disk)
				mustSurvive(t, p.disk, append(then(p, c), "/before")...)
			})
		}
	}
}

func TestDamagedLogIsReplaced(t *testing.T) {
	for _, when := range []string{"while running", "at a stop"} {
		t.Run(when, func(t *testing.T) {
			p := newPipeline(t, pipelineOptions{})
			c := p.connect(nil)
			c.mustCreate("/before")
			disktest.Flip(t, p.disk, firstSegment, 100, 1)
			p.store.Verify(0, 1<<20)
			c.mustCreate("/after")
			if when == "at a stop" {
				p.stop()
				disktest.Must(t, p.store.Close())
			} else {
				p.pass(2 * time.Second)
			}
			if recent, _ := p.store.Repairs(); len(recent) != 1 || recent[0].Kept == "" {
				t.Errorf("repairs: %v", recent)
			}
			mustSurvive(t, p.disk, "/before", "/after")
		})
	}
}

// The log is deleted at an arbitrary step while writes are in flight. Everything that is acknowledged by the end is on disk.
func TestLogDeletedDuringWrites(t *testing.T) {
	for seed := uint64(1); seed <= seeds(40); seed++ {
		p := newPipeline(t, pipelineOptions{seed: seed})
		c := p.connect(nil)
		var paths []string
		for i := range 20 {
			paths = append(paths, fmt.Sprintf("/n%d", i))
			c.ask(messages.OpCreate, createRequest(paths[i], 0))
			for range seed % 13 {
				p.steps.Step()
			}
			if i == 10 {
				disktest.RemoveAll(t, p.disk, "data/troupe/log")
			}
		}
		p.settle()
		if got := c.take(); len(got) != len(paths) {
			t.Fatalf("seed %d: %d of %d writes were answered", seed, len(got), len(paths))
		}
		mustSurvive(t, p.disk, paths...)
	}
}

func TestWritesAreRefusedUntilLostFilesCanBeWritten(t *testing.T) {
	p := newPipeline(t, pipelineOptions{disk: disk.NewMemFS()})
	c := p.connect(nil)
	c.mustCreate("/before")
	disktest.RemoveAll(t, p.disk, firstSegment)
	p.disk.Capacity = 1
	p.pass(2 * time.Second)
	if r := c.call(messages.OpCreate, createRequest("/refused", 0)); r.err != messages.ErrNotReadOnly || !p.rt.Metrics.DiskFull.Load() {
		t.Errorf("a write without a log: %v, reported %v", r, p.rt.Metrics.DiskFull.Load())
	}
	if r := c.call(messages.OpGetData, getRequest("/before", false)); r.err != messages.ErrOK {
		t.Errorf("a read without a log: %v", r)
	}
	p.disk.Capacity = 0
	p.pass(2 * time.Second)
	c.mustCreate("/after")
	mustSurvive(t, p.disk, "/before", "/after")
}

// lookupCounter counts the calls that look up a file or directory.
type lookupCounter struct {
	*disk.MemFS
	calls int
}

func (f *lookupCounter) Probe(name string) disk.Probe {
	probe := f.MemFS.Probe(name)
	return func() (int64, bool) {
		f.calls++
		return probe()
	}
}

func (f *lookupCounter) Stat(name string) (disk.FileInfo, error) {
	f.calls++
	return f.MemFS.Stat(name)
}

func (f *lookupCounter) ReadDir(dir string) ([]string, error) {
	f.calls++
	return f.MemFS.ReadDir(dir)
}

// segmentFiller is a value of which only one fits into a log segment.
var segmentFiller = strings.Repeat("x", 600<<10)

func (c *client) fillSegments(path string, n int) {
	c.p.t.Helper()
	for range n {
		if r := c.call(messages.OpSetData, setRequest(path, segmentFiller, -1)); r.err != messages.ErrOK {
			c.p.t.Fatalf("set %s: %v", path, r)
		}
	}
}

func TestLookupsOfAWriteDoNotGrowWithTheLog(t *testing.T) {
	fs := &lookupCounter{MemFS: disk.NewMemFS()}
	p := newPipeline(t, pipelineOptions{disk: fs.MemFS, fs: fs})
	c := p.connect(nil)
	lookups := func(path string) int {
		p.pass(50 * time.Millisecond)
		fs.calls = 0
		c.mustCreate(path)
		return fs.calls
	}
	c.mustCreate("/value")
	c.fillSegments("/value", 3)
	lookups("/first") // the log directory has changed
	short := lookups("/short")
	c.fillSegments("/value", 20)
	lookups("/second")
	if long := lookups("/long"); long != short || short == 0 {
		t.Errorf("a write takes %d lookups with 3 log segments, and %d with 23", short, long)
	}
}

func TestLostOlderSegmentIsRepairedBeforeTheNextWrite(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	c.mustCreate("/before")
	c.fillSegments("/before", 3)
	c.mustCreate("/second")
	p.pass(2 * time.Millisecond) // longer than the minimum interval between full checks
	disktest.RemoveAll(t, p.disk, firstSegment)
	c.mustCreate("/after")
	mustSurvive(t, p.disk, "/before", "/after")
}

// The batch begins a new segment, which is intact but follows a gap.
func TestSegmentBeforeABatchIsChecked(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	c.mustCreate("/before")
	c.fillSegments("/before", 1)
	disktest.RemoveAll(t, p.disk, firstSegment)
	c.fillSegments("/before", 1)
	mustSurvive(t, p.disk, "/before")
}

// The batch starts in a deleted segment, and ends in a new one that is intact.
func TestEverySegmentOfABatchIsChecked(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	c.mustCreate("/before")
	c.fillSegments("/before", 1)
	disktest.RemoveAll(t, p.disk, firstSegment)
	c.ask(messages.OpCreate, createRequest("/after", 0))
	c.fillSegments("/before", 1)
	mustSurvive(t, p.disk, "/before", "/after")
}
