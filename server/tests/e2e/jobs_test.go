package e2e_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/monitor"
)

func TestFailureIsShownWhileTheJobIsNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		job   engine.Job
		state messages.ServerState
		phase zab.Phase
		shown bool
	}{
		"snapshot":                {engine.Job{Name: engine.JobSnapshot}, messages.Following, zab.PhaseBroadcast, true},
		"purge":                   {engine.Job{Name: engine.JobPurge}, messages.Leading, zab.PhaseBroadcast, true},
		"learner":                 {engine.Job{Name: engine.JobSync}, messages.Looking, zab.PhaseElection, true},
		"learner that now leads":  {engine.Job{Name: engine.JobSync}, messages.Leading, zab.PhaseBroadcast, false},
		"leader":                  {engine.Job{Name: engine.JobSyncLearner, Learner: 2}, messages.Leading, zab.PhaseBroadcast, true},
		"leader between terms":    {engine.Job{Name: engine.JobSyncLearner, Learner: 2}, messages.Looking, zab.PhaseElection, true},
		"leader that now follows": {engine.Job{Name: engine.JobSyncLearner, Learner: 2}, messages.Following, zab.PhaseBroadcast, false},
		"removed member":          {engine.Job{Name: engine.JobSyncLearner, Learner: 3}, messages.Leading, zab.PhaseBroadcast, false},
	} {
		env := &feature.Env{Runtime: &engine.Runtime{Metrics: &engine.Metrics{}}, Board: &cluster.StatusBoard{}}
		env.Board.PutPeer(cluster.PeerStatus{ID: 1, State: c.state, Members: messages.Membership{Members: []messages.Member{{ID: 1}, {ID: 2}}}})
		env.Board.PutPhase(c.phase)
		parts := monitor.StartJobs(env)
		env.Runtime.Metrics.Jobs.Report(c.job, errors.New("input/output error"))
		found := parts.Findings()
		shown := len(found) == 1 && found[0].KeepsOut == c.job.Learner && strings.HasSuffix(found[0].Text, "input/output error")
		if shown != c.shown || (!shown && found != nil) {
			t.Errorf("%s: %+v", name, found)
		}
		env.Runtime.Metrics.Jobs.Report(c.job, nil)
		if found := parts.Findings(); found != nil {
			t.Errorf("%s, after a success: %+v", name, found)
		}
	}
}
