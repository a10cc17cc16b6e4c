package status

import (
	"time"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/server/feature/takeover"
)

// Following is the state of a server that follows a ZooKeeper ensemble before a takeover.
type Following struct {
	takeover.Following
	PhaseSeconds  int64 `json:"phase_seconds"`  // time in the current phase
	BehindSeconds int64 `json:"behind_seconds"` // time since the server last had all of the leader's proposals; 0 if it has them
}

// followTrail tracks when a server entered its current phase and when it was last in sync with ZooKeeper.
type followTrail struct {
	phase    zookeeper.Phase
	sinceUs  int64 // start of the phase, in monotonic microseconds
	inSyncUs int64
}

// sample records the current state.
func (t *followTrail) sample(now int64, s *zookeeper.Status) {
	if s == nil {
		*t = followTrail{}
		return
	}
	if s.Phase != t.phase {
		t.phase, t.sinceUs = s.Phase, now
		if t.inSyncUs == 0 {
			t.inSyncUs = now
		}
	}
	if s.Phase == zookeeper.PhaseFollowing && s.Behind() == 0 {
		t.inSyncUs = now
	}
}

// following returns the state to report, or nil if the server does not follow ZooKeeper or has taken over.
func (t *followTrail) following(now int64, s *zookeeper.Status) *Following {
	if s == nil || s.Phase == zookeeper.PhaseTakenOver {
		return nil
	}
	t.sample(now, s)
	return &Following{
		Following: *takeover.FollowingOf(s), PhaseSeconds: (now - t.sinceUs) / time.Second.Microseconds(),
		BehindSeconds: (now - t.inSyncUs) / time.Second.Microseconds(),
	}
}
