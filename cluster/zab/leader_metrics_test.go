package zab

import (
	"strconv"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// measuredLeader returns an actor around a new term, with metrics of its own.
func measuredLeader(t *testing.T) (*term, *leaderActor, *engine.Metrics) {
	r, runtime := newTerm(t), engine.NewRuntime(engine.World{Clock: actortest.NewClock()})
	return r, &leaderActor{env: &Environment{Runtime: runtime, Status: &lastStatus{}}, core: r.l}, runtime.Metrics
}

// An acknowledgment is measured for each transaction that it covers for the first time, including those that are already committed.
func TestAckLatencyCountsEachTransactionOnce(t *testing.T) {
	r, leader, metrics := measuredLeader(t)
	r.establish(2)
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 3}})
	items := proposals(1, 1, 4)
	for i := range items {
		items[i].Header.Time = leader.env.Runtime.Clock.WallMs() - 10
	}
	r.l.Propose(items, r.now)
	for _, c := range []struct {
		server  messages.ServerID
		counter uint32
		total   int64
	}{{1, 2, 2}, {2, 1, 1}, {2, 4, 4}, {2, 4, 4}, {2, 3, 4}, {1, 4, 4}, {3, 4, 0}, {4, 4, 0}} {
		m := &messages.Ack{Server: c.server, Zxid: messages.MakeZxid(1, c.counter)}
		leader.measureAck(m)
		r.l.Ack(m, r.now)
		if sum, n := metrics.AckLatency.Of(strconv.Itoa(int(c.server))).Totals(); n != c.total || sum != 10*c.total {
			t.Errorf("after %+v: %d transactions with a total age of %d ms, want %d of 10 ms each", m, n, sum, c.total)
		}
	}
}

func TestSynchronizationsInFlightAreMeasuredByKind(t *testing.T) {
	r, leader, metrics := measuredLeader(t)
	for id := messages.ServerID(2); id <= 4; id++ {
		r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: id}})
	}
	for _, c := range []struct {
		server messages.ServerID
		msg    any
		metric *engine.Summary
		want   int64
	}{
		{2, wantSlot{kind: syncSnapshot}, &metrics.SnapsInFlight, 1},
		{3, wantSlot{kind: syncDiff}, &metrics.DiffsInFlight, 1},
		{4, wantSlot{kind: syncSnapshot}, &metrics.SnapsInFlight, 2},
		{2, syncEnded{}, &metrics.SnapsInFlight, 1},
		{3, syncEnded{}, &metrics.DiffsInFlight, 0},
	} {
		c.metric.Reset()
		leader.slot(c.server, c.msg)
		if got, n := c.metric.Totals(); got != c.want || n != 1 {
			t.Errorf("%T of server %d: %d observations with the sum %d, want one of %d", c.msg, c.server, n, got, c.want)
		}
	}
}

func TestQuitLeadingCountsOnlyTermsWithoutAQuorum(t *testing.T) {
	r, leader, metrics := measuredLeader(t)
	leader.measureEnd()
	before := metrics.QuitLeading.Load()
	r.establish(2)
	leader.measureEnd()
	if after := metrics.QuitLeading.Load(); before != 1 || after != 1 {
		t.Errorf("the count is %d after a term without a quorum and %d after an established term, want 1 and 1", before, after)
	}
}

func TestPublishedStatus(t *testing.T) {
	r, leader, metrics := measuredLeader(t)
	status := leader.env.Status.(*lastStatus)
	expect := func(phase Phase, proposals Tally) {
		t.Helper()
		if leader.publishStatus(); status.phase != phase || status.leader.Proposals != proposals {
			t.Errorf("phase %v with proposals %+v, want %v with %+v", status.phase, status.leader.Proposals, phase, proposals)
		}
	}
	expect(PhaseDiscovery, Tally{})
	r.join(false, testLearner{LearnerInfo: messages.LearnerInfo{Server: 2}})
	expect(PhaseSynchronization, Tally{})
	r.establish(2)
	metrics.LastProposalSize.Store(0) // only -1 means that there was no proposal
	metrics.MinProposalSize.Store(0)
	metrics.MaxProposalSize.Store(0)
	expect(PhaseBroadcast, Tally{Count: 1})
	metrics.LastProposalSize.Store(5)
	metrics.MinProposalSize.Store(3)
	metrics.MaxProposalSize.Store(9)
	expect(PhaseBroadcast, Tally{Count: 1, Last: 5, Min: 3, Max: 9})
	if heard := status.leader.Learners[0].HeardUs; heard != r.now*1000 {
		t.Errorf("the learner was last heard at %d µs, want %d", heard, r.now*1000)
	}
}

func TestRoundTripIsMeasuredInMicroseconds(t *testing.T) {
	var r roundTrip
	r.sent(5, 1000)
	r.sent(6, 1100) // the first heartbeat is still being timed
	r.replied(4, 1200)
	r.replied(5, 1400)
	if r.averageUs != 400 {
		t.Fatalf("the first sample gives %d µs, want 400", r.averageUs)
	}
	r.sent(6, 1490) // the same number again, just before the reply to its first copy
	r.replied(6, 1500)
	r.sent(7, 2000)
	r.replied(7, 2800)
	if r.averageUs != 500 {
		t.Errorf("the average is %d µs, want 500", r.averageUs)
	}
}
