package status

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/cluster/zab"
)

// idleSample returns a sample of server 1, which has one stage at a hook point.
func idleSample(state State, place custom.Place, us int64) *actorSample {
	s := &actorSample{us: us, state: state, serving: true, self: 1, leader: 2, actors: map[string]engine.ActorInfo{}, acks: map[string]total{}}
	s.voters = 3
	s.stages = []stageSample{{Stage: Stage{ID: "x", Place: place.String(), State: stageUp}}}
	kinds := "connection request commit final sync stage-x learner"
	if state == Leader {
		kinds, s.leader = "connection request commit final sync stage-x prep proposal leader", 1
		s.leading.Learners = []zab.LearnerStatus{{ID: 2, Synced: true}, {ID: 3, Synced: true}}
	}
	for kind := range strings.FieldsSeq(kinds) {
		s.tree = append(s.tree, engine.ActorInfo{Kind: kind, Count: 1, Loop: metric.LoopStages})
	}
	for _, l := range s.leading.Learners {
		s.tree = append(s.tree, engine.ActorInfo{Kind: kindHandler, Member: l.ID, Count: 1, Loop: metric.LoopStages})
	}
	s.addActors(s.tree)
	return s
}

func (s *actorSample) set(id string, busyMs int64, working int) {
	a := s.actors[id]
	a.BusyUs, a.Working = busyMs*1000, working
	s.actors[id] = a
}

func (s *actorSample) loseLease() {
	s.serving = false
	s.lapsed = true
}

// write records n sequential writes. The arguments are the milliseconds before the broadcast, and then for each of the three servers.
func (s *actorSample) write(n, before, own, second, third int64) {
	s.fsync, s.logged = total{n * own * 1000, n}, total{n * own * 1000, n}
	s.set(nodeSync, n*own, 0)
	for id, ms := range map[string]int64{"1": own, "2": second, "3": third} {
		s.acks[id] = total{n * (before + ms), n}
	}
	s.quorum = total{n * (before + own + second + third - max(own, second, third) - min(own, second, third)), n}
}

func (s *actorSample) roundTrips(secondMs, thirdMs int64) {
	s.leading.Learners[0].RoundTripUs = secondMs * 1000
	s.leading.Learners[1].RoundTripUs = thirdMs * 1000
}

