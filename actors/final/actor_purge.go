package final

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// purgeNow triggers a periodic purge. Old snapshots and logs are removed when the snapshotter starts and then every
// autopurge.purgeInterval. If no interval is set, they are removed after each snapshot. They are also removed ahead of schedule if they
// use too much disk space.

type purgeNow struct{}

// purging is the snapshotter's state for purging old files.
type purging struct {
	timer  engine.Timer
	missed bool // the last purge was skipped because the files were in use; retry after the next snapshot
}

func (p *purging) stop() {
	if p.timer != nil {
		p.timer.Stop()
	}
}

// beginPurging purges old files and schedules the next purge. Purging is needed even on an observer without a log. Such an observer
// takes no snapshots itself, but may receive one each time it synchronizes with the leader.
func (a *snapshotterActor) beginPurging(ctx actor.Context) {
	o := a.env.Options
	if o.SnapRetain == 0 || (o.PurgeInterval == 0 && !a.env.NoLog) {
		return
	}
	a.purge("purged old snapshots and logs (autopurge.snapRetainCount)")
	if o.PurgeInterval > 0 {
		self, root := ctx.Self(), a.env.System.Root
		a.purging.timer = a.env.Clock.After(o.PurgeInterval, func() { root.Send(self, purgeNow{}) })
	}
}

// purgeAfterSnapshot purges old files after a snapshot, unless the purge can wait for the next interval.
func (a *snapshotterActor) purgeAfterSnapshot(written string) {
	a.env.Store.Trust(written)
	o := a.env.Options
	if o.SnapRetain > 0 && (o.PurgeInterval == 0 || a.purging.missed) {
		a.purge("purged old snapshots and logs (autopurge.snapRetainCount)")
		return
	}
	used, crowded := a.env.Store.Crowded()
	switch {
	case crowded && o.SnapRetain > 0:
		a.purge("purged old snapshots and logs ahead of autopurge.purgeInterval because they used too much disk space")
	case crowded:
		a.env.Log.Warn().Int64("bytes", used).
			Msg("snapshots and logs use much of the disk, and automatic purging is disabled (autopurge.purgeInterval=0)")
	}
}

// diskFull frees space for the log by purging, if purging is enabled.
func (a *snapshotterActor) diskFull() {
	if a.env.Options.SnapRetain > 0 {
		a.purge("purged old snapshots and logs because the disk is full")
	}
}

func (a *snapshotterActor) purge(done string) {
	if a.purging.missed = a.env.Store.Held(); a.purging.missed {
		return
	}
	retain := a.env.Options.SnapRetain
	if n := len(a.interim.files); n > 0 && !a.env.Metrics.DiskFull.Load() && a.env.Store.HasRoomFor(0) {
		retain += n
	}
	removed, err := a.env.Store.Purge(retain, "")
	a.report(purgeJob, err)
	if err != nil {
		a.env.Log.Warn().Err(err).Msg("failed to purge old snapshots and logs; the purge will be retried")
	}
	if removed > 0 {
		a.env.Log.Info().Int("files", removed).Msg(done)
	}
}
