package status

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// Busy time alone does not identify a bottleneck: one client that writes in a loop keeps a fast disk busy. Neither does a mailbox,
// because stages empty theirs into queues of their own. The rules therefore use the delay that each part adds to a request.
const (
	// A delay of slowDelay is too long if it occurs at least minDelays times in the window. One pause of the process is not enough.
	slowDelay = 20 * time.Millisecond
	minDelays = 3
	// Shorter delays count if they occupy the part for occupiedShare of the time: busyCall for calls into a stage, and busyDelay for
	// fsyncs and for items that a stage holds.
	occupiedShare       = 0.5
	busyCall, busyDelay = 2 * time.Millisecond, 10 * time.Millisecond
	// A loop is saturated if it is busy for saturatedShare of the time, and requests take at least saturatedLatency.
	saturatedShare   = 0.85
	saturatedLatency = time.Millisecond
	// pausedShare is the share of the time from which pauses of the process are the bottleneck.
	pausedShare = 0.2
	// consumerLagSeconds is the lag from which a durable consumer is behind.
	consumerLagSeconds = 2
)

// rank orders the suspects. An effect ranks below its possible causes.
type rank int

const (
	rankBackground rank = iota // no client waits for it
	rankLimit                  // only the limited clients wait for it
	rankLeader                 // the cause is on another member
	rankLoop
	rankDelay
	rankPaused // every delay seems longer
	rankStuck
	rankBlocksLoop // every other actor on the loop stalls with it
)

// suspect is a possible bottleneck.
type suspect struct {
	Bottleneck
	rank  rank
	delay time.Duration // decides between suspects of the same rank
}

func newSuspect(r rank, delay time.Duration, node, cause, format string, args ...any) *suspect {
	return &suspect{Bottleneck{Node: node, Cause: cause, Reason: fmt.Sprintf(format, args...)}, r, delay}
}

// slow reports whether a part that is occupied for a share of the time, and adds a delay count times, is too slow.
func slow(delay, limitIfOccupied time.Duration, share float64, count int64) bool {
	return delay >= slowDelay && count >= minDelays || delay >= limitIfOccupied && share >= occupiedShare
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", share*100) }

// bottleneck returns the node that delays requests the most, or nil.
func (w actorWindow) bottleneck(nodes []ActorNode) *Bottleneck {
	switch now := w.last(); {
	case now.lapsed && now.leader == now.self:
		return &Bottleneck{Node: nodeLeader, Cause: "followers", Reason: "Clients wait, because this leader has lost contact with a quorum."}
	case now.lapsed && now.leader != 0:
		reason := fmt.Sprintf("Clients wait, because the leader, server %d, has lost contact with a quorum.", now.leader)
		return &Bottleneck{Node: nodeLearner, Cause: "leader", Reason: reason, Member: now.leader}
	case !now.serving:
		return nil
	}
	loop := w.saturatedLoop(nodes)
	suspects := []*suspect{loop, w.slowFollowers(nodes)}
	if waits := w.last().limitWaits - w.first().limitWaits; waits >= minDelays {
		suspects = append(suspects, newSuspect(rankLimit, 0, nodeConnection, "limit",
			"Client limits delayed requests %d times in %s; troupe limit list shows the affected clients.", waits, brief(w.length())))
	} else if w.last().limited {
		suspects = append(suspects, newSuspect(rankLimit, 0, nodeConnection, "limit",
			"Client limits hold requests; troupe limit list shows the affected clients."))
	}
	if share := w.share(w.last().pausedUs - w.first().pausedUs); share >= pausedShare {
		suspects = append(suspects, newSuspect(rankPaused, 0, nodeConnection, "cpu",
			"The process was paused for at least %s of the time: check its CPU quota and the load of its machine.", percent(min(share, 1))))
	}
	for i := range nodes {
		switch n := &nodes[i]; {
		case n.Step < 0:
		case n.ID == nodeSync:
			suspects = append(suspects, w.slowDisk(n))
		case !n.Group && w.inOneCall(n.ID) > 0:
			d := w.inOneCall(n.ID)
			suspects = append(suspects, newSuspect(rankBlocksLoop, d, n.ID, "stuck",
				"The actor %s has been handling one message for at least %s, and blocks the other actors on its loop.", n.Label, brief(d)))
		case n.Place != "":
			suspects = append(suspects, w.slowStage(n, loop != nil))
		case n.ID == nodeLearner:
			suspects = append(suspects, w.slowLeader())
		}
	}
	if suspects = slices.DeleteFunc(suspects, func(s *suspect) bool { return s == nil }); len(suspects) == 0 {
		return nil
	}
	worst := slices.MaxFunc(suspects, func(a, b *suspect) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.delay, b.delay)) })
	worst.DelayUs = worst.delay.Microseconds()
	worst.Paused = worst.rank == rankPaused
	return &worst.Bottleneck
}

