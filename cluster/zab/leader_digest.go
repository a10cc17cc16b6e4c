package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Members compare the digests of their trees when a learner synchronizes, and periodically afterwards. A digest query is sent in order
// with the commits, so leader and learner take their digests at the same zxid without pausing the pipeline. The learner compares the
// two digests and stops serving if they differ. If a quorum agrees on a digest other than the leader's, the leader's tree is considered
// wrong.

// digestInterval is the time between two comparisons, in milliseconds.
const digestInterval = 5000

type (
	// TreeDiffers reports to the peer that this server's tree differs from that of other members. This message also ends the role.
	TreeDiffers struct {
		Generation int
		Reason     string
		Outvoted   bool // a quorum agrees on a different tree, so this server must not lead again
		Standalone bool // the difference is in transactions that this server committed standalone
	}

	// digestQuery asks this server's pipeline for the tree digest after all committed transactions.
	digestQuery struct{}

	// leaderDigests is the state of the comparisons.
	leaderDigests struct {
		own       messages.TreeDigest
		compared  int64                                     // when the last periodic comparison started
		awaited   map[messages.ServerID]messages.Zxid       // the zxid at which each learner awaits the leader's digest
		differing map[messages.ServerID]messages.TreeDigest // the last mismatching digest that each learner reported
	}
)

const digestRemedy = "compare the output of the hash command on all members; on the member with the wrong data, stop the server, move " +
	"the troupe directory out of its dataDir and dataLogDir, and restart it"

// sendDigest arranges for a learner that starts to synchronize to receive the leader's digest at the last zxid of the synchronization.
func (l *Leader) sendDigest(s *learnerState) {
	if s.credentials == nil {
		return
	}
	l.digests.awaited[s.id] = l.committed
	if own := l.digests.own; own.Zxid == l.committed {
		l.ownDigest(own)
	} else {
		l.send(ToCommit, 0, digestQuery{})
	}
}

// compareDigests starts the periodic comparison when it is due.
func (l *Leader) compareDigests(now int64) {
	if !l.Active() || now-l.digests.compared < digestInterval {
		return
	}
	l.digests.compared = now
	l.each(func(s *learnerState) {
		if s.credentials != nil && s.phase == learnerUp {
			l.digests.awaited[s.id] = l.committed
			l.send(ToLearner, s.id, &messages.DigestQuery{})
		}
	})
	if len(l.digests.awaited) > 0 {
		l.send(ToCommit, 0, digestQuery{})
	}
}

// ownDigest forwards this server's digest to the learners that are waiting for it.
func (l *Leader) ownDigest(d messages.TreeDigest) {
	l.digests.own = d
	l.each(func(s *learnerState) {
		if at, waits := l.digests.awaited[s.id]; waits && at == d.Zxid {
			delete(l.digests.awaited, s.id)
			l.send(ToLearner, s.id, &d)
		}
	})
}

// learnerDiffers handles the digest of a learner whose tree differs from the leader's.
func (l *Leader) learnerDiffers(server messages.ServerID, d messages.TreeDigest) {
	s := l.learners[server]
	if s == nil || l.ended {
		return
	}
	if l.counts(s) {
		l.digests.differing[server] = d
	}
	l.drop(s, fmt.Sprintf("tree digest mismatch: server %d has %016x at %v, which differs from the leader's", server, d.Sum, d.Zxid))
	if l.rules[0].Quorum(func(id messages.ServerID) bool { return l.digests.differing[id] == d }) {
		reason := fmt.Sprintf("tree digest mismatch: a quorum has %016x at %v, but server %d has a different tree; %s",
			d.Sum, d.Zxid, l.self, digestRemedy)
		l.send(ToPeer, 0, &TreeDiffers{Reason: reason, Outvoted: true})
		l.end("%s", reason)
	}
}
