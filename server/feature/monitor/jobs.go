package monitor

import (
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// texts describes the failure of each job. The code of the finding is the job's name followed by _failing.
var texts = []struct{ name, text string }{
	{engine.JobSnapshot, "snapshots fail, so the log grows and a restart takes longer"},
	{engine.JobPurge, "old snapshots and logs cannot be removed, so the disk fills up"},
	{engine.JobSyncLearner, "as the leader it cannot read its own files"},
	{engine.JobSync, "its synchronization with the leader fails"},
}

// StartJobs returns the findings and the metric of the server's jobs.
func StartJobs(env *feature.Env) feature.Parts {
	var p feature.Parts
	for _, t := range texts {
		p.Metrics = append(p.Metrics, Gauge(t.name, func() []feature.Finding { return findings(env, t.name, t.text) }))
	}
	p.Findings = func() (all []feature.Finding) {
		for _, t := range texts {
			all = append(all, findings(env, t.name, t.text)...)
		}
		return all
	}
	return p
}

// Gauge returns a job's series of troupe_background_job_failing, which is 1 while one of the job's findings degrades the status.
func Gauge(name string, findings func() []feature.Finding) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: feature.Namespace, Name: "background_job_failing", ConstLabels: prometheus.Labels{"name": name},
		Help: "1 from the failure of a background job until its next success. The status shows the error.",
	}, func() float64 {
		if slices.ContainsFunc(findings(), func(f feature.Finding) bool { return f.Degraded }) {
			return 1
		}
		return 0
	})
}

func findings(env *feature.Env, name, str string) (all []feature.Finding) {
	s, _ := env.Ensemble()
	for _, job := range needed(s, name) {
		err := env.Runtime.Metrics.Jobs.Failure(job)
		if err == nil {
			continue
		}
		f := feature.Finding{Code: name + "_failing", Degraded: true, Text: str, KeepsOut: job.Learner}
		if job.Learner != 0 {
			f.Text += fmt.Sprintf(" to synchronize server %d", job.Learner)
		}
		f.Text += ": " + text.Printable(access.WithoutCause(err.Error()))
		all = append(all, f)
	}
	return all
}

// needed returns the jobs with a name that a server still has to complete. A failure of any other job would never be cleared.
func needed(s cluster.Status, name string) (all []engine.Job) {
	established := s.Phase == zab.PhaseBroadcast && s.State != messages.Looking
	switch {
	case name == engine.JobSync && established:
		return nil
	case name != engine.JobSyncLearner:
		return []engine.Job{{Name: name}}
	case established && s.State != messages.Leading:
		return nil
	}
	for _, m := range s.Members.Members {
		all = append(all, engine.Job{Name: name, Learner: m.ID})
	}
	return all
}