func (w actorWindow) slowDisk(n *ActorNode) *suspect {
	if d := w.inOneCall(nodeSync); d > 0 {
		return newSuspect(rankStuck, d, n.ID, "disk",
			"The disk of the transaction log has not completed a write or fsync for at least %s.", brief(d))
	}
	fsync := w.last().fsync.minus(w.first().fsync)
	operation, delay := "an fsync", fsync.mean(time.Microsecond)
	// A disk can also be slow in the writes before each fsync.
	if batch := time.Duration(n.Busy * float64(w.length()) / float64(max(fsync.count, 1))); n.Busy >= occupiedShare && batch > 2*delay {
		operation, delay = "writing one batch", batch
	}
	if !slow(delay, busyDelay, n.Busy, fsync.count) {
		return nil
	}
	return newSuspect(rankDelay, delay, n.ID, "disk",
		"The disk of the transaction log is slow: %s takes %s, and the log is busy %s of the time.", operation, brief(delay), percent(n.Busy))
}

// slowStage checks a stage. While the loop is saturated, items that a stage has released wait for the loop and still count as held.
func (w actorWindow) slowStage(n *ActorNode, saturated bool) *suspect {
	s, work := w.last().stage(n.ID), w.stageWork(n.ID)
	held := w.stalled(func(then *actorSample) bool { // the stage has had an item all along, but no new one
		t := then.stage(n.ID)
		return t.shown == s.shown && s.load.HeldUs-t.load.HeldUs >= (w.last().us-then.us)*99/100
	})
	var found *suspect
	switch {
	case s.State == stageStuck:
		found = newSuspect(rankStuck, w.length(), n.ID, "stuck", "The stage %s is stuck in a call that has exceeded its time limit", s.ID)
	case n.State == stageStuck:
		d := micros(s.load.InCallUs)
		found = newSuspect(rankStuck, d, n.ID, "stuck", "The stage %s has been stuck in one call for %s", s.ID, brief(d))
	case s.Consumer != nil && s.Consumer.LagSeconds >= consumerLagSeconds:
		found = newSuspect(rankDelay, time.Duration(s.Consumer.LagSeconds)*time.Second, n.ID, "stage", "The consumer %s is %s behind",
			s.ID, spanOfSeconds(s.Consumer.LagSeconds))
	case slow(work.call, busyCall, work.inCalls, work.calls) && work.call >= work.hold:
		found = newSuspect(rankDelay, work.call, n.ID, "stage", "The stage %s takes %s per call and is busy %s of the time",
			s.ID, brief(work.call), percent(n.Busy))
	case held > 0 && !saturated:
		found = newSuspect(rankDelay, held, n.ID, "stage", "The stage %s has held an item for at least %s", s.ID, brief(held))
	case slow(work.hold, busyDelay, work.holding, work.items) && !saturated:
		found = newSuspect(rankDelay, work.hold, n.ID, "stage", "The stage %s holds each item for %s and is busy %s of the time",
			s.ID, brief(work.hold), percent(n.Busy))
	default:
		return nil
	}
	if n.Waiting > 0 {
		found.Reason += fmt.Sprintf(", with %d waiting", n.Waiting)
	}
	if s.Place == custom.AfterCommit.String() {
		if found.Cause == "stage" && (n.Waiting == 0 || s.Consumer == nil && n.Busy < saturatedShare) {
			return nil // it keeps up
		}
		found.rank = rankBackground
		found.Reason += "; clients do not wait for it"
	}
	found.Reason += "."
	return found
}

