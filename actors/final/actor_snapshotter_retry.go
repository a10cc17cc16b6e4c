package final

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// The status reports a failed snapshot or purge until one succeeds, and on an idle server none would be due. Both are therefore retried.
// The interval doubles, because a snapshot that does not fit takes space from the log while it is being written.
const minRetryInterval, maxRetryInterval = 30 * time.Second, 16 * time.Minute

var snapshotJob, purgeJob = engine.Job{Name: engine.JobSnapshot}, engine.Job{Name: engine.JobPurge}

type retryJobs struct{}

// retry is the snapshotter's state for repeating failed jobs.
type retry struct {
	self     *actor.PID
	timer    engine.Timer  // nil unless a retry is scheduled
	interval time.Duration // 0 while no job is failing
}

func (r *retry) stop() {
	if r.timer != nil {
		r.timer.Stop()
	}
}

func (a *snapshotterActor) report(job engine.Job, err error) {
	a.env.Metrics.Jobs.Report(job, err)
	a.scheduleRetry()
}

func (a *snapshotterActor) failed(job engine.Job) bool { return a.env.Metrics.Jobs.Failure(job) != nil }

// scheduleRetry also covers the failures of an earlier pipeline.
func (a *snapshotterActor) scheduleRetry() {
	switch r := &a.retry; {
	case !a.failed(snapshotJob) && !a.failed(purgeJob):
		r.interval = 0
	case r.timer == nil:
		r.interval = min(max(2*r.interval, minRetryInterval), maxRetryInterval)
		self, root := r.self, a.env.System.Root
		r.timer = a.env.Clock.After(r.interval, func() { root.Send(self, retryJobs{}) })
	}
}

func (a *snapshotterActor) retryJobs(ctx actor.Context) {
	a.retry.timer = nil
	if a.failed(purgeJob) {
		a.purge("purged old snapshots and logs after an earlier failure")
	}
	switch {
	case a.env.NoLog: // this server has become an observer that writes no snapshots
		a.env.Metrics.Jobs.Report(snapshotJob, nil)
	case a.failed(snapshotJob) && !a.asked && !a.env.Metrics.DiskFull.Load():
		a.ask(ctx)
	}
	a.scheduleRetry()
}
