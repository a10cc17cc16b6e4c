package zab

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A follower is paired with the leader if the two are a quorum by themselves, as with three voters, and both have followerCommit. Its
// clients then wait for one round trip instead of two. No rule in this file depends on a clock.
//
//	leader                       paired follower
//	                           ← Requests
//	Propose →
//	Offer →                                    after the leader's fsync
//	                           ← Ack           after the follower's fsync; it then commits up to the lower of this Ack and the Offer
//	Commit →
//
// # Why that is safe
//
// Writes. Both servers have logged the transaction in this term, so before they promised a later epoch. Every later leader needs the
// promise of one of them, and therefore has the transaction. That is the usual commit rule; only the server that evaluates it differs.
//
// Syncs, linearizable reads and rejections need proof that no later leader was established before the client sent the request. The
// follower has forwarded the request in this term, and the leader receives it in this term, so neither had promised a later epoch by then.
// That is the proof, and it needs no heartbeat. A reconnect's move (session_moves.go) precedes its answer, so a quorum has it. The
// follower reports its touches before it answers a sync, as a heartbeat would have made it do (server/client/lease.go).
//
// # The leader is not the first to know
//
// An offer is open while it is after the leader's field committed. A client may have seen any transaction up to an open offer. A follower
// sends its Ack before it commits, and its link keeps the order. Its reply to a later heartbeat thus shows that the leader has committed
// all that this follower has. These uses of committed must account for open offers:
//
//   - Linearizable reads, reconnects and backups wait until the offers that were open at their arrival are settled (see settled).
//   - A session may exist although the leader's tree lacks it (see revalidate).
//   - Custom stages read the leader's tree, so a learner's requests reach them after its earlier Acks (stage.MemberRequests).
//   - A synchronization truncates a learner's log to committed, and lets a repaired or new directory vote (see admit).
//   - Digests are compared at committed, which no follower may have passed. Offers pause for that (leader_digest.go).
//   - Rejections must precede the commit of later writes, so a follower gets its own before each offer (see send).
//
// The other uses stay as they are:
//
//   - Syncs and rejections wait for the last proposal. A transfer and a restore wait until that is committed, so no offer is open.
//   - Commit, Inform and the window need transactions that are certainly committed.
//   - Ping.Last, the limits on lag and stalls, rest and the status measure the leader's progress, and count an open offer as a proposal.
//   - Revalidated.After has no reader. The reconnect's barrier decides what its client sees.
//   - A follower with a full disk acknowledges what it has applied. It has applied an offered transaction only if it has logged it.
//
// A read without a sync on the leader can therefore miss a write that another session has seen, as on any follower. If a follower with an
// open offer is down and no other can log, the offer cannot be settled, and linearizable reads and reconnects must wait. With forceSync=no,
// a power failure can shorten a log that looks intact. A linearizable read can then miss the write until that is committed again.
// Scenarios: leader/offers_*, learner/offers, learner_actor/offers.

// leaderOffers is the leader's side of these rules.
type leaderOffers struct {
	leader *Leader
	// latest holds each server's last offer. It outlives the learner's link, and the learner may return with other files or settings.
	latest  map[messages.ServerID]messages.Zxid
	highest messages.Zxid // of all offers in this term
	proven  messages.Zxid // an offered transaction that a returning follower has logged
	held    []heldRevalidation
}

// checkpoint is a heartbeat, and the highest offer that precedes it.
type checkpoint struct {
	beat    uint64
	offered messages.Zxid
}

// heldRevalidation is a reconnect that waits until the offer of its session's creation is settled.
type heldRevalidation struct {
	checkpoint
	request *messages.Revalidate
}

func (o *leaderOffers) enabled() bool {
	return o.leader.features.own&messages.FeatureFollowerCommit != 0
}

// paired reports whether a server is paired with this leader. During a reconfiguration none is, because two quorums count.
func (o *leaderOffers) paired(id messages.ServerID) bool {
	l := o.leader
	if !o.enabled() || !l.Active() || l.change != nil {
		return false
	}
	s := l.learners[id]
	if s == nil || s.observer || s.phase != learnerUp || s.reported&messages.FeatureFollowerCommit == 0 {
		return false
	}
	return l.quorum(func(other *learnerState) bool { return other == s })
}

// send offers the paired followers what this server has logged.
func (o *leaderOffers) send() {
	l := o.leader
	if !o.enabled() || l.durable <= max(l.committed, o.highest) || l.digests.due || o.voterIsFull() {
		return
	}
	offer := &messages.Offer{Zxid: l.durable}
	l.each(func(s *learnerState) {
		if !o.paired(s.id) {
			return
		}
		// Only this follower's rejections have their proof. The others still wait for a quorum.
		l.releaseRejections(func(c messages.Completion) bool { return c.Origin == s.id && c.After < offer.Zxid })
		o.latest[s.id] = offer.Zxid
		o.highest = offer.Zxid
		l.send(ToLearner, s.id, offer)
	})
}

