package persistence

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// MinRetain is the smallest number of snapshots that purging may keep, as in
// ZooKeeper: with fewer, one damaged file could be one too many.
const MinRetain = 3

// PurgeInput is what retention decides from. The lists are in the order in which the packages of snapshots and log give them.
type PurgeInput struct {
	Snapshots []snapshot.File  // newest first
	Segments  []txnlog.Segment // oldest first
	Temps     []snapshot.File  // snapshots that are not finished
	Retain    int              // valid snapshots to keep
	// Valid tells whether a snapshot is whole. It is asked from the newest on, and
	// only until enough are found, since reading one takes time.
	Valid func(snapshot.File) bool
}

// PurgePlan lists what may go, each list in the order of removal.
type PurgePlan struct {
	Snapshots []snapshot.File  // oldest first
	Segments  []txnlog.Segment // oldest first
	Temps     []snapshot.File
	Kept      int // snapshots that stay and are valid; they are read only if others are to be removed
}

// PlanPurge decides what may be removed. It keeps the Retain newest valid
// snapshots, every damaged one that is newer than the oldest of those (it may still
// be wanted for a look), and every log segment that holds a record after the
// oldest snapshot kept. With fewer valid snapshots than Retain nothing is removed
// but temporary files.
func PlanPurge(in PurgeInput) PurgePlan {
	var plan PurgePlan
	plan.Temps = staleTemps(in)
	oldest := -1
	for i, s := range in.Snapshots {
		if in.Valid(s) {
			plan.Kept++
			if plan.Kept == max(in.Retain, MinRetain) {
				oldest = i
				break
			}
		}
	}
	if oldest < 0 {
		return plan
	}
	for i := len(in.Snapshots) - 1; i > oldest; i-- {
		plan.Snapshots = append(plan.Snapshots, in.Snapshots[i])
	}
	// All records of a segment are below the first of the next one.
	base := in.Snapshots[oldest].Zxid
	for i := 0; i+1 < len(in.Segments) && in.Segments[i+1].First <= base+1; i++ {
		plan.Segments = append(plan.Segments, in.Segments[i])
	}
	return plan
}

// staleTemps picks the temporary files that no one can be writing: snapshots are
// taken in the order of their zxids, so one that is in the making is newer than
// all that are done.
func staleTemps(in PurgeInput) []snapshot.File {
	var stale []snapshot.File
	for _, temp := range in.Temps {
		if len(in.Snapshots) > 0 && temp.Zxid < in.Snapshots[0].Zxid {
			stale = append(stale, temp)
		}
	}
	return stale
}

// crowded tells whether old files take so much that they must not wait for the next purge: more than the disk has left, or far more than
// the last purge has kept; 0: there was none. All are bytes.
func crowded(used, kept, free int64) bool {
	const always = 1 << 30 // which nobody minds
	return used > free || (kept > 0 && used > max(always, 4*kept))
}

// Purger carries out retention on one server's folders. It remembers which
// snapshots it has found valid, so that a run reads only new ones. One goroutine
// at a time may call Run; the log and the snapshot writer may be at work meanwhile.
type Purger struct {
	FS          disk.FS
	SnapshotDir string
	LogDir      string
	DatabaseID  uint64
	Retain      int // at least MinRetain; less counts as MinRetain

	mu    sync.Mutex // guards valid; it is never held during I/O
	valid map[string]disk.FileInfo
	// removable returns how many of the n oldest segments may be removed; nil means all n.
	removable func(segments []txnlog.Segment, n int) int
}

// Run removes what PlanPurge allows and returns that plan. Snapshots go before the
// log files that they would need, one by one and each durably, so that a crash
// leaves nothing that looks complete and is not.
func (p *Purger) Run() (PurgePlan, error) {
	in := PurgeInput{Retain: p.Retain, Valid: func(snapshot.File) bool { return true }}
	var err error
	if in.Snapshots, err = snapshot.List(p.FS, p.SnapshotDir); err != nil {
		return PurgePlan{}, err
	}
	p.mu.Lock()
	maps.DeleteFunc(p.valid, func(path string, _ disk.FileInfo) bool { // a sync or an interim snapshot removes files too
		return !slices.ContainsFunc(in.Snapshots, func(s snapshot.File) bool { return s.Path == path })
	})
	p.mu.Unlock()
	if in.Segments, err = txnlog.ListSegments(p.FS, p.LogDir); err != nil {
		return PurgePlan{}, err
	}
	if in.Temps, err = snapshot.ListUnfinished(p.FS, p.SnapshotDir); err != nil {
		return PurgePlan{}, err
	}
	plan := PlanPurge(in)
	if len(plan.Snapshots)+len(plan.Segments) > 0 { // otherwise there is nothing to read the snapshots for: damaged ones only keep more
		in.Valid = p.isValid
		plan = PlanPurge(in)
	}
	if p.removable != nil && len(plan.Segments) > 0 {
		plan.Segments = plan.Segments[:p.removable(in.Segments, len(plan.Segments))]
	}
	return plan, p.carryOut(plan)
}

func (p *Purger) carryOut(plan PurgePlan) error {
	for _, s := range plan.Temps {
		if err := disk.RemoveIfExists(p.FS, s.Path); err != nil {
			return fmt.Errorf("purge: %w", err)
		}
	}
	for _, s := range plan.Snapshots {
		if err := disk.RemoveIfExists(p.FS, s.Path); err != nil {
			return fmt.Errorf("purge snapshot %s: %w", s.Path, err)
		}
	}
	if len(plan.Snapshots) > 0 {
		if err := p.FS.SyncDir(p.SnapshotDir); err != nil {
			return fmt.Errorf("purge: sync snapshot directory %s: %w", p.SnapshotDir, err)
		}
	}
	for _, s := range plan.Segments {
		if err := txnlog.RemoveSegment(p.FS, s); err != nil {
			return fmt.Errorf("purge: %w", err)
		}
	}
	return nil
}

// isValid reads a snapshot, unless it did before and the file looks the same.
func (p *Purger) isValid(s snapshot.File) bool {
	info, err := p.FS.Stat(s.Path)
	if err != nil {
		return false
	}
	p.mu.Lock()
	known, ok := p.valid[s.Path]
	p.mu.Unlock()
	if ok && known == info {
		return true
	}
	if _, err := snapshot.Validate(p.FS, s.Path, p.DatabaseID); err != nil {
		return false
	}
	p.Trust(s.Path)
	return true
}

// Trust notes that a snapshot is valid, for a caller that has just written or read
// it whole and wants to spare Run the reading. Any goroutine may call it.
func (p *Purger) Trust(name string) {
	info, err := p.FS.Stat(name)
	if err != nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.valid == nil {
		p.valid = map[string]disk.FileInfo{}
	}
	p.valid[name] = info
}
