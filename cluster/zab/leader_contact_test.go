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

// The last contact with a quorum is that of its slowest member, and only learners that are up to date count.
func TestLastQuorumContact(t *testing.T) {
	r := newTermOf(t, testLimits, leaderMembers(t, membership(0, 1, 2, 3, 4, 5), messages.Membership{}), 0, 0, 0)
	r.establish(2, 3)
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 4}})
	want := r.now + 100
	for i, id := range []messages.ServerID{2, 3, 4} {
		r.l.Heard(id, want+int64(100*i))
	}
	r.tick(500)
	if got := r.l.lastQuorumContact(); got != want {
		t.Errorf("the last contact is at %d, want %d", got, want)
	}
}

// A leader that has kept its clients and loses its learners during the synchronization keeps the clients for the next election.
func TestLeaderInPlaceWithoutLearnersKeepsItsPipeline(t *testing.T) {
	r := newTerm(t)
	r.l.startBehind(1)
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 2}})
	if step := r.l.establishing.step; step != awaitingHistories {
		t.Fatalf("the leader is at step %v", step)
	}
	r.l.LearnerGone(2)
	r.tick(inPlaceWaitMs)
	if r.l.ended {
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
