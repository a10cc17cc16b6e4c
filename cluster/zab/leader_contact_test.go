package zab

import "testing"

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
