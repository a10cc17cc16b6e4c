package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Members compare the digests of their trees when a learner synchronizes, and periodically afterwards. A digest query is sent in order
// with the commits, so leader and learner take their digests at the same zxid without pausing the pipeline. The learner compares the
// two digests and stops serving if they differ. If a quorum agrees on a digest other than the leader's, the leader's tree is considered
// wrong.
//
// Digests exclude /zookeeper/config, which each ZooKeeper server writes independently. A leader or learner that has stopped retries with a
// tree reloaded from disk, but never overwrites its data, because only an operator knows which data is correct. Scenarios: leader/digest_*,
// learner_actor/digest.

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

	// leaderDigests is the leader's side of the comparisons.
	leaderDigests struct {
		leader    *Leader
		own       messages.TreeDigest
		compared  int64                                     // when the last periodic comparison started
		due       bool                                      // the next one waits for the commit of the open offers, and no further offer is sent
		awaited   map[messages.ServerID]messages.Zxid       // the zxid at which each learner awaits the leader's digest
		differing map[messages.ServerID]messages.TreeDigest // the last mismatching digest that each learner reported
	}
)

const digestRemedy = "compare the output of the hash command on all members; on the member with the wrong data, stop the server, move " +
	"the troupe directory out of its dataDir and dataLogDir, and restart it"

// sendTo arranges for a learner that starts to synchronize to receive the leader's digest at the last zxid of the synchronization.
func (d *leaderDigests) sendTo(s *learnerState) {
	l := d.leader
	if l.roster.LeaderIdentity == nil {
		return
	}
	d.awaited[s.id] = l.committed
	if d.own.Zxid == l.committed {
		d.ownReported(d.own)
	} else {
		l.send(ToCommit, 0, digestQuery{})
	}
}

// compare starts the periodic comparison when it is due.
func (d *leaderDigests) compare(now int64) {
	l := d.leader
	if l.roster.LeaderIdentity == nil || !l.Active() || now-d.compared < digestInterval {
		return
	}
	d.due = l.offers.highest > l.committed
	if d.due {
		return
	}
	d.compared = now
	l.each(func(s *learnerState) {
		if s.phase == learnerUp {
			d.awaited[s.id] = l.committed
			l.send(ToLearner, s.id, &messages.DigestQuery{})
		}
	})
	if len(d.awaited) > 0 {
		l.send(ToCommit, 0, digestQuery{})
	}
}

// ownReported forwards this server's digest to the learners that are waiting for it.
func (d *leaderDigests) ownReported(digest messages.TreeDigest) {
	l := d.leader
	d.own = digest
	l.each(func(s *learnerState) {
		if at, waits := d.awaited[s.id]; waits && at == digest.Zxid {
			delete(d.awaited, s.id)
			l.send(ToLearner, s.id, &digest)
		}
	})
}

// learnerDiffers handles the digest of a learner whose tree differs from the leader's.
func (d *leaderDigests) learnerDiffers(server messages.ServerID, digest messages.TreeDigest) {
	l := d.leader
	s := l.learners[server]
	if s == nil || l.ended {
		return
	}
	if l.counts(s) {
		d.differing[server] = digest
	}
	l.drop(s, fmt.Sprintf("tree digest mismatch: server %d has %016x at %v, which differs from the leader's", server, digest.Sum, digest.Zxid))
	if l.rules[0].Quorum(func(id messages.ServerID) bool { return d.differing[id] == digest }) {
		reason := fmt.Sprintf("tree digest mismatch: a quorum has %016x at %v, but server %d has a different tree; %s",
			digest.Sum, digest.Zxid, l.self, digestRemedy)
		l.send(ToPeer, 0, &TreeDiffers{Reason: reason, Outvoted: true})
		l.end("%s", reason)
	}
}
