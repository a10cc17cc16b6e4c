package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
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
