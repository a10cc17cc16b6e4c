package status

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

const secondUs = int64(1e6)

func addReads(l *courseLog, member messages.ServerID, us int64, reads float64) {
	l.add(us, record{Member: member, Us: us, Sample: &loadSample{Values: map[string]float64{"reads_per_second": reads}}})
}

func readsOf(t *testing.T, c *Charts, index int) string {
	t.Helper()
	text, err := json.Marshal(c.Members[index].Series["reads_per_second"])
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestRecordsOutliveTheirMember passes records between members whose clocks differ by days.
func TestRecordsOutliveTheirMember(t *testing.T) {
	const ahead = 300_000 * secondUs
	before, leader, after := &courseLog{run: 1}, &courseLog{run: 2}, &courseLog{run: 3}
	start := record{Member: 1, Event: &event{Kind: eventStart, Text: "server 1 started"}}
	before.add(0, start)
	addReads(before, 1, 1*secondUs, 5)
	addReads(before, 1, 11*secondUs, 0)
	for range 2 { // concurrent responses overlap
		leader.merge(ahead+12*secondUs, before.after(12*secondUs, nil))
	}
	if again := before.after(13*secondUs, leader.positions()); len(again) != 0 || len(leader.records) != 3 {
		t.Fatalf("the leader has %d records, and would receive %d more", len(leader.records), len(again))
	}
	after.add(0, start) // 40 s after the first start
	addReads(after, 1, 1*secondUs, 7)
	after.merge(2*secondUs, leader.after(ahead+42*secondUs, after.positions()))
	c := chartsOf(after.records, 2*secondUs, 1_000_042_000)
	if got := readsOf(t, c, 0); got != "[5,0,null,null,7]" || c.StartMs != 1_000_000_000 {
		t.Errorf("reads from %d: %s", c.StartMs, got)
	}
	if len(c.Events) != 2 || c.Events[0].Text != "server 1 started" || c.Events[1].Text != "server 1 restarted" ||
		c.Events[1].AtMs != 1_000_040_000 {
		t.Errorf("events: %+v", c.Events)
	}
}

func TestChartsShowOnlyRealGaps(t *testing.T) {
	l := &courseLog{run: 1}
	for i, ms := range []int64{9_990, 20_010, 30_030, 75_000} {
		addReads(l, 1, ms*1000, float64(i))
	}
	if got := readsOf(t, chartsOf(l.records, 75*secondUs, 75_000), 0); got != "[0,1,1,2,null,null,null,3]" {
		t.Errorf("reads: %s", got)
	}
}

func TestLogIsBounded(t *testing.T) {
	l := &courseLog{run: 1}
	for i := range int64(maxSamples + 50) {
		addReads(l, 1, i*secondUs, 1)
		l.add(i*secondUs, record{Member: 1, Us: i * secondUs, Event: &event{Kind: eventLoss}})
	}
	if last := l.records[len(l.records)-1]; len(l.records) != maxSamples+maxEvents || last.Seq != l.seq {
		t.Errorf("%d records, the last is %+v", len(l.records), last)
	}
	if addReads(l, 1, 2*logPeriod.Microseconds(), 1); len(l.records) != 1 {
		t.Errorf("%d records remain after two hours", len(l.records))
	}
}

func TestPercentilesCoverOneInterval(t *testing.T) {
	var m engine.Metrics
	l := newLoad(&m, 0)
	m.UpdateLatency.Observe(900_000, 1000)
	l.mark(10 * secondUs)
	m.UpdateLatency.Observe(20, 49)
	m.UpdateLatency.Observe(60, 1)
	got := map[string]float64{}
	l.measure(20*secondUs, got)
	if _, has := got["read_p99_ms"]; has || got["writes_per_second"] != 5 || got["write_p50_ms"] != 0.02 || got["write_p99_ms"] != 0.06 {
		t.Errorf("got %v", got)
	}
}

func TestEventsOfAMember(t *testing.T) {
	state := func(leader messages.ServerID, epoch uint32, version messages.Zxid, size int, learners ...messages.ServerID) cluster.Status {
		s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, Leader: leader, Epoch: epoch}, Phase: zab.PhaseBroadcast}
		s.Members.Version = version
		for id := range size {
			s.Members.Members = append(s.Members.Members, messages.Member{ID: messages.ServerID(id + 1), Role: messages.Participant})
		}
		for _, id := range learners {
			s.Learners = append(s.Learners, zab.LearnerStatus{ID: id, Synced: true})
		}
		return s
	}
	var d eventDetector
	for i, step := range []struct {
		state cluster.Status
		want  []string
	}{
		{state(0, 0, 0, 3), nil},
		{state(2, 4, 0, 3), nil},
		{state(2, 4, 7, 3), nil},
		{state(0, 4, 7, 3), []string{"server 1 started looking for a leader"}},
		{state(1, 5, 7, 3, 2, 3), []string{"server 1 became the leader in epoch 5"}},
		{state(1, 5, 8, 4, 3, 4), []string{"membership changed: server 4 was added as participant", "the leader lost contact with server 2"}},
		{state(1, 5, 9, 3, 3), []string{"membership changed: server 4 was removed"}},
		{state(3, 6, 9, 3), []string{"server 3 became the leader in epoch 6"}},
	} {
		var got []string
		for _, e := range d.ensemble(step.state) {
			got = append(got, e.Text)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
	if got := d.backup(1, 1, 1); len(got) != 2 || len(d.backup(1, 1, 1)) != 0 {
		t.Errorf("a backup and a failure must be reported once each: %+v", got)
	}
}

func TestATransferIsNotLostContact(t *testing.T) {
	state := func(phase zab.Phase, leader messages.ServerID, epoch uint32, transfers int64) cluster.Status {
		return cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, Leader: leader, Epoch: epoch, Transfers: transfers}, Phase: phase}
	}
	draining, looking := state(zab.PhaseSynchronization, 1, 4, 0), state(zab.PhaseDiscovery, 0, 0, 1)
	done, failed := state(zab.PhaseBroadcast, 2, 5, 1), looking
	failed.LastEnd = &cluster.RoleEnd{}
	const loss, election = "server 1 started looking for a leader", "server 2 became the leader in epoch 5"
	const transfer = election + " after a planned transfer"
	for name, c := range map[string]struct {
		states []cluster.Status
		want   []string
	}{
		"between two checks":      {[]cluster.Status{done}, []string{transfer}},
		"during checks":           {[]cluster.Status{draining, looking, done}, []string{transfer}},
		"counted in the old role": {[]cluster.Status{state(zab.PhaseBroadcast, 1, 4, 1), looking, done}, []string{transfer}},
		"it fails":                {[]cluster.Status{looking, failed}, []string{loss}},
		"it takes too long":       {[]cluster.Status{looking, looking, looking, looking, looking, done}, []string{loss, election}},
		"a loss follows":          {[]cluster.Status{done, looking}, []string{transfer, loss}},
	} {
		var d eventDetector
		d.ensemble(state(zab.PhaseBroadcast, 1, 4, 0))
		var got []string
		for _, s := range c.states {
			for _, e := range d.ensemble(s) {
				got = append(got, e.Text)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnElectionIsListedOnce(t *testing.T) {
	e := &event{Kind: eventElection, Key: "epoch 2"}
	c := chartsOf([]record{{Member: 1, Us: secondUs, Event: e}, {Member: 2, Us: 2 * secondUs, Event: e}}, 3*secondUs, 3000)
	if len(c.Events) != 1 || c.Events[0].AtMs != 1000 {
		t.Errorf("events: %+v", c.Events)
	}
}

func TestIdleRecordsAreCopiedLessOften(t *testing.T) {
	for _, news := range []record{
		{Event: &event{Kind: eventElection}},
		{Sample: &loadSample{Values: map[string]float64{"reads_per_second": 0.1}}},
		{Sample: &loadSample{Values: map[string]float64{"writes_per_second": 0.1}}},
	} {
		var l courseLog
		step := loadInterval.Microseconds()
		l.add(0, news)
		l.add(step, record{Us: step, Sample: &loadSample{Values: map[string]float64{"connections": 5}}})
		if soon, later := l.copyInterval(step), l.copyInterval(3*step); soon != copyInterval || later != idleCopyInterval {
			t.Errorf("after %+v, the interval is %v and then %v", news, soon, later)
		}
	}
}

// The previous leader is server 1. Server 3 has recorded the election first.
func TestOnlyThePreviousLeaderExplainsATransfer(t *testing.T) {
	election := func(self messages.ServerID, fault string) record {
		var d eventDetector
		d.ensemble(cluster.Status{PeerStatus: cluster.PeerStatus{ID: self, Leader: 1, Epoch: 4}, Phase: zab.PhaseBroadcast})
		after := cluster.PeerStatus{ID: self, Leader: 2, Epoch: 5, Transfers: 1, TransferFault: fault}
		return record{Member: self, Event: &d.ensemble(cluster.Status{PeerStatus: after, Phase: zab.PhaseBroadcast})[0]}
	}
	const elected = "server 2 became the leader in epoch 5 after "
	for _, c := range []struct {
		records []record
		want    string
	}{
		{[]record{election(3, "")}, "a leadership transfer"},
		{[]record{election(3, ""), election(1, "")}, "a planned transfer"},
		{[]record{election(3, ""), election(1, "its disk is full")}, "a fault of server 1: its disk is full"},
	} {
		if got := chartsOf(c.records, 0, 0).Events; len(got) != 1 || got[0].Text != elected+c.want {
			t.Errorf("got %+v, want %q", got, c.want)
		}
	}
}

func TestEachStallIsOneEvent(t *testing.T) {
	var d eventDetector
	var got []int
	for _, stalled := range []bool{false, true, true, false, true} {
		got = append(got, len(d.health(1, 0, stalled)))
	}
	if !slices.Equal(got, []int{0, 1, 0, 0, 1}) {
		t.Errorf("events in each round: %v", got)
	}
}