// saturatedLoop returns the busiest actor on a saturated loop. The sync stage does not count, because it leaves a loop that is busy.
func (w actorWindow) saturatedLoop(nodes []ActorNode) *suspect {
	latency := w.last().latency.minus(w.first().latency).mean(time.Microsecond)
	for _, loop := range []string{metric.LoopStages, metric.LoopConnections} {
		var busiest *ActorNode
		var sum, top float64
		for i := range nodes {
			if n := &nodes[i]; n.ID != nodeSync && (n.Loop == loop || n.ID == nodeLearner && loop == metric.LoopStages) {
				busy := w.busy(n.ID) // without the time in which a stage runs elsewhere
				if sum += busy; busy > top && n.Step >= 0 {
					busiest, top = n, busy
				}
			}
		}
		// Direct reads have no latency, so saturated connections count regardless.
		if sum >= saturatedShare && busiest != nil && (latency >= saturatedLatency || busiest.Group || top >= saturatedShare) {
			return newSuspect(rankLoop, latency, busiest.ID, "cpu",
				"The event loop of the %s is busy %s of the time, and %s has the largest share, %s.",
				loop, percent(min(sum, 1)), busiest.Label, percent(top))
		}
	}
	return nil
}

func (s *actorSample) learner(id messages.ServerID) (zab.LearnerStatus, bool) {
	if i := slices.IndexFunc(s.leading.Learners, func(l zab.LearnerStatus) bool { return l.ID == id }); i >= 0 {
		return s.leading.Learners[i], true
	}
	return zab.LearnerStatus{}, false
}

// beforeBroadcast returns the part of every acknowledgment's latency that the leader causes, for example in a stage at BeforeProposal.
// It is the latency of the leader's own acknowledgment without the time for its log.
func (w actorWindow) beforeBroadcast() time.Duration {
	return max(w.acks(w.last().self).mean(time.Millisecond)-w.ownLog(), 0)
}

func (w actorWindow) ownLog() time.Duration {
	return w.last().logged.minus(w.first().logged).mean(time.Microsecond)
}

// followerDelay returns how long a follower takes to acknowledge a proposal if that is too long, and 0 otherwise. silent is true if it has
// stopped acknowledging.
func (w actorWindow) followerDelay(id messages.ServerID) (delay time.Duration, silent bool) {
	now, ok := w.last().learner(id)
	if !ok || !now.Synced || now.Observer {
		return 0, false
	}
	key := strconv.Itoa(int(id))
	if d := w.stalled(func(s *actorSample) bool {
		l, _ := s.learner(id)
		return l.Synced && l.Acked == now.Acked && l.Acked < s.leading.Proposed && s.acks[key] == w.last().acks[key]
	}); d > 0 {
		return d, true
	}
	acks := w.acks(id)
	delay = acks.mean(time.Millisecond) - w.beforeBroadcast()
	// A follower whose disk is like the leader's is not the slower part.
	if !slow(delay, slowDelay, w.share(delay.Microseconds()*acks.count), acks.count) || delay < 2*w.ownLog() {
		return 0, false
	}
	return delay, false
}