// voterIsFull reports whether a connected voter cannot log. If the follower that has an open offer then lost its log, no server could
// settle that offer, and the follower could not be repaired.
func (o *leaderOffers) voterIsFull() bool {
	l := o.leader
	for _, s := range l.learners { // iteration order does not matter
		if (s.full || s.observer) && l.voter(s.id) {
			return true
		}
	}
	return false
}

// offeredToOthers returns the last transaction that clients of other followers may have seen through an offer.
func (o *leaderOffers) offeredToOthers(id messages.ServerID) (highest messages.Zxid) {
	for other, zxid := range o.latest { // iteration order does not matter
		if other != id {
			highest = max(highest, zxid)
		}
	}
	return highest
}

// settled reports whether the leader has committed all that clients may have seen before a checkpoint. Waiting for the commit of the
// offer alone would not end if no follower can log it.
func (o *leaderOffers) settled(c checkpoint) bool {
	l := o.leader
	if c.offered <= l.committed {
		return true
	}
	for id, zxid := range o.latest { // iteration order does not matter
		s := l.learners[id]
		replied := s != nil && s.phase == learnerUp && s.beat >= c.beat
		if zxid > l.committed && !replied {
			return false
		}
	}
	return true
}

// seen returns the last transaction that clients may have seen through an offer before a settled checkpoint.
func (o *leaderOffers) seen(c checkpoint) messages.Zxid { return min(c.offered, o.leader.committed) }

// revalidate sends a reconnect to the session tracker. It passes the commit and final stages, so that the tracker knows every session that
// a client may know of.
func (o *leaderOffers) revalidate(m *messages.Revalidate) {
	l := o.leader
	for i := range l.outstanding {
		h := &l.outstanding[i].Header
		if h.Zxid > o.highest {
			break
		}
		if h.Op == messages.OpCreateSession && h.Session == m.Session {
			o.held = append(o.held, heldRevalidation{checkpoint{beat: l.syncs.beat + 1, offered: h.Zxid}, m})
			return
		}
	}
	l.send(ToCommit, 0, m)
}

// releaseRevalidations must be called whenever an offer may have been settled.
func (o *leaderOffers) releaseRevalidations() {
	o.held = slices.DeleteFunc(o.held, func(h heldRevalidation) bool {
		settled := o.settled(h.checkpoint)
		if settled {
			o.leader.send(ToCommit, 0, h.request)
		}
		return settled
	})
}

// advanced continues with what has waited for the commit of an offer.
func (o *leaderOffers) advanced(now int64) {
	l := o.leader
	o.releaseRevalidations()
	l.completeConfirmations()
	if l.syncs.round.beat != 0 {
		l.countReplies(now)
	}
	if l.digests.due {
		l.digests.compare(now)
		o.send()
	}
}

// admit reports whether a learner that has promised may be synchronized, and otherwise drops it. Its Ack for an open offer may have been
// lost with its previous link.
//
// If its log is intact, the promise replaces that Ack: the log is durable, and the follower has committed nothing after its end. Otherwise
// the follower may have answered a write that only this server still has, and must not regain its vote until the other voters have
// committed the offer. Ending the term would not shorten that wait, because the next term would need the same voters.
//
// A learner that follows in memory confirms nothing, but it may join if its history ends before the open offers. A release without offers
// reports an epoch in that case even if its log is damaged.
func (o *leaderOffers) admit(s *learnerState, m *messages.EpochAck, now int64) bool {
	l := o.leader
	offered := o.latest[s.id]
	if offered <= l.committed {
		return true
	}
	intact := !s.isNew && m.CurrentEpoch == l.epoch && m.Last <= l.proposed
	if s.observer {
		intact = intact && m.Last <= l.committed && s.reported&messages.FeatureFollowerCommit != 0
	}
	if !intact {
		l.drop(s, fmt.Sprintf("it may have answered writes up to %v, which its log cannot confirm (followerCommit); it can rejoin once "+
			"another voter has logged them, so check the disks of the other voters", offered))
		return false
	}
	delete(o.latest, s.id)
	o.proven = max(o.proven, min(offered, m.Last))
	l.advance(now)
	return true
}

// learnerOffers is the follower's side of these rules.
type learnerOffers struct {
	offered messages.Zxid // by the leader
	durable messages.Zxid // on this server, whose log has sent the leader its Ack
}

// offer handles the leader's Offer, and returns the proposals that are committed now.
func (l *Learner) offer(upTo messages.Zxid) ([]messages.Proposal, error) {
	l.offers.offered = upTo
	return l.commitOffered()
}

// acknowledged handles the Ack of this server's log, and returns the proposals that are committed now.
func (l *Learner) acknowledged(upTo messages.Zxid) ([]messages.Proposal, error) {
	l.offers.durable = max(l.offers.durable, upTo)
	return l.commitOffered()
}

func (l *Learner) commitOffered() ([]messages.Proposal, error) {
	upTo := min(l.offers.offered, l.offers.durable)
	if upTo <= l.applied {
		return nil, nil
	}
	return l.Commit(upTo)
}
