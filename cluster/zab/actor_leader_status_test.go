package zab

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// lastStatus records the status that a leader reported most recently.
type lastStatus struct {
	phase  Phase
	leader LeaderStatus
}

func (s *lastStatus) PutPhase(p Phase)         { s.phase = p }
func (s *lastStatus) PutLeader(l LeaderStatus) { s.leader = l }

// The leader must report its status without waiting for the next tick. Otherwise troupe status and members.leaveAtStop would treat a
// member that already serves as not in sync.
func TestLeaderReportsStatusBeforeAMemberServes(t *testing.T) {
	for name, send := range map[string]LeaderSend{
		"the leader": {To: ToPeer, Msg: &LeaderActive{}},
		"a learner":  {To: ToLearner, Server: 2, Msg: &LearnerReady{}},
	} {
		term, status := newTerm(t), &lastStatus{}
		term.establish(2)
		env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Status: status}
		leader := &leaderActor{env: env, core: term.l, links: &stage.Links{}}
		leader.deliver(&manualContext{}, send)
		if learners := status.leader.Learners; status.phase != PhaseBroadcast || len(learners) == 0 || !learners[0].Synced {
			t.Errorf("%s serves while the status is %+v", name, *status)
		}
	}
}

// A failure in an earlier role must not be reported as the cause of a later outage.
func TestEstablishedRoleClearsTheFailuresOfTheOtherRole(t *testing.T) {
	env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Status: noStatus{}}
	jobs, failure := &env.Runtime.Metrics.Jobs, errors.New("input/output error")
	asLearner, asLeader := engine.Job{Name: engine.JobSync}, engine.Job{Name: engine.JobSyncLearner, Learner: 2}
	jobs.Report(asLearner, failure)
	jobs.Report(asLeader, failure)

	term := newTerm(t)
	term.establish(2)
	(&leaderActor{env: env, core: term.l}).publishStatus()
	if jobs.Failure(asLearner) != nil || jobs.Failure(asLeader) == nil {
		t.Errorf("a leader has the failures %v and %v", jobs.Failure(asLearner), jobs.Failure(asLeader))
	}
	learner := &learnerActor{env: env}
	learner.start.InPlace = new(stage.Links)
	learner.active(&manualContext{}, &messages.UpToDate{})
	if err := jobs.Failure(asLeader); err != nil {
		t.Errorf("a learner has the failure %v", err)
	}
}
