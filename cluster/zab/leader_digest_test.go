package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

func TestDigestsAreComparedPeriodically(t *testing.T) {
	rules := []quorum.Rule{quorum.NewMajority([]messages.ServerID{1, 2, 3, 4, 5})}
	r := newTermOf(t, LeaderMembers{Rules: rules, Identity: &LeaderIdentity{}}, 0, 0, 0)
	r.said()
	r.l.phase = leaderBroadcasts
	for id := messages.ServerID(2); id <= 5; id++ {
		r.l.learners[id] = &learnerState{id: id, phase: learnerUp}
		if id != 5 { // it runs a release without identities
			r.l.learners[id].credentials = &messages.Credentials{Server: id}
		}
	}
	r.l.compareDigests(r.now + digestInterval - 1)
	r.expect()
	r.l.compareDigests(r.now + digestInterval)
	r.expect("2: DigestQuery", "3: DigestQuery", "4: DigestQuery", "commit: digestQuery")
	r.l.ownDigest(messages.TreeDigest{Sum: 1})
	r.expect("2: TreeDigest", "3: TreeDigest", "4: TreeDigest")

	other := messages.TreeDigest{Sum: 2}
	r.l.learnerDiffers(2, other)
	r.l.learnerDiffers(3, other)
	r.expect("2: DropLearner", "3: DropLearner")
	r.l.learnerDiffers(4, other)
	r.expect("4: DropLearner", "peer: TreeDiffers", "peer: RoleEnded")
}
