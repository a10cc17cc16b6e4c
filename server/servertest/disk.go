package servertest

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// Disk is a file system whose fsync can hang or be slow. Its methods may be called on any goroutine.
type Disk struct {
	disk.FS

	syncs   gate
	waiting atomic.Int64
	delay   atomic.Int64 // in nanoseconds

	mu     sync.RWMutex // is held for reading during each fsync, so that none succeeds after fail has returned
	failed bool
}

// Hang blocks each fsync of a file or directory until Release is called.
func (d *Disk) Hang() { d.syncs.close() }

// Release reverses Hang.
func (d *Disk) Release() { d.syncs.open() }

// Hung reports whether Hang is blocking an fsync now.
func (d *Disk) Hung() bool { return d.syncs.isClosed() && d.waiting.Load() > 0 }

// Slow adds a delay to each fsync. Zero removes it.
func (d *Disk) Slow(delay time.Duration) { d.delay.Store(int64(delay)) }

// fail makes all further fsyncs fail.
func (d *Disk) fail() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failed = true
}

// Create implements disk.FS.
func (d *Disk) Create(name string) (disk.File, error) { return d.wrap(d.FS.Create(name)) }

// OpenRW implements disk.FS.
func (d *Disk) OpenRW(name string) (disk.File, error) { return d.wrap(d.FS.OpenRW(name)) }

// Probe implements disk.Prober.
func (d *Disk) Probe(name string) disk.Probe { return disk.NewProbe(d.FS, name) }

func (d *Disk) wrap(file disk.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return faultyFile{file, d}, nil
}

type faultyFile struct {
	disk.File
	disk *Disk
}

func (f faultyFile) Sync() error { return f.disk.sync(f.File.Sync) }

// SyncDir implements disk.FS.
func (d *Disk) SyncDir(dir string) error {
	return d.sync(func() error { return d.FS.SyncDir(dir) })
}

func (d *Disk) sync(fsync func() error) error {
	if d.syncs.isClosed() {
		d.waiting.Add(1)
		d.syncs.pass()
		d.waiting.Add(-1)
	}
	time.Sleep(time.Duration(d.delay.Load()))
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.failed {
		return errors.New("the test has killed this server")
	}
	return fsync()
}
