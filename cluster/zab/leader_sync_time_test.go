package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/persistence"
)

// A leader without a quorum waits for a follower as long as its synchronization advances, and longer if the snapshot is large.
func TestInitLimitCountsTimeWithoutProgress(t *testing.T) {
	for name, c := range map[string]struct {
		snapshotBytes  int64
		advances, ends int64 // seconds
		silent         bool  // the follower does not even reply to heartbeats
	}{
		"no progress":               {ends: 13},
		"progress for five minutes": {advances: 300, ends: 311},
		"a large snapshot":          {snapshotBytes: 5e9, advances: 60, ends: 271},
		"silent while indexing":     {snapshotBytes: 5e9, advances: 60, ends: 271, silent: true},
	} {
		r := newTerm(t, 3, 0, 0, 0)
		r.info(2, 0)
		r.saved(persistence.AcceptedEpochFile)
		r.promise(2, 0, 0)
		r.saved(persistence.CurrentEpochFile)
		r.l.syncPlanned(2, c.snapshotBytes)
		second := int64(0)
		for ; r.l.phase != leaderEnded && second < 1000; r.l.Tick(r.now) {
			second++
			r.now += 1000
			if second <= c.advances {
				r.l.syncAdvanced(2, r.now)
			}
			if second <= c.advances || !c.silent {
				r.l.Heard(2, r.now)
			}
		}
		if second != c.ends {
			t.Errorf("%s: the leader gave up after %d s, want %d s", name, second, c.ends)
		}
	}
}