// slowFollowers checks the followers of a leader. A follower that the quorum does not wait for delays only its own clients, so only that
// member reports it.
func (w actorWindow) slowFollowers(nodes []ActorNode) *suspect {
	var slowest *suspect
	var names []string
	for i := range nodes {
		n := &nodes[i]
		if n.Peer == 0 || n.ID == nodeLearner || n.Step < 0 {
			continue
		}
		delay, silent := w.followerDelay(n.Peer)
		if delay == 0 {
			continue
		}
		names = append(names, strconv.Itoa(int(n.Peer)))
		if slowest != nil && slowest.delay >= delay {
			continue
		}
		format := "server %d takes %s to acknowledge a proposal"
		if silent {
			format = "server %d has acknowledged no proposal for at least %s"
		}
		slowest = newSuspect(rankDelay, delay, n.ID, "followers", format, n.Peer, brief(delay))
		slowest.Member = n.Peer
	}
	if slowest == nil {
		return nil
	}
	committed := w.last().leading.Committed
	quorum := max(w.last().quorum.minus(w.first().quorum).mean(time.Millisecond)-w.beforeBroadcast(),
		w.stalled(func(s *actorSample) bool { return s.leading.Committed == committed && committed < s.leading.Proposed }))
	subject := "a slow follower"
	if len(names) > 1 {
		subject = "slow followers (servers " + strings.Join(names, ", ") + ")"
	}
	if quorum < busyDelay || quorum < 2*w.ownLog() {
		return nil
	}
	// The round trip is measured under load, so it also includes queues on the link and in the follower.
	if l := w.last().quorumLearner(); 2*micros(l.RoundTripUs) >= quorum {
		return newSuspect(rankDelay, quorum, nodeID(kindHandler, l.ID), "distance",
			"Writes wait %s for a quorum, and the round trip to server %d alone takes %s: "+
				"that server is distant, or it or its link is overloaded.", brief(quorum), l.ID, brief(micros(l.RoundTripUs)))
	}
	slowest.delay, slowest.Reason = quorum, fmt.Sprintf("Writes wait for %s: %s.", subject, slowest.Reason)
	return slowest
}

// quorumLearner returns the most distant follower that the nearest majority needs, or the zero value if there is no majority.
func (s *actorSample) quorumLearner() zab.LearnerStatus {
	followers := slices.DeleteFunc(slices.Clone(s.leading.Learners), func(l zab.LearnerStatus) bool { return !l.Synced || l.Observer })
	slices.SortFunc(followers, func(a, b zab.LearnerStatus) int { return cmp.Compare(a.RoundTripUs, b.RoundTripUs) })
	if needed := s.voters / 2; needed > 0 && needed <= len(followers) {
		return followers[needed-1]
	}
	return zab.LearnerStatus{}
}

// maxIdleReads is the number of reads per second up to which they do not explain why requests are always unanswered.
const maxIdleReads = 50

// slowLeader checks how long the writes of a learner's clients wait for their outcome.
func (w actorWindow) slowLeader() *suspect {
	now := w.last()
	var found *suspect
	leader := fmt.Sprintf("leader, server %d,", now.leader)
	if now.leader == 0 {
		leader = "leader of ZooKeeper"
	}
	writes := now.writes.minus(w.first().writes)
	delay := writes.mean(time.Microsecond)
	stall := w.stalled(func(s *actorSample) bool { return s.outstanding > 0 && s.writes == now.writes })
	switch {
	case stall > 0 && w.rate(now.reads.minus(w.first().reads).count) <= maxIdleReads:
		found = newSuspect(rankLeader, stall, nodeLearner, "leader",
			"The %s has completed no write of this member for at least %s.", leader, brief(stall))
	case slow(delay, slowDelay, w.share(writes.sum), writes.count):
		found = newSuspect(rankLeader, delay, nodeLearner, "leader",
			"Writes wait %s for the %s and no actor of this member is slow.", brief(delay), leader)
	default:
		return nil
	}
	found.Member = now.leader
	return found
}