func TestBottleneck(t *testing.T) {
	calls := func(s *actorSample, n, ms int64) {
		s.stages[0].load = custom.Load{Calls: n, CallUs: n * ms * 1000, Waiting: 4}
	}
	for _, c := range []struct {
		name   string
		state  State
		place  custom.Place
		change func(then, now *actorSample)
		want   string // node, cause, and the start of the reason
	}{
		{"idle", Leader, custom.BeforePrep, func(_, _ *actorSample) {}, ""},
		{"a fast disk that is always busy", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(1600, 0, 3, 4, 4) }, ""},
		{"one pause", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(1, 0, 90, 200, 200); calls(s, 1, 90) }, ""},
		{"a slow stage delays every ack", Leader, custom.BeforeProposal, func(_, s *actorSample) { s.write(90, 50, 1, 2, 2); calls(s, 90, 50) },
			"stage-x stage The stage x takes 50 ms per call"},
		{"a slow stage under light load", Leader, custom.BeforePrep, func(_, s *actorSample) { calls(s, 5, 100) }, "stage-x stage"},
		{"a stage holds items", Leader, custom.BeforeRequest, func(_, s *actorSample) {
			s.stages[0].shown, s.stages[0].load = 100, custom.Load{HeldUs: 3e6, ItemUs: 3e6}
		}, "stage-x stage The stage x holds each item for 30 ms"},
		{"a stage never releases an item", Leader, custom.BeforeRequest, func(_, s *actorSample) {
			s.stages[0].load = custom.Load{HeldUs: 5e6, ItemUs: 5e6}
		}, "stage-x stage The stage x has held an item for at least 5.0 s"},
		{"a stage got stuck before the first request", Leader, custom.BeforePrep, func(_, s *actorSample) { s.stages[0].load.InCallUs = 9e6 },
			"stage-x stuck The stage x has been stuck in one call for 9.0 s"},
		{"a slow disk outweighs a stage", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(40, 0, 80, 1, 1); calls(s, 40, 25) },
			"sync disk The disk of the transaction log is slow: an fsync takes 80 ms"},
		{"all disks are slow", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(90, 0, 40, 55, 60) }, "sync disk"},
		{"one slow follower", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(900, 0, 1, 1, 60) }, ""},
		{"pauses prolong the fsyncs", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(40, 0, 80, 1, 1); s.pausedUs = 2e6 },
			"connection cpu The process was paused"},
		{"slow followers", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(90, 0, 1, 50, 40) },
			"learnerhandler-2 followers Writes wait for slow followers (servers 2, 3)"},
		{"distant followers", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(70, 0, 1, 500, 62); s.roundTrips(70, 60) },
			"learnerhandler-3 distance Writes wait 62 ms for a quorum, and the round trip to server 3 alone takes 60 ms: " +
				"that server is distant, or it or its link is overloaded."},
		{"the near follower is slow", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(70, 0, 1, 500, 62); s.roundTrips(1, 60) },
			"learnerhandler-2 followers"},
		{"distant and slow followers", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(20, 0, 1, 200, 200); s.roundTrips(60, 60) },
			"learnerhandler-2 followers"},
		{"a member follows ZooKeeper", Follower, custom.BeforeRequest, func(_, s *actorSample) { s.leader = 0; s.writes = total{4e6, 80} },
			"learner leader Writes wait 50 ms for the leader of ZooKeeper"},
		{"silent followers", Leader, custom.BeforePrep, func(a, b *actorSample) { a.leading.Proposed, b.leading.Proposed = 4, 4 },
			"learnerhandler-2 followers Writes wait for slow followers (servers 2, 3): server 2 has acknowledged no proposal"},
		{"a leader without a lease", Leader, custom.BeforePrep, func(_, s *actorSample) { s.loseLease() },
			"leader followers Clients wait, because this leader has lost contact with a quorum."},
		{"a follower without a lease", Follower, custom.BeforeRequest, func(_, s *actorSample) { s.loseLease() },
			"learner leader Clients wait, because the leader, server 2, has lost contact with a quorum."},
		{"a follower's own disk", Follower, custom.BeforeRequest, func(_, s *actorSample) { s.write(90, 0, 50, 0, 0); s.writes = total{9e6, 90} },
			"sync disk"},
		{"a follower waits for its leader", Follower, custom.BeforeRequest, func(_, s *actorSample) { s.writes = total{4e6, 80} },
			"learner leader Writes wait 50 ms for the leader, server 2"},
		{"a client limit", Leader, custom.BeforePrep, func(_, s *actorSample) { s.limitWaits = 500 }, "connection limit Client limits"},
		{"a block", Leader, custom.BeforePrep, func(_, s *actorSample) { s.limited = true }, "connection limit Client limits"},
		{"an earlier limit", Leader, custom.BeforePrep, func(a, b *actorSample) { a.limitWaits, b.limitWaits = 500, 500 }, ""},
		{"a slow disk outweighs a limit", Leader, custom.BeforePrep, func(_, s *actorSample) { s.write(40, 0, 80, 1, 1); s.limitWaits = 9 },
			"sync disk"},
		{"a hung disk", Leader, custom.BeforePrep, func(a, b *actorSample) { a.set(nodeSync, 0, 1); b.set(nodeSync, 0, 1) }, "sync disk"},
		{"an actor blocks the loop", Leader, custom.BeforePrep, func(a, b *actorSample) {
			for _, id := range []string{nodeSync, nodeFinal} {
				a.set(id, 0, 1)
				b.set(id, 0, 1)
			}
		}, "final stuck"},
		{"a saturated loop", Leader, custom.BeforePrep, func(_, s *actorSample) {
			s.set(nodePrep, 3000, 0)
			s.set(nodeFinal, 1500, 0)
			s.latency = total{5e6, 1000}
		}, "prep cpu"},
		{"a stage after commit keeps up", Leader, custom.AfterCommit, func(_, s *actorSample) { calls(s, 5, 100) }, ""},
		{"a consumer is behind", Leader, custom.AfterCommit, func(_, s *actorSample) { s.stages[0].Consumer = &Consumer{Lag: 70, LagSeconds: 9} },
			"stage-x stage The consumer x is 9 s behind, with 70 waiting; clients do not wait for it."},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := actorWindow{idleSample(c.state, c.place, 0), idleSample(c.state, c.place, 5e6)}
			c.change(w[0], w[1])
			got := ""
			if b := w.describe().Bottleneck; b != nil {
				got = b.Node + " " + b.Cause + " " + b.Reason
			}
			if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("the bottleneck is %q, want %q", got, c.want)
			}
		})
	}
}

