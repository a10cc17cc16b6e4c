package zab

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A leader must know that it still leads. Heartbeats are numbered; a learner's answer says which one it has seen. A
// quorum's answers to a heartbeat that began after a sync had come prove that no other leader was established before
// the sync, so the state that it sees is the newest (the "read index" of other protocols).
//
// Leases would save the round trip, but depend on clocks. The scenarios leader/read_* state what a sync and a linearizable read wait for,
// and why waiting requests are checked again after a reconfiguration.

// syncQueue holds syncs until such a proof. One round is under way at a time, and all syncs that come meanwhile share
// the next one.
type syncQueue struct {
	beat    uint64 // of the latest heartbeat
	waiting []pendingSync
	round   checkpoint // the heartbeat that answers waiting; zero if none is in progress
	next    []pendingSync

	rejections, nextRejections []messages.Completion // these wait for the same rounds as waiting and next; see leader_rejections.go
	unannounced                int                   // the number of rejections since the last proposal
}

// pendingSync is a request that waits for a round.
type pendingSync struct {
	messages.SyncRequest
	// answered is true if the request was told to wait for an open offer. If no follower logs that offer, the round lifts the condition.
	answered bool
}

// Syncs takes syncs in their place among the proposals.
func (l *Leader) Syncs(m *messages.SyncRequests, now int64) {
	if !l.Active() {
		return
	}
	q := &l.syncs
	to := &q.waiting
	if q.round.beat != 0 {
		to = &q.next
	}
	var answers []messages.Completion
	for _, w := range m.Items {
		if w.After == 0 {
			w.After = l.committed
		}
		paired := l.offers.paired(w.Server)
		if paired {
			after := max(w.After, l.offers.offeredToOthers(w.Server))
			answers = append(answers, messages.Completion{Origin: w.Server, Ticket: w.Ticket, After: after})
			if after <= max(w.After, l.committed) {
				continue
			}
		}
		*to = append(*to, pendingSync{SyncRequest: w, answered: paired})
	}
	if len(answers) > 0 {
		l.complete(answers)
	}
	if q.round.beat == 0 && len(q.waiting) > 0 {
		l.startRound(now)
	}
}

// startRound sends the heartbeat for the waiting syncs and rejections.
func (l *Leader) startRound(now int64) {
	l.syncs.round = l.checkpoint(now)
	l.proved()
}

// checkpoint sends a heartbeat whose replies confirm this leader.
func (l *Leader) checkpoint(now int64) checkpoint {
	return checkpoint{beat: l.beat(now), offered: l.offers.highest}
}

// confirmed reports whether this server still led at a checkpoint, and has committed all that clients may have seen by then.
func (l *Leader) confirmed(c checkpoint) bool {
	return l.quorum(func(s *learnerState) bool { return s.phase == learnerUp && s.beat >= c.beat }) && l.offers.settled(c)
}

// beat sends a heartbeat to all learners and returns its number.
func (l *Leader) beat(now int64) uint64 {
	l.syncs.beat++
	l.pinged = now
	l.pings.sent(l.syncs.beat, now)
	l.each(func(s *learnerState) {
		l.send(ToLearner, s.id, &messages.Ping{Beat: l.syncs.beat, Heard: l.confirmedBeat(s), Last: l.committed})
	})
	return l.syncs.beat
}

// Pong takes the answer to a heartbeat.
func (l *Leader) Pong(m *messages.Pong, now int64) {
	s := l.learners[m.Server]
	if s == nil {
		return
	}
	s.heard = now
	s.beat = max(s.beat, m.Beat)
	s.pongs.arrived(s.beat, now)
	s.spaceReported(m.DiskFull)
	l.measureRoundTrip(s, m, now)
	l.countReplies(now)
}

// countReplies acts on the replies to heartbeats. It must be called whenever a reply arrives or the quorum changes.
func (l *Leader) countReplies(now int64) {
	l.offers.releaseRevalidations()
	l.proved()
	l.left(now)
	l.checkArrival(now)
	l.checkSpace()
	if q := &l.syncs; q.round.beat == 0 && len(q.next)+len(q.nextRejections) > 0 {
		q.waiting, q.next, q.rejections, q.nextRejections = q.next, nil, q.nextRejections, nil
		l.startRound(now)
	}
}

// checkSpace has prep reject writes while the followers with free space are no quorum. Otherwise those writes would wait indefinitely.
// The message is repeated, because this server's own log also reports to prep, and the latest report counts.
func (l *Leader) checkSpace() {
	noSpace := l.Active() && !l.quorum(func(s *learnerState) bool { return l.inSync(s) && !s.full }) && l.quorum(l.inSync)
	if noSpace || l.noSpace {
		l.send(ToPrep, 0, &messages.DiskSpace{Full: noSpace || l.health.full})
	}
	l.noSpace = noSpace
}

// proved answers the syncs of the round under way when a quorum has answered its heartbeat.
func (l *Leader) proved() {
	q := &l.syncs
	if q.round.beat == 0 || !l.confirmed(q.round) {
		return
	}
	seen := l.offers.seen(q.round)
	answers := q.rejections
	for _, w := range q.waiting {
		if !w.answered || seen < q.round.offered {
			answers = append(answers, messages.Completion{Origin: w.Server, Ticket: w.Ticket, After: max(w.After, seen)})
		}
	}
	q.round = checkpoint{}
	q.waiting, q.rejections = nil, nil
	l.complete(answers)
}

