package zab

import (
	"sort"
	"strconv"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// publishStatus publishes the status that only a leader has.
func (a *leaderActor) publishStatus() {
	phase := PhaseSynchronization
	switch {
	case a.core.Active():
		phase = PhaseBroadcast
		a.env.Runtime.Metrics.Jobs.Clear(engine.JobSync)
	case a.core.inDiscovery():
		phase = PhaseDiscovery
	}
	a.env.Status.PutPhase(phase)
	s := a.core.Status()
	s.TransferLimit = a.core.transferLimit()
	for i := range s.Learners {
		s.Learners[i].HeardUs *= 1000
		if s.Learners[i].Synced {
			s.Learners[i].RoundTripUs = a.trips[s.Learners[i].ID].averageUs
		}
	}
	if metrics := a.env.Runtime.Metrics; metrics.LastProposalSize.Load() >= 0 {
		s.Proposals = Tally{
			Count: 1, Last: metrics.LastProposalSize.Load(), Min: metrics.MinProposalSize.Load(), Max: metrics.MaxProposalSize.Load(),
		}
	}
	a.env.Status.PutLeader(s)
}

// roundTrip times the heartbeats of one learner for the status. The core's milliseconds are too coarse for members in one data center.
type roundTrip struct {
	watch     stopwatch
	beat      uint64 // the last one sent
	averageUs int64  // 0 before the first sample
}

func (r *roundTrip) sent(beat uint64, nowUs int64) {
	if beat > r.beat { // the reply to a repeated number may already be on its way
		r.beat = beat
		r.watch.start(beat, nowUs)
	}
}

func (r *roundTrip) replied(beat uint64, nowUs int64) {
	if r.averageUs == 0 && r.watch.goal != 0 && beat >= r.watch.goal {
		r.averageUs = nowUs - r.watch.since
	}
	r.watch.reach(beat, nowUs, &r.averageUs)
}

// serverSummaries caches the metric summary of each server.
type serverSummaries map[messages.ServerID]*engine.Summary

// measureAck records the age of the transactions that a server acknowledges.
func (a *leaderActor) measureAck(m *messages.Ack) {
	acked := a.acks[m.Server]
	if acked == nil {
		acked = a.env.Runtime.Metrics.AckLatency.Of(strconv.Itoa(int(m.Server)))
		if a.acks == nil {
			a.acks = serverSummaries{}
		}
		a.acks[m.Server] = acked
	}
	now := a.env.Runtime.Clock.WallMs()
	a.core.newlyAcked(m, func(items []messages.Proposal) {
		acked.ObserveAges(now, len(items), func(i int) int64 { return items[i].Header.Made() })
	})
}

// newlyAcked yields the transactions that an acknowledgment covers for the first time, as far as they are still in memory. A server
// that lags far behind may acknowledge older ones. It must be called before Ack.
func (l *Leader) newlyAcked(m *messages.Ack, yield func([]messages.Proposal)) {
	after := l.durable
	if m.Server != l.self {
		s := l.learners[m.Server]
		if s == nil || s.phase != learnerUp {
			return
		}
		after = s.acked
	}
	for _, items := range [2][]messages.Proposal{l.window.items, l.outstanding} {
		if part := between(items, after, m.Zxid); len(part) > 0 {
			yield(part)
		}
	}
}

// between returns the transactions with a zxid in the range (after, upTo]. items must be sorted by zxid.
func between(items []messages.Proposal, after, upTo messages.Zxid) []messages.Proposal {
	firstAfter := func(zxid messages.Zxid) int {
		return sort.Search(len(items), func(i int) bool { return items[i].Header.Zxid > zxid })
	}
	return items[firstAfter(after):firstAfter(max(after, upTo))]
}

// slot handles a learner's request for a synchronization slot, or the end of its synchronization.
func (a *leaderActor) slot(server messages.ServerID, msg any) {
	kind := a.core.slots.kinds[server]
	if m, ok := msg.(wantSlot); ok {
		kind = m.kind
		a.core.WantSlot(server, m.kind, m.last)
	} else {
		a.core.SyncEnded(server)
	}
	a.measureSyncs(kind)
}

// measureSyncs records how many synchronizations of the given kind are in progress.
func (a *leaderActor) measureSyncs(kind syncKind) {
	inFlight := &a.env.Runtime.Metrics.DiffsInFlight
	if kind == syncSnapshot {
		inFlight = &a.env.Runtime.Metrics.SnapsInFlight
	}
	n := int64(0)
	for _, k := range a.core.slots.kinds { // iteration order does not matter for a count
		if k == kind {
			n++
		}
	}
	inFlight.Observe(n, 1)
}

// measureEnd updates the metric for leaders that quit before a quorum connected, because their voters followed another leader.
func (a *leaderActor) measureEnd() {
	if a.core.epoch == 0 {
		a.env.Runtime.Metrics.QuitLeading.Inc()
	}
}
