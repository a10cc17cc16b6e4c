package sim

import (
	"runtime"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// A hung or slow disk blocks an actor inside a disk operation, while all other actors continue. On such a disk, each turn of a pinned
// actor runs on a goroutine of its own. Either the world's goroutine or one such turn runs at a time, so the run stays deterministic.

// diskFault describes how a disk blocks. The zero value is a healthy disk.
type diskFault struct {
	hung  bool
	delay time.Duration // the longest time that an operation takes, unless the disk is hung
	// all is true if every change blocks, and so does the sync sender. Otherwise only fsyncs block. Other reads never block, because
	// recovery reads ahead on goroutines that the world does not control.
	all bool
}

// setDiskFault changes how the server's disk blocks, also after a restart. Operations that hang continue if the disk is no longer hung.
func (s *server) setDiskFault(f diskFault) {
	if s.diskFault = f; s.life == nil || f.hung {
		return
	}
	for _, t := range s.life.device.blocked {
		s.life.device.wake(t)
	}
}

// device is a disk as one process sees it.
type device struct {
	s       *server
	process *process
	running *turn   // nil unless a turn that can block is running
	blocked []*turn // oldest first

	pausedAt int64 // when a permanent fault last suspended the process
}

// turn is one turn of a pinned actor on a faulty disk.
type turn struct {
	actor  string
	since  int64     // when it blocked, plus the time for which the process has been suspended since
	resume chan bool // false: the process has ended
	paused chan any  // receives nil when the turn blocks or ends, or the reason of its panic
	waits  int
}

// deviceDispatcher runs the turns of an actor that may block.
type deviceDispatcher struct {
	actor.Dispatcher
	device *device
	actor  string
}

// Schedule implements actor.Dispatcher.
func (d deviceDispatcher) Schedule(fn func()) {
	d.Dispatcher.Schedule(func() { d.device.run(d.actor, fn) })
}

func (d *device) run(actor string, fn func()) {
	if d.s.diskFault == (diskFault{}) {
		fn()
		return
	}
	t := &turn{actor: actor, resume: make(chan bool), paused: make(chan any)}
	go func() {
		defer func() { t.paused <- recover() }()
		if <-t.resume; actor == "syncsender" {
			d.wait(false)
		}
		fn()
	}()
	d.continueTurn(t, true)
}

// continueTurn lets a turn run until it blocks or ends.
func (d *device) continueTurn(t *turn, alive bool) {
	d.blocked = slices.DeleteFunc(d.blocked, func(other *turn) bool { return other == t })
	if alive {
		d.running = t
	}
	t.resume <- alive
	reason := <-t.paused
	if d.running = nil; reason != nil {
		panic(reason)
	}
}

// wake continues a blocked turn in a later step.
func (d *device) wake(t *turn) {
	waits := t.waits
	d.process.Schedule(func() {
		if t.waits == waits && slices.Contains(d.blocked, t) {
			d.continueTurn(t, true)
		}
	})
}

// wait blocks the running turn for as long as the disk takes for an operation.
func (d *device) wait(fsync bool) {
	t, f, w := d.running, d.s.diskFault, d.s.w
	if t != nil && t.actor == engine.PeerActor {
		w.fail("blocking", "%s: the peer actor writes to the disk itself", d.s.name)
	}
	if t == nil || d.process.dead || f == (diskFault{}) || !fsync && !f.all {
		return
	}
	t.since = w.clock.us
	t.waits++
	d.blocked = append(d.blocked, t)
	var timer engine.Timer
	if f.hung {
		w.stats.add("disk hangs in " + t.actor)
		w.trace.say(d.s.name, "the disk hangs in %s", t.actor)
	} else {
		w.stats.add("disk is slow in " + t.actor)
		timer = w.clock.After(w.between(f.delay/2, f.delay), func() { d.wake(t) })
	}
	t.paused <- nil
	alive := <-t.resume
	if timer != nil {
		timer.Stop()
	}
	if !alive {
		runtime.Goexit()
	}
}

// abandon ends the blocked turns of a process that has died.
func (d *device) abandon() {
	for len(d.blocked) > 0 {
		d.continueTurn(d.blocked[0], false)
	}
}

// resumed excludes the suspension that has just ended from the age of the blocked turns, because a server cannot blame its disk for it.
func (d *device) resumed() {
	for _, t := range d.blocked {
		t.since += d.s.w.clock.us - max(d.pausedAt, t.since)
	}
}

// blockedFor returns how long an actor has been waiting for its disk operation, or 0 if it is not blocked.
func (d *device) blockedFor(actor string) time.Duration {
	for _, t := range d.blocked {
		if t.actor == actor {
			return time.Duration(d.s.w.clock.us-t.since) * time.Microsecond
		}
	}
	return 0
}

// deviceFS is a file system whose changes wait for the device.
type deviceFS struct {
	disk.FS
	device *device
}

func (f deviceFS) file(file disk.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return deviceFile{file, f.device}, nil
}

// Create implements disk.FS.
func (f deviceFS) Create(name string) (disk.File, error) {
	f.device.wait(false)
	return f.file(f.FS.Create(name))
}

// OpenRW implements disk.FS.
func (f deviceFS) OpenRW(name string) (disk.File, error) { return f.file(f.FS.OpenRW(name)) }

// Probe implements disk.Prober.
func (f deviceFS) Probe(name string) disk.Probe { return disk.NewProbe(f.FS, name) }

// Rename implements disk.FS.
func (f deviceFS) Rename(oldName, newName string) error {
	f.device.wait(false)
	return f.FS.Rename(oldName, newName)
}

// Remove implements disk.FS.
func (f deviceFS) Remove(name string) error {
	f.device.wait(false)
	return f.FS.Remove(name)
}

// SyncDir implements disk.FS.
func (f deviceFS) SyncDir(dir string) error {
	f.device.wait(true)
	return f.FS.SyncDir(dir)
}

type deviceFile struct {
	disk.File
	device *device
}

// Write implements disk.File.
func (f deviceFile) Write(b []byte) (int, error) {
	f.device.wait(false)
	return f.File.Write(b)
}

// WriteAt implements disk.File.
func (f deviceFile) WriteAt(b []byte, off int64) (int, error) {
	f.device.wait(false)
	return f.File.WriteAt(b, off)
}

// Sync implements disk.File.
func (f deviceFile) Sync() error {
	f.device.wait(true)
	return f.File.Sync()
}
