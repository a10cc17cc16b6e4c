package persistence

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// A damaged file, unlike a lost one, does not affect the records that are appended later, so its repair does not delay writes. The guard
// finishes the open segment and waits for a snapshot that covers it. Only then are the damaged files moved aside, so a crash at any point
// leaves at least as much recoverable as before.

const (
	// After repairBurst attempts, there is one attempt per repairIntervalUs.
	repairBurst      = 10
	repairIntervalUs = 60_000_000
)

// rateLimit keeps a failing disk from causing repairs in a loop.
type rateLimit struct{ busyUntil int64 }

func (r *rateLimit) allow(now int64) bool {
	if r.busyUntil-now > (repairBurst-1)*repairIntervalUs {
		return false
	}
	r.busyUntil = max(r.busyUntil, now) + repairIntervalUs
	return true
}

// damageList holds the damaged files that are not repaired yet. It is safe for concurrent use, and is never locked during I/O.
type damageList struct {
	mu       sync.Mutex
	problems map[string]string // by path
	failure  error             // of the last attempt to repair them
}

func (d *damageList) add(name, problem string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.problems) == 0 {
		d.problems, d.failure = map[string]string{}, nil
	}
	d.problems[name] = problem
}

func (d *damageList) remove(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.problems, name)
}

func (d *damageList) problem(name string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.problems[name]
}

func (d *damageList) has(name string) bool { return d.problem(name) != "" }

// attempted records the result of an attempt, and reports whether it is the first of a series of failures.
func (d *damageList) attempted(err error) (first bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	first, d.failure = err != nil && d.failure == nil, err
	return first
}

// in returns the damaged files of a directory, sorted.
func (d *damageList) in(dir string) (names []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name := range d.problems {
		if path.Dir(name) == dir {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Damage describes each damaged file that this running server has not repaired yet. failure is the error of the last attempt, or nil. Any
// goroutine may call it, and it never waits for the disk.
func (s *Store) Damage() (problems []string, failure error) {
	d := &s.files.damage
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Values(d.problems)), d.failure
}

// damaged reports whether a snapshot or a segment is waiting for a repair.
func (g *Guard) damaged() bool {
	s := g.store
	return len(s.files.damage.in(s.dir.SnapshotDir))+len(s.files.damage.in(s.dir.LogDir)) > 0
}

// damageRepair is a guard's progress in repairing damaged files.
type damageRepair struct {
	state    atomic.Int32
	segments []txnlog.Segment // the finished segments when the repair started
	last     uint64           // the last zxid in them
}

// The states of a damageRepair, which follow each other in a cycle.
const (
	repairIdle         = iota
	repairSealed       // the segments are finished, and the tree has yet to apply all of their transactions
	repairSnapshotting // the snapshot that replaces them is being written
)

// RepairDamage advances the repair of damaged snapshots and segments, and should be called regularly. now is in monotonic microseconds,
// and applied is the tree's last zxid. If finish is not nil, the caller must take a snapshot and pass the result to finish, on the
// goroutine that purges. An error means that the log has failed.
func (g *Guard) RepairDamage(now int64, applied messages.Zxid) (finish func(snapshot messages.Zxid, err error), err error) {
	s, r := g.store, g.repairing
	switch r.state.Load() {
	case repairSnapshotting:
		return nil, nil
	case repairIdle:
		if !g.damaged() || !s.repairLimit.allow(now) {
			return nil, nil
		}
		if err := g.seal(); errors.Is(err, txnlog.ErrFailed) {
			return nil, err
		} else if err != nil {
			s.verifier.repairEnded(err)
			return nil, nil
		}
		r.state.Store(repairSealed)
	}
	if uint64(applied) < min(r.last, g.log.LastZxid()) { // a new leader may have truncated the log
		return nil, nil
	}
	r.state.Store(repairSnapshotting)
	return g.snapshotTaken, nil
}

func (g *Guard) snapshotTaken(zxid messages.Zxid, err error) {
	defer g.repairing.state.Store(repairIdle)
	if err == nil {
		err = g.moveDamaged(zxid)
	}
	g.store.verifier.repairEnded(err)
}

// seal finishes the open segment. It records the end of the log as final, so that a start accepts a snapshot in place of all segments.
func (g *Guard) seal() error {
	if err := g.log.Reserve(); err != nil {
		return err
	}
	if err := g.log.Roll(); err != nil {
		return err
	}
	s, r := g.store, g.repairing
	segments, err := txnlog.ListSegments(s.o.FS, s.dir.LogDir)
	r.last = g.log.LastZxid()
	r.segments = slices.DeleteFunc(segments, func(seg txnlog.Segment) bool { return seg.First > r.last })
	if err == nil {
		err = g.recordEnd(txnlog.End{Last: r.last, Closed: true})
	}
	return err
}

// moveDamaged moves the damaged files aside that the snapshot at a zxid replaces. The snapshot must cover the segments. All segments before
// a damaged one are moved too, oldest first, because earlier releases would synchronize learners incorrectly from a log with a gap.
func (g *Guard) moveDamaged(zxid messages.Zxid) error {
	s, segments := g.store, g.repairing.segments
	// If the disk cannot read any file at the moment, the older files are probably intact.
	if err := s.verifier.readWhole(s.device, s.dir.snapshotPath(zxid)); err != nil {
		if errors.Is(err, disk.ErrDamaged) {
			s.files.damage.add(s.dir.snapshotPath(zxid), problemOf(err))
		}
		return err
	}
	var files []string
	var problem error
	for _, name := range slices.Concat(s.files.damage.in(s.dir.SnapshotDir), s.files.damage.in(s.dir.LogDir)) {
		found := s.verifier.checkDevice(name)
		i := slices.IndexFunc(segments, func(seg txnlog.Segment) bool { return seg.Path == name })
		switch {
		case found == nil:
			s.files.damage.remove(name)
		case i >= 0:
			problem = found
			for _, seg := range segments[:i+1] {
				files = append(files, seg.Path)
			}
		case path.Dir(name) == s.dir.SnapshotDir && name != s.dir.snapshotPath(zxid):
			problem, files = found, append(files, name)
		}
	}
	if problem == nil {
		return nil
	}
	kept, err := s.dir.quarantine.Move("", files...)
	if err == nil {
		s.repairs.note(Repair{Problem: problem.Error(), Action: actionSnapshot, Kept: kept})
	}
	return err
}

const actionSnapshot = "wrote a new snapshot from memory"

func (d *DataDir) snapshotPath(zxid messages.Zxid) string {
	return path.Join(d.SnapshotDir, fmt.Sprintf("snapshot.%016x", uint64(zxid)))
}

// replaceDamaged moves a damaged snapshot aside just before a new one takes its name, which happens on an idle server.
func (v *verifier) replaceDamaged(name string) error {
	s := v.store
	if !s.files.damage.has(name) || !exists(s.o.FS, name) {
		return nil
	}
	problem := s.files.damage.problem(name)
	kept, err := s.dir.quarantine.Move("", name)
	s.files.damage.add(name, problem) // until the new file has the name
	if err == nil {
		s.repairs.note(Repair{Problem: problem, Action: actionSnapshot, Kept: kept})
	}
	return err
}
