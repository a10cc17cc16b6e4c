package final

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// With SnapByTreeSize, a quiet server writes an interim snapshot if its next start would otherwise replay much of the log. The next
// snapshot replaces it, and it counts neither for the regular schedule nor for SnapRetain, so it does not shorten the history on disk.
// Only this actor knows which snapshots are interim ones: after a restart, the last one counts as regular.

const (
	// A server is quiet if its load per quietInterval is at most maxQuietLoad. A request counts as 1, and an applied operation as writeLoad.
	quietInterval           = 2 * time.Second
	maxQuietLoad, writeLoad = 10_000, 10
	// Each member waits for a random half to all of maxQuietChecks, so that the members do not all start at the same moment.
	maxQuietChecks = 10
	// Replaying this tree.Tree.Turnover takes about a sixth as long as loading the snapshot.
	minInterimTurnover = 1.0 / 16
	// operationBytes is the amount of data that Turnover counts like one node or operation.
	operationBytes = 256
	// These limit the bytes written: after interimBurst snapshots in a row, there is one per interimPeriod.
	interimBurst, interimPeriod = 3, time.Hour
)

type checkQuiet struct{}

// interim is the snapshotter's state for interim snapshots.
type interim struct {
	timer       engine.Timer
	operations  int64         // applied since the last check
	packets     int64         // Metrics.PacketsReceived at the last check
	quietChecks int64         // in a row
	debt        time.Duration // each snapshot adds interimPeriod, and time pays it off
	treeBytes   int64         // size of the tree when the last one began
	writing     float64       // the turnover that the snapshot in progress covers; 0 unless that is an interim one
	covered     float64       // the turnover that interim snapshots have covered since the last regular one
	newest      string        // path of the newest snapshot if it is an interim one
	files       []string      // paths of the interim snapshots on disk
}

func (i *interim) stop() {
	if i.timer != nil {
		i.timer.Stop()
	}
}

// written records a complete snapshot of either kind. It has overwritten any earlier one with the same zxid.
func (i *interim) written(path string) {
	i.files = slices.DeleteFunc(i.files, func(p string) bool { return p == path })
	i.newest = ""
	if i.writing > 0 {
		i.covered += i.writing
		i.newest, i.files = path, append(i.files, path)
	}
}

// abandoned cancels the debt for the part of a snapshot that was not written, so that pauses in a load do not use up the allowance.
func (i *interim) abandoned(writtenBytes int64) {
	unwritten := max(1-float64(writtenBytes)/float64(i.treeBytes), 0)
	i.debt -= time.Duration(unwritten * float64(interimPeriod))
}

func (a *snapshotterActor) scheduleQuietCheck(ctx actor.Context) {
	if a.env.Options.SnapByTreeSize {
		self, root := ctx.Self(), a.env.System.Root
		a.interim.timer = a.env.Clock.After(engine.Aligned(a.env.Clock, quietInterval), func() { root.Send(self, checkQuiet{}) })
	}
}

// quiet reports whether the load was low at the last check, and has been since.
func (a *snapshotterActor) quiet() bool {
	i := &a.interim
	return i.quietChecks > 0 && i.operations*writeLoad+a.env.Metrics.PacketsReceived.Load()-i.packets <= maxQuietLoad
}

func (a *snapshotterActor) checkQuiet(ctx actor.Context) {
	a.scheduleQuietCheck(ctx)
	a.removeReplaced()
	i := &a.interim
	i.quietChecks++
	if !a.quiet() {
		i.quietChecks = 0
	}
	i.operations, i.packets = 0, a.env.Metrics.PacketsReceived.Load()
	i.debt = max(i.debt-quietInterval, 0)
	waited := i.quietChecks*int64(a.env.Options.SnapCount) >= maxQuietChecks*a.limit
	if waited && i.debt <= (interimBurst-1)*interimPeriod && !a.asked && !a.env.NoLog && !a.failed(snapshotJob) {
		a.considerInterim(ctx)
	}
}

// considerInterim starts an interim snapshot if it saves a start enough work, both relative to the tree and in operations.
func (a *snapshotterActor) considerInterim(ctx actor.Context) {
	var turnover float64
	var nodes, bytes int64
	a.env.Tree.Peek(func(t *tree.Tree) { turnover, nodes, bytes = t.Turnover(), int64(t.NodeCount()), t.MemorySize() })
	operations := int(turnover * float64(nodes+bytes/operationBytes))
	if turnover < minInterimTurnover || operations < a.env.Options.SnapCount || a.interimMustYield() || !a.env.Store.HasRoomFor(2*bytes) {
		return
	}
	a.interim.writing, a.interim.treeBytes = turnover, bytes
	a.interim.debt += interimPeriod
	a.requestImage(ctx)
}

// interimMustYield reports whether requests, the log or a requested snapshot need the resources.
func (a *snapshotterActor) interimMustYield() bool {
	return !a.quiet() || a.env.Metrics.DiskFull.Load() || len(a.wanted) > 0
}

// removeReplaced removes the interim snapshots that have a successor. A file that cannot be removed now is tried again at the next check.
func (a *snapshotterActor) removeReplaced() {
	i := &a.interim
	i.files = slices.DeleteFunc(i.files, func(path string) bool { return path != i.newest && a.env.Store.RemoveSnapshot(path) })
}
