package zab

import (
	"sort"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A learner that needs a snapshot gets the newest one on disk, followed by the log after it. The leader does not serialize its tree.
//
// Snapshots contain only committed transactions, because only an established role writes them. A truncation therefore never goes below a
// snapshot. The snapshot of a restore is the one exception.
//
// A log may have a gap where an installed snapshot replaced the earlier history. Records before a gap cannot be sent, so the plan checks
// that the log is contiguous from the learner's zxid to its end. The scenarios in testdata/sync_plan pin these rules.

// SyncStep is what the leader does next for a learner.
type SyncStep uint8

// The steps.
const (
	SendWindow   SyncStep = iota // the window has all that it lacks, from Plan.From on
	SendLog                      // the log on disk goes from where it is to the window
	SendTruncate                 // it must cut its log after Plan.After and say where it ends then
	SendSnapshot                 // the newest snapshot, then the log behind it, then the window
)

// LogView is what a plan asks of the leader's disk.
type LogView interface {
	// LogFloor finds the last place at or before a zxid from which the log can be read on to its end.
	LogFloor(zxid messages.Zxid) (floor messages.Zxid, ok bool, err error)
	// LogBytesBehind is how much log there is to send behind a zxid.
	LogBytesBehind(zxid messages.Zxid) (int64, error)
	// NewestSnapshot tells the zxid and the size of the newest snapshot; 0 and 0 if there is none.
	NewestSnapshot() (zxid messages.Zxid, bytes int64)
}

// SyncOptions say when a snapshot is sent though the log would do.
type SyncOptions struct {
	SnapshotFactor float64 // the log may be so much of the snapshot's size; below 0: always the snapshot
	LogBytes       int64   // so much log is sent in any case
}

// SyncPlan is a step with what it needs.
type SyncPlan struct {
	Step  SyncStep
	After messages.Zxid // of SendLog and SendTruncate
	From  int           // index into the window, of SendWindow
}

// planSync decides what a learner whose log ends at last is sent, so that it ends up with exactly the leader's history up
// to b.Committed. A learner may have transactions that never became history, of any number of earlier epochs; it is told
// to cut them off and asked again, since nobody but itself knows where its log ends then (ZOOKEEPER-1154).
//
// A restore that never became history is cut off as well. A stored directory may lack the log before the restore. Such a learner cannot
// truncate, and retries until there is a snapshot that replaces all that it has.
func planSync(last messages.Zxid, b *BeginSync, log LogView, o SyncOptions) (SyncPlan, error) {
	p, err := planSteps(last, b, log, o)
	if p.Step == SendTruncate && persistence.IsRestore(last) {
		if snapshot, _ := log.NewestSnapshot(); snapshot > last {
			p = SyncPlan{Step: SendSnapshot}
		}
	}
	return p, err
}

func planSteps(last messages.Zxid, b *BeginSync, log LogView, o SyncOptions) (SyncPlan, error) {
	if last > b.Committed {
		return SyncPlan{Step: SendTruncate, After: b.Committed}, nil
	}
	if last >= b.Base {
		return planWindow(last, b), nil
	}
	floor, ok, err := log.LogFloor(last)
	if err != nil {
		return SyncPlan{}, err
	}
	// The log of a leader whose own state once came as a snapshot may end before that, until it goes on behind it: what is in
	// it then leads nowhere, and may never have become history.
	end, whole, err := log.LogFloor(b.Base)
	if err != nil {
		return SyncPlan{}, err
	}
	snapshot, size := log.NewestSnapshot()
	switch {
	case !ok || !whole || end != b.Base:
		return SyncPlan{Step: SendSnapshot}, nil
	case floor != last:
		return SyncPlan{Step: SendTruncate, After: floor}, nil
	case snapshot <= last:
		return SyncPlan{Step: SendLog, After: last}, nil
	}
	bytes, err := log.LogBytesBehind(last)
	if err != nil {
		return SyncPlan{}, err
	}
	if o.SnapshotFactor < 0 || (bytes > o.LogBytes && float64(bytes) > o.SnapshotFactor*float64(size)) {
		return SyncPlan{Step: SendSnapshot}, nil
	}
	return SyncPlan{Step: SendLog, After: last}, nil
}

// planWindow is for a learner within the reach of the window.
func planWindow(last messages.Zxid, b *BeginSync) SyncPlan {
	n := sort.Search(len(b.Window), func(i int) bool { return b.Window[i].Header.Zxid > last })
	floor := b.Base
	if n > 0 {
		floor = b.Window[n-1].Header.Zxid
	}
	if floor != last {
		return SyncPlan{Step: SendTruncate, After: floor}
	}
	return SyncPlan{Step: SendWindow, From: n}
}