func TestStagesAreAtTheirHookPoints(t *testing.T) {
	for place, want := range map[custom.Place]string{
		custom.BeforeRequest:  "connection>stage-x stage-x>request",
		custom.BeforePrep:     "request>stage-x stage-x>prep learnerhandler-2>stage-x learnerhandler-3>stage-x",
		custom.BeforeProposal: "prep>stage-x stage-x>proposal",
		custom.BeforeReply:    "final>stage-x stage-x>connection",
		custom.AfterCommit:    "final>stage-x",
	} {
		a := actorWindow{idleSample(Leader, place, 0), idleSample(Leader, place, 1e6)}.describe()
		steps := map[string]int{}
		for _, n := range a.Nodes {
			steps[n.ID] = n.Step
		}
		var got []string
		for _, e := range a.Edges {
			if e.From == "stage-x" || e.To == "stage-x" {
				got = append(got, e.From+">"+e.To)
			}
			if e.Back == (steps[e.From] < steps[e.To]) {
				t.Errorf("%v: the edge %+v leads from step %d to step %d", place, e, steps[e.From], steps[e.To])
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v: the stage has the edges %v, want %s", place, got, want)
		}
	}
}

func TestSamplesAreBoundedAndExpire(t *testing.T) {
	var h actorSamples
	at := func(us int64) actorWindow { return h.add(func() *actorSample { return &actorSample{us: us} }) }
	var w actorWindow
	for us := int64(1); us < 60e6; us += 10e3 {
		w = at(us)
	}
	if len(w) > 25 || w.length() < fullWindow || w.length() > fullWindow+sampleSpacing {
		t.Errorf("%d samples cover %v", len(w), w.length())
	}
	if w = at(60e6 + inspectFor.Microseconds()); len(w) != 1 {
		t.Errorf("%d samples remain after the inspection has ended", len(w))
	}
}

func TestWindowEndsWithSamplesThatCanShowAStall(t *testing.T) {
	for _, c := range []struct {
		ms     []int64
		maxAge time.Duration
		want   time.Duration
	}{
		{[]int64{0}, anyAge, time.Second},
		{[]int64{0, 400}, anyAge, 600 * time.Millisecond},
		{[]int64{0, 2000, 4000}, anyAge, 0},
		{[]int64{0, 7000}, anyAge, time.Second},
		{[]int64{0, 7000, 7400}, anyAge, 600 * time.Millisecond}, // another caller has just asked
		{[]int64{0, 7000, 8000}, anyAge, 0},
		{[]int64{0, 7000}, 8 * time.Second, 0}, // a benchmark asks for the period that has just ended
	} {
		var w actorWindow
		for _, ms := range c.ms {
			w = append(w, &actorSample{us: ms * 1000})
		}
		if got := max(w.missing(c.maxAge), 0); got != c.want {
			t.Errorf("samples at %v ms: %v are missing, want %v", c.ms, got, c.want)
		}
	}
}
