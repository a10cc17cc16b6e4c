package engine

import (
	"sync"

	"github.com/troupekeeper/troupe/messages"
)

// The values of Job.Name.
const (
	JobSnapshot    = "snapshot"
	JobPurge       = "purge"
	JobSyncLearner = "sync_learner" // a leader reads the data that Job.Learner lacks
	JobSync        = "sync"         // a learner adopts its leader's history
)

// Job identifies background work whose failure does not stop the server.
type Job struct {
	Name    string
	Learner messages.ServerID // 0 unless Name is JobSyncLearner
}

// Jobs keeps the last failure of each job until that job next succeeds. The zero value has none. It is safe for concurrent use.
type Jobs struct{ failures sync.Map }

// Report records the outcome of a job. A nil error is a success.
func (j *Jobs) Report(job Job, err error) {
	if err == nil {
		j.failures.Delete(job)
	} else {
		j.failures.Store(job, err)
	}
}

// Failure returns the error of a job's last attempt, or nil if that attempt succeeded or there was none.
func (j *Jobs) Failure(job Job) error {
	stored, _ := j.failures.Load(job)
	err, _ := stored.(error)
	return err
}

// Clear forgets the failures of all jobs with a name.
func (j *Jobs) Clear(name string) {
	for key := range j.failures.Range {
		if job, _ := key.(Job); job.Name == name {
			j.failures.Delete(job)
		}
	}
}
