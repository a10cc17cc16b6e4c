package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Clients of a leader that is cut off wait from its last contact with a quorum, also after it has dropped the silent learners.
func TestLastQuorumContactOutlastsTheLearners(t *testing.T) {
	r := newTerm(t)
	r.establish(2, 3)
	heard := r.now
	r.tick(1000)
	r.l.LearnerGone(2)
	r.l.LearnerGone(3)
	r.tick(100)
	if got := r.l.lastQuorumContact(); got != heard {
		t.Errorf("the last contact is at %d, want %d", got, heard)
	}
}

// A leader that has kept its clients and loses its learners during the synchronization keeps the clients for the next election.
func TestLeaderInPlaceWithoutLearnersKeepsItsPipeline(t *testing.T) {
	r := newTerm(t)
	r.l.startBehind(1)
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 2}})
	if r.l.phase != leaderSynchronise {
		t.Fatalf("the leader is in phase %v", r.l.phase)
	}
	r.l.LearnerGone(2)
	if r.tick(inPlaceWaitMs); r.l.needsRestart {
		t.Errorf("the leader gives up its pipeline: %s", r.l.reason)
	}
}

func TestDesertedLeaderInPlaceEndsBeforeInitLimit(t *testing.T) {
	r := newTerm(t)
	r.l.startBehind(r.l.last)
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 2}})
	r.l.LearnerGone(2)
	r.tick(100)
	if reason, ended := r.l.Ended(); ended {
		t.Fatalf("the learner has no time to return: %s", reason)
	}
	r.tick(testLimits.EpochWait + 1)
	if _, ended := r.l.Ended(); !ended {
		t.Error("the term continues without a quorum")
	}
}