// complete sends completions to the servers whose clients wait for them, in as few messages as possible: a thousand reads may share a
// round.
func (l *Leader) complete(items []messages.Completion) {
	byServer := map[messages.ServerID][]messages.Completion{}
	for _, c := range items {
		byServer[c.Origin] = append(byServer[c.Origin], c)
	}
	for _, server := range slices.Sorted(maps.Keys(byServer)) {
		if server == 0 {
			l.send(ToCommit, 0, &messages.Completions{Items: byServer[0]})
			continue
		}
		for part := range messages.Batches(byServer[server], (*messages.Completion).Size) {
			l.Answers(&messages.RemoteCompletions{Server: server, Items: part})
		}
	}
}

// Heard notes that a learner has sent something.
func (l *Leader) Heard(server messages.ServerID, now int64) {
	if s := l.learners[server]; s != nil {
		s.heard = now
	}
}

// HeardWithin tells whether a learner is connected and has sent something within so many milliseconds.
func (l *Leader) HeardWithin(server messages.ServerID, now, within int64) bool {
	s := l.learners[server]
	return s != nil && now-s.heard <= within
}

// quorumGrace is how long a leader whose learners' links have broken waits for them to come back, in milliseconds.
const quorumGrace = 200

// Tick checks all timeouts. It must be called several times per tickTime.
func (l *Leader) Tick(now int64) {
	if l.ended {
		return
	}
	elapsed := now - l.ticked
	if l.Active() {
		if elapsed > l.limits.SyncLimit {
			l.endWith(EndedCutOff, "this server was stalled for %d ms, longer than syncLimit: another server is probably the leader by now", elapsed)
			return
		}
		l.checkQuorum(now)
		l.left(now)
		l.checkArrival(now)
		l.checkTransfer(now)
	}
	l.ticked = now
	l.quorumHeard = l.lastQuorumContact()
	if l.establishing != nil {
		l.establishing.tick(now)
	}
	l.checkLearners(now)
	l.health.check(elapsed, now)
	l.finishTransfer()
	l.pings.update(l)
	if now >= l.nextPing() && !l.ended {
		l.beat(now)
	}
}

// checkQuorum ends the leader when no quorum is heard. A link that is there and silent has had all of syncLimit; one
// that has broken gets a moment to come back.
func (l *Leader) checkQuorum(now int64) {
	alive := func(s *learnerState) bool { return s.phase == learnerUp && now-s.heard <= l.limits.SyncLimit }
	if l.quorum(alive) {
		l.lost = 0
		return
	}
	if l.lost == 0 {
		l.lost = now
	}
	if l.quorum(func(s *learnerState) bool { return s.phase == learnerUp }) {
		l.endWith(EndedCutOff, "no response from a quorum for %d ms (syncLimit)", l.limits.SyncLimit)
		return
	}
	if now-l.lost >= quorumGrace {
		l.end("lost the connections to a quorum")
	}
}

// lastQuorumContact returns the latest time at which a quorum is known to have followed this leader.
// Each tick records the result, because silent learners are dropped before the term ends.
func (l *Leader) lastQuorumContact() int64 {
	latest := max(l.began, l.quorumHeard)
	if l.isQuorumAlone() {
		return max(latest, l.ticked)
	}
	for _, candidate := range l.learners {
		if candidate.heard > latest && l.quorum(func(s *learnerState) bool { return s.phase == learnerUp && s.heard >= candidate.heard }) {
			latest = candidate.heard
		}
	}
	return min(latest, l.ticked) // after a stall, the messages that were just read are old
}

// checkLearners drops learners that are silent, don't get synchronised, or don't acknowledge. A follower with a full disk only has to
// keep up with the commits, and one whose slow disk is no worse than the others' may take any time.
func (l *Leader) checkLearners(now int64) {
	l.each(func(s *learnerState) {
		keepsUp := s.acked >= l.proposed || (s.full && s.acked >= l.committed)
		// The disks are compared here, because a report since the last tick may have shown that the fault is shared.
		if keepsUp || s.observer || s.phase != learnerUp || l.health.isShared(&s.disk.waits) {
			s.moved = now
		}
		reason := ""
		switch {
		case s.phase == learnerUp && now-s.heard > l.limits.SyncLimit:
			reason = "it has been silent for longer than syncLimit"
		case s.phase == learnerUp && now-s.moved > l.limits.SyncLimit:
			reason = "it has not acknowledged a proposal for longer than syncLimit"
		case s.phase != learnerUp && now-s.heard > l.limits.InitLimit+s.sync.grace:
			reason = "it has been silent for longer than initLimit"
		default:
			return
		}
		l.drop(s, reason)
	})
}

// Status lists the learners and what they wait for. HeardUs is in milliseconds here.
func (l *Leader) Status() (s LeaderStatus) {
	l.each(func(x *learnerState) {
		acked := x.acked
		if x.observer && x.phase == learnerUp { // it acknowledges nothing, and is sent each transaction when that commits
			acked = l.committed
		}
		s.Learners = append(s.Learners, LearnerStatus{
			ID: x.id, Observer: x.observer, Synced: l.inSync(x), Acked: acked, HeardUs: x.heard, DiskFull: x.full,
			Address: l.remotes[x.id], List: x.list,
		})
	})
	s.PendingSyncs = len(l.syncs.waiting) + len(l.syncs.next)
	s.Proposed, s.Committed, s.Durable = l.proposed, l.committed, l.durable
	return s
}
